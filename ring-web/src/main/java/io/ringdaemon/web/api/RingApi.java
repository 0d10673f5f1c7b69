package io.ringdaemon.web.api;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.Judge;
import io.ringdaemon.web.http.Body;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Rings and their instances as JSON. */
final class RingApi {
  /** A ring in a list. */
  record Summary(
      String ring,
      String hash,
      String status,
      @Nullable String leaderId,
      int instanceCount,
      int healthyCount,
      String store,
      boolean selfRegistered,
      boolean ofApplications) {}

  private record Rings(List<Summary> rings) {}

  private record Instances(String ring, List<InstanceJson> instances) {}

  private record Share(String id, @Nullable String zone, int tokenCount, double share) {}

  private record Ownership(String ring, List<Share> instances) {}

  private record Events(String ring, List<EventJson> events) {}

  private record FeedName(String ring, boolean withTokens) {}

  private final DaemonState state;
  private final RingPoll poll;
  private final KeyHashGuard keyHashes = new KeyHashGuard();
  private final SharedAnswers<String> summaries;
  private final SharedAnswers<Body.Bytes> rings;
  private final Map<FeedName, RingFeed> feeds = new ConcurrentHashMap<>();

  RingApi(DaemonState state, RingPoll poll) {
    this.state = state;
    this.poll = poll;
    this.summaries = new SharedAnswers<>(status -> status);
    this.rings = new SharedAnswers<>(RingStatus::ring);
  }

  Response rings(Request request) {
    Snapshot now = state.snapshot();
    var judge = new Judge(now, Optional.empty());
    return Json.response(
        200,
        new Rings(
            now.rings().stream()
                .filter(ring -> LimitedRoutes.shows(request, ring.ring()))
                .map(ring -> summary(ring, HealthApi.status(ring, now.node(), judge)))
                .toList()));
  }

  private static Summary summary(RingStatus status, String health) {
    Ring ring = status.ring();
    return new Summary(
        status.name(),
        ring.version(),
        health,
        status.leaderId().orElse(null),
        ring.instances().size(),
        (int) ring.instances().stream().filter(one -> one.health().well()).count(),
        status.store(),
        ring.instances().stream().anyMatch(status::speaksFor),
        ring.options().isOfApplications());
  }

  private String sharedSummary(RingStatus status) {
    return summaries.of(
        status,
        "summary",
        ring -> {
          Snapshot now = state.snapshot();
          var judge = new Judge(now, Optional.empty());
          return Json.write(summary(ring, HealthApi.status(ring, now.node(), judge)));
        });
  }

  /** As JSON, after a change if the client waits for one, or as a stream of changes. */
  CompletionStage<Response> ring(Request request) {
    String form = "tokens=" + tokens(request);
    if (request.accepts("text/event-stream")) {
      String name = poll.view(request).name();
      RingFeed feed = feed(new FeedName(name, tokens(request)));
      RingStatus first = poll.ring(request);
      keyHashes.check(request, first.ring());
      RingJson.requireMemory(first, tokens(request));
      return Response.events(new RingStream(state, first, feed)).now();
    }
    if (tokens(request) || request.query().text("loaded").equals("true")) {
      var _ = poll.view(request); // such clients route by the answer
    }
    var _ = checked(request, status(request)); // before a long poll waits, and after it
    return poll.answer(
        request,
        status ->
            tagged(
                checked(request, status),
                Response.of(
                    200,
                    "application/json",
                    rings.of(status, form, now -> whole(now, tokens(request))))));
  }

  /** It isn't streamed, because all clients that have waited for a change share it. */
  private static Body.Bytes whole(RingStatus status, boolean withTokens) {
    RingJson.requireMemory(status, withTokens);
    return Json.bytes("", RingJson.of(status, withTokens), "\n");
  }

  private RingFeed feed(FeedName name) {
    if (!feeds.containsKey(name)) { // rings of applications come and go
      feeds.keySet().removeIf(other -> state.view(other.ring).isEmpty());
    }
    return feeds.computeIfAbsent(name, any -> new RingFeed(name.withTokens));
  }

  /** A client that asks for tokens or waits for changes is a program, not an operator. */
  private RingStatus status(Request request) {
    boolean acts = tokens(request) || !request.query().text("index").isEmpty();
    return acts ? poll.ringOfCluster(request) : poll.ring(request);
  }

  /** Whoever asks for tokens computes owners. */
  private RingStatus checked(Request request, RingStatus status) {
    if (tokens(request)) {
      keyHashes.check(request, status.ring());
    }
    return status;
  }

  Response instances(Request request) {
    RingStatus status = checked(request, status(request));
    return tagged(
        status,
        Json.withList(
            new Instances(status.name(), List.of()),
            status.ring().instances(),
            one -> InstanceJson.of(one, status.lastContact(), tokens(request))));
  }

  private static boolean tokens(Request request) {
    return request.query().text("tokens").equals("true");
  }

  private static Response tagged(RingStatus status, Response response) {
    return response.with("ETag", RingTag.of(status));
  }

  Response instance(Request request) {
    RingStatus status = checked(request, status(request));
    String id = request.pathParam("id");
    Instance instance = status.ring().instance(id).orElseThrow(() -> unknown(status.name(), id));
    return tagged(
        status,
        Json.response(200, InstanceJson.of(instance, status.lastContact(), tokens(request))));
  }

  static HttpProblem unknown(String ring, String id) {
    return HttpProblem.notFound(
            "There's no instance \"%s\" in the ring \"%s\".".formatted(id, ring))
        .ofType("unknown-instance")
        .with("unknown", List.of(id));
  }

  Response ownership(Request request) {
    Ring ring = poll.ring(request).ring();
    double[] shares = ring.shares();
    List<Share> all = new ArrayList<>();
    for (int i = 0; i < shares.length; i++) {
      Instance one = ring.instances().get(i);
      all.add(new Share(one.id(), Json.orNull(one.zone()), one.owned().size(), shares[i]));
    }
    return Json.response(200, new Ownership(ring.name(), all));
  }

  Response preview(Request request) {
    return Json.response(200, PreviewJson.of(poll.ring(request).ring(), request.query()));
  }

  /** The last events, newest first; or, as a stream, oldest first, followed by new ones. */
  CompletionStage<Response> events(Request request) {
    RingStatus status = poll.ring(request);
    if (request.accepts("text/event-stream")) {
      return Response.events(new RingEvents(state, status, request, this::sharedSummary)).now();
    }
    return Json.response(
            200, new Events(status.name(), status.events().stream().map(EventJson::of).toList()))
        .now();
  }
}
