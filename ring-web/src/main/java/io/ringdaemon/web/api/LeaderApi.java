package io.ringdaemon.web.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.election.Obstacle;
import io.ringdaemon.election.WorkLease;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Service;
import io.ringdaemon.web.http.EventStream;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The leader of a ring, and leases for the leader's work. */
final class LeaderApi {
  private static final int MAX_HOLDER = 128;
  private static final Duration MAX_SILENCE = Duration.ofMinutes(5);
  private static final Duration MAX_LAPSE = Duration.ofMillis(500);

  private final Service service;
  private final RingPoll poll;
  private final SharedAnswers<EventStream.Event> events;

  LeaderApi(Service service, RingPoll poll) {
    this.service = service;
    this.poll = poll;
    this.events = new SharedAnswers<>(status -> status);
  }

  private record LeaderJson(
      String ring,
      @Nullable String leaderId,
      @Nullable String address,
      @Nullable String selfId,
      boolean isLeader,
      long epoch,
      String changedAt,
      String strength,
      String policy,
      @Nullable String lowestTokenOwner,
      @Nullable String obstacle,
      @Nullable Previous previous) {}

  private record Previous(String leaderId, long epoch, String replacedAt, boolean workEnded) {}

  private record Lease(
      String ring,
      boolean granted,
      @Nullable String leaderId,
      long epoch,
      long leaseMillis,
      long waitMillis,
      @Nullable String reason) {}

  private record Leading(
      String ring,
      @Nullable String leaderId,
      boolean isLeader,
      long epoch,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String obstacle) {}

  /** As JSON, after a change if the client waits for one, or as a stream of changes. */
  CompletionStage<Response> leader(Request request) {
    RingStatus now = poll.ringOrElection(request);
    leadership(now);
    if (request.accepts("text/event-stream")) {
      String lastId = request.header("last-event-id").orElse("");
      return Response.events(sink -> follow(now, lastId, sink)).now();
    }
    return poll.answer(
        request, now, status -> Json.response(200, json(status)).with(headers(status)));
  }

  /** Sends the leader now and at each change, but not what the client already has. */
  private Runnable follow(RingStatus first, String lastId, EventStream.Sink sink) {
    AtomicReference<String> sent = new AtomicReference<>(lastId);
    return new RingFollower(
            service,
            MAX_SILENCE,
            sink,
            status -> {
              EventStream.Event event = events.of(status, "leader", LeaderApi::event);
              if (!event.id().equals(sent.getAndSet(event.id()))) {
                sink.send(event);
              }
            })
        .from(first);
  }

  /** The ID is the same on every node and after a restart: epoch and leader. */
  private static EventStream.Event event(RingStatus status) {
    LeaderJson leader = json(status);
    String id = leader.epoch() + "-" + (leader.leaderId() == null ? "" : leader.leaderId());
    return new EventStream.Event(id, "leader", Json.write(leader));
  }

  private static LeaderJson json(RingStatus status) {
    // An election of applications can be removed while a client follows it.
    Leadership leadership =
        status
            .leadership()
            .orElseGet(() -> Leadership.nobody(Leadership.Rules.DEFAULTS, "", status.now()));
    return new LeaderJson(
        status.name(),
        status.leaderId().orElse(null),
        status.leader().map(Leadership.Leader::addr).map(Json::orNull).orElse(null),
        Json.orNull(leadership.selfId()),
        status.selfLeads(),
        leadership.epoch(),
        Json.time(leadership.since()),
        leadership.strength(),
        leadership.policy(),
        leadership.lowestTokenOwner().orElse(null),
        leadership.obstacle().map(Obstacle::text).orElse(null),
        status
            .predecessor()
            .map(before ->
                new Previous(
                    before.leaderId(), before.epoch(), Json.time(before.until()), before.ended()))
            .orElse(null));
  }

