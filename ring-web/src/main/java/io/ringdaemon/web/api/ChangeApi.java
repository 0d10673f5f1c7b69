package io.ringdaemon.web.api;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.Effect;
import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.command.RecentResults;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Changes;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.IfMatch;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.page.PageRoutes;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * Changes of rings: forgetting, read-only, resigning. Each honours {@code If-Match} with the ring's
 * {@code ETag} (412 with the present version if it has moved on), and {@code Idempotency-Key}: a
 * retry under the same key repeats nothing for a minute.
 */
final class ChangeApi {
  private static final int MAX_KEY = 200;
  private static final int MAX_RESIGNATIONS = 1_000;

  private record Forgotten(List<String> forgotten) {}

  private record Resigned(String ring, String resignedId, long epoch) {}

  private final Changes changes;
  private final RingPoll poll;

  private record Resignation(Change.Resign change, Instant at) {}

  /** By ring and key. A retry must name the same leader, although another one leads by then. */
  private final Map<List<String>, Resignation> resignations = BoundedMap.fifo(MAX_RESIGNATIONS);

  ChangeApi(Changes changes, RingPoll poll) {
    this.changes = changes;
    this.poll = poll;
  }

  /** Forgets one instance. If it was removed before, none is forgotten; 404 if it never existed. */
  CompletionStage<Response> forget(Request request) {
    RingStatus status = poll.ring(request);
    String id = request.pathParam("id");
    requireMatchOrWholeRing(request, status, one -> one.id().equals(id));
    return change(request, status, new Change.Forget(List.of(id), false))
        .thenApply(effect -> {
          if (effect.unknown().contains(id)) {
            throw RingApi.unknown(status.name(), id);
          }
          return Json.response(200, new Forgotten(effect.forgotten()));
        });
  }

  /**
   * Forgets all that aren't healthy, at most a thousand at a time. With {@code force=true} even if
   * no instance of another program has a fresh heartbeat.
   */
  CompletionStage<Response> forgetUnhealthy(Request request) {
    if (!request.query().text("unhealthy").equals("true")) {
      throw HttpProblem.invalidParameter(
          "unhealthy", "To forget all unhealthy instances, add ?unhealthy=true.");
    }
    boolean force = request.query().text("force").equals("true");
    RingStatus status = poll.ring(request);
    requireMatchOrWholeRing(request, status, one -> !one.health().well());
    return change(request, status, new Change.ForgetUnhealthy(force))
        .thenApply(effect -> Json.response(200, new Forgotten(effect.forgotten())));
  }

  /**
   * A daemon that still waits for the ring answers with 503, instead of finding nothing to change.
   */
  private void requireMatchOrWholeRing(
      Request request, RingStatus status, Predicate<Instance> wanted) {
    if (status.ring().instances().stream().noneMatch(wanted)) {
      var _ = poll.view(request);
    }
  }

  /** Turns read-only on or off: the body is {@code true} or {@code false}. */
  CompletionStage<Response> readOnly(Request request) {
    RingStatus status = poll.ring(request);
    String id = request.pathParam("id");
    String body = request.body().text().strip();
    if (!body.equals("true") && !body.equals("false")) {
      throw HttpProblem.badRequest("The request body must be true or false.")
          .ofType("invalid-body");
    }
    requireMatchOrWholeRing(request, status, one -> one.id().equals(id));
    if (status.ring().instance(id).isEmpty()) {
      throw RingApi.unknown(status.name(), id);
    }
    return change(request, status, new Change.SetReadOnly(id, body.equals("true")))
        .thenApply(effect -> Response.empty(204));
  }

  /** Asks the leader to step down until another instance has led, for at most 30 s. */
  CompletionStage<Response> resign(Request request) {
    RingStatus status = poll.ringOrElection(request);
    Change.Resign resign = resignation(status, key(request));
    Resigned answer = new Resigned(status.name(), resign.leaderId(), resign.epoch());
    return change(request, status, resign).thenApply(effect -> Json.response(200, answer));
  }

  private synchronized Change.Resign resignation(RingStatus status, String key) {
    Resignation earlier = key.isEmpty() ? null : resignations.get(List.of(status.name(), key));
    if (earlier != null && status.now().isBefore(earlier.at.plus(RecentResults.RETENTION))) {
      return earlier.change;
    }
    Leadership.Leader leader =
        status
            .leader()
            .orElseThrow(() ->
                new HttpProblem(
                        409, "The ring \"" + status.name() + "\" has no leader at the moment.")
                    .ofType("no-leader"));
    Change.Resign change = new Change.Resign(leader.instanceId(), leader.epoch());
    resignations.put(List.of(status.name(), key), new Resignation(change, status.now()));
    return change;
  }

  private CompletionStage<Effect> change(Request request, RingStatus status, Change change) {
    return changes.change(status.name(), change, terms(request)).thenApply(PageRoutes::done);
  }

  static Changes.Terms terms(Request request) {
    return new Changes.Terms(
        request.actor() + " (API)", versions(request), key(request), request.clientHasGone());
  }

  private static String key(Request request) {
    String key = request.header("idempotency-key").orElse("");
    if (key.length() > MAX_KEY) {
      throw HttpProblem.invalidParameter(
          "Idempotency-Key", "Idempotency-Key can have up to " + MAX_KEY + " characters.");
    }
    return key;
  }

  /** None if the change is made in any case. */
  private static List<String> versions(Request request) {
    List<String> tags = IfMatch.tags(request);
    return tags.equals(IfMatch.ANY) ? List.of() : tags.stream().map(RingTag::version).toList();
  }
}
