package io.ringdaemon.web.api;

import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.page.PageRoutes;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Answers with a ring's status, or, given {@code ?index=}, waits until it has changed. A
 * disconnected client's poll is cancelled; 2,000 may wait.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the answer carries every failure
final class RingPoll {
  private static final Duration USUAL_WAIT = Duration.ofMinutes(5);

  static final int MAX = 2000;

  private final DaemonState state;
  private final ClusterGuard cluster;
  private final AtomicInteger waiting = new AtomicInteger();

  RingPoll(DaemonState state) {
    this.state = state;
    this.cluster = new ClusterGuard(state);
  }

  /** The ring the path names; 404 without it. */
  RingStatus ring(Request request) {
    String name = request.pathParam("name");
    return state.ring(name).orElseThrow(() -> unknown(request, name));
  }

  /** The same for an answer that a program acts on; 503 until the cluster is found. */
  RingStatus ringOfCluster(Request request) {
    cluster.check(request.pathParam("name"));
    return ring(request);
  }

  /** Only a daemon that has found its cluster can say that a ring doesn't exist. */
  private HttpProblem unknown(Request request, String name) {
    cluster.check(name);
    Snapshot now = state.snapshot();
    return PageRoutes.unknownRing(now, name)
        .with(
            "rings",
            now.rings().stream()
                .filter(ring -> LimitedRoutes.shows(request, ring.ring()))
                .map(RingStatus::name)
                .toList());
  }

  /** The same for routes about the leader, for which an election is enough. */
  RingStatus ringOrElection(Request request) {
    return state.ringOrElection(request.pathParam("name")).orElseGet(() -> ring(request));
  }

  /** What that ring looks like; 404 without it, 503 until it is known after a start. */
  Ring view(Request request) {
    String name = request.pathParam("name");
    if (state.loading(name)) {
      cluster.check(name);
      throw new HttpProblem(
              503,
              "Starting up. The ring \"" + name + "\" isn't loaded yet. Try again in a moment.")
          .ofType("starting")
          .withHeader("Retry-After", "1");
    }
    return state.view(name).orElseThrow(() -> unknown(request, name));
  }

  /** Whether this node knows enough of the ring to claim keys. */
  boolean knows(String ring) {
    return !state.loading(ring);
  }

  CompletionStage<Response> answer(Request request, Function<RingStatus, Response> toResponse) {
    return answer(request, ring(request), toResponse);
  }

  /** Answers with {@code status}, or with a later one if the request waits for a change. */
  CompletionStage<Response> answer(
      Request request, RingStatus status, Function<RingStatus, Response> toResponse) {
    String given = request.query().text("index");
    if (given.isEmpty()) {
      return withIndex(status, toResponse).now();
    }
    long index = Numbers.index(given);
    Duration wait = request.query().first("wait").map(Numbers::wait).orElse(USUAL_WAIT);
    if (waiting.incrementAndGet() > MAX) {
      waiting.decrementAndGet();
      throw new HttpProblem(
              503, "Too many clients are waiting for changes. Try again without \"index\".")
          .ofType("too-many-waiting")
          .withHeader("Retry-After", "5");
    }
    CompletableFuture<RingStatus> change =
        state.changed(status.name(), index, wait).toCompletableFuture();
    CompletableFuture<Response> answer = change.thenApply(later -> withIndex(later, toResponse));
    answer.whenComplete((response, failure) -> {
      waiting.decrementAndGet();
      if (answer.isCancelled()) {
        change.cancel(false);
      }
    });
    return answer;
  }

  private static Response withIndex(RingStatus status, Function<RingStatus, Response> toResponse) {
    return toResponse.apply(status).with("X-Ring-Index", Long.toString(status.index()));
  }

  /** The ring of {@code ?ring=}, or the first. For routes that need no credentials. */
  RingStatus namedOrFirst(Request request) {
    Optional<String> name = request.query().first("ring");
    return name.isEmpty()
        ? PageRoutes.firstRing(state.snapshot())
        : state
            .ring(name.get())
            .orElseThrow(() ->
                request.mayRead()
                    ? unknown(request, name.get())
                    : HttpProblem.notFound("There's no such ring.").ofType("unknown-ring"));
  }
}