  /**
   * Whether {@code ?holder=} may do the leader's work here. The lease lasts {@code leaseMillis}
   * from the request, and the holder renews it by asking again.
   */
  CompletionStage<Response> lease(Request request) {
    RingStatus status = standing(request);
    return service
        .lease(status.name(), holder(request))
        .thenApply(answer ->
            Json.response(
                200,
                new Lease(
                    status.name(),
                    answer.granted(),
                    service.ring(status.name()).flatMap(RingStatus::leaderId).orElse(null),
                    answer.epoch(),
                    answer.granted() ? WorkLease.LEASE.toMillis() : 0,
                    answer.pause().toMillis(),
                    Json.orNull(answer.reason()))));
  }

  /** Releases the lease of {@code ?holder=}. */
  CompletionStage<Response> release(Request request) {
    RingStatus status = standing(request);
    return service
        .release(status.name(), holder(request))
        .thenApply(held -> {
          if (!held) {
            throw HttpProblem.notFound("This holder has no lease on this node.").ofType("no-lease");
          }
          return Response.empty(204);
        });
  }

  private static String holder(Request request) {
    String holder = request.query().text("holder");
    if (holder.isEmpty() || holder.length() > MAX_HOLDER) {
      throw HttpProblem.invalidParameter(
          "holder", "The \"holder\" must be a unique name of 1 to " + MAX_HOLDER + " characters.");
    }
    return holder;
  }

  /** The ring, if this node can be its leader. */
  private RingStatus standing(Request request) {
    RingStatus status = poll.ringOrElection(request);
    if (status.ring().options().isOfApplications()) {
      throw HttpProblem.notFound(
              "No daemon leads \"%s\", because it belongs to an application. Let its processes stand for election, with me.lead or \"ring-daemon register --lead\". See docs/leader.md."
                  .formatted(status.name()))
          .ofType("no-election");
    }
    if (leadership(status).selfId().isEmpty()) {
      throw new HttpProblem(
              409,
              "This node has no instance in the ring \"%s\" (register: false), so it can't be the leader."
                  .formatted(status.name()))
          .ofType("no-instance");
    }
    return status;
  }

  private static Leadership leadership(RingStatus status) {
    return status
        .leadership()
        .orElseThrow(() ->
            HttpProblem.notFound(
                    (status.ring().options().isOfApplications()
                            ? "No process of the ring \"%s\" stands for election. See docs/leader.md."
                            : "Leader election is off for the ring \"%s\". See leader_election.enabled.")
                        .formatted(status.name()))
                .ofType("no-election"));
  }

  /** For load balancers: 200 if this node or one of its processes leads, 503 if not. */
  CompletionStage<Response> leading(Request request) {
    RingStatus status =
        request
            .query()
            .first("ring")
            .flatMap(service::ringOrElection)
            .orElseGet(() -> poll.namedOrFirst(request));
    Leadership leadership = leadership(status);
    // All requests that have waited during a stall are read before the lead is confirmed again.
    boolean isLapsed =
        leadership.isClaimedBySelf()
            && !status.selfLeads()
            && !status.ring().options().isOfApplications();
    return isLapsed
        ? service
            .changed(status.name(), status.index(), MAX_LAPSE)
            .thenApply(it -> leading(request, it))
        : leading(request, status).now();
  }

  private static Response leading(Request request, RingStatus status) {
    Leadership leadership = leadership(status);
    return Json.response(
            status.selfLeads() ? 200 : 503,
            new Leading(
                status.name(),
                status.leaderId().orElse(null),
                status.selfLeads(),
                leadership.epoch(),
                leadership
                    .obstacle()
                    .filter(any -> status.leader().isEmpty() && request.mayRead())
                    .map(Obstacle::text)
                    .orElse(null)))
        .with(request.mayRead() ? headers(status) : Map.of());
  }

  private static Map<String, String> headers(RingStatus status) {
    return status
        .leader()
        .map(leader -> OwnersApi.headers("X-Ring-Leader", leader.instanceId(), leader.addr()))
        .orElse(Map.of());
  }
}
