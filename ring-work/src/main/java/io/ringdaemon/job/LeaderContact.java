package io.ringdaemon.job;

import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.time.World;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntSupplier;

/**
 * Finds out by pings whether this node hears a leader that can decide on jobs.
 *
 * <p>A host asks to begin a run only while it does. Otherwise a host whose requests arrive, but
 * whose answers are lost, would be granted runs that it never starts.
 *
 * <p>While services run, each node also pings the leader now and then. Only a leader can record the
 * end of a run, so without one the table may show a service as running that has long stopped.
 *
 * <p>Confined to the loop. Times are elapsed milliseconds.
 */
final class LeaderContact {
  /** A ping that was sent this recently and answered is proof enough. */
  private static final long FRESH = 1_000;

  private static final long MIN_INTERVAL = 5_000;

  /**
   * The least pause between pings, for each node of the ring. So a leader gets at most 50 a second.
   */
  private static final long INTERVAL_FOR_EACH_NODE = 20;

  private final World world;
  private final Function<JobRequest, CompletionStage<JobResult>> send;
  private final IntSupplier nodes;
  private long answered = Long.MIN_VALUE / 2; // when the last ping that was answered was sent
  private long watched = Long.MIN_VALUE / 2; // when the last regular ping was sent
  private OptionalLong watchedSince = OptionalLong.empty();

  LeaderContact(
      World world, Function<JobRequest, CompletionStage<JobResult>> send, IntSupplier nodes) {
    this.world = world;
    this.send = send;
    this.nodes = nodes;
  }

  /** Completes when the leader has been heard, and fails if it doesn't answer. */
  CompletionStage<?> confirm(String job) {
    return millis() - answered < FRESH ? CompletableFuture.completedStage(job) : ping(job);
  }

  private CompletionStage<?> ping(String job) {
    long sent = millis();
    return send.apply(JobRequest.newBuilder().setVerb(JobRequest.Verb.PING).setName(job).build())
        .thenRun(() -> answered = Math.max(answered, sent));
  }

  /** Must be called every second, with the name of any service that runs. */
  void watch(Optional<String> service) {
    if (service.isEmpty()) {
      watchedSince = OptionalLong.empty();
      return;
    }
    watchedSince = OptionalLong.of(watchedSince.orElse(millis()));
    if (millis() - Math.max(answered, watched) >= interval() || isRetryDue()) {
      watched = millis();
      var _ = ping(service.get());
    }
  }

  private boolean isRetryDue() {
    return answered < watched && millis() - watched >= FRESH;
  }

  /** For how long the leader has at least been unheard while services ran. */
  long silence() {
    return watchedSince.isEmpty()
        ? 0
        : Math.max(0, millis() - Math.max(answered + interval(), watchedSince.getAsLong()));
  }

  private long interval() {
    return Math.max(MIN_INTERVAL, INTERVAL_FOR_EACH_NODE * nodes.getAsInt());
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
