package io.ringdaemon.registration;

import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Answers the renewals of one process of this host, and notices when they stop: after the ttl, or a
 * second after an aborted renewal.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> two timers and one waiting renewal.
 */
final class LocalProcess {
  /** Proxies and connection limits close connections too, so the process may try again. */
  private static final Duration AFTER_ABORT = Duration.ofSeconds(1);

  /** A renewal that isn't answered yet, so that a closed connection shows the process's death. */
  private record Waiting(CompletableFuture<Confirmation> answer, long arrived, Loop.Timer timer) {}

  private final Host host;
  private final Runnable onExpiry;
  private RegistrationRequest request;
  private long renewed; // elapsed time at the last renewal
  private Loop.Timer expiry = () -> {};
  private @Nullable Waiting waiting;

  LocalProcess(Host host, RegistrationRequest request, Runnable onExpiry) {
    this.host = host;
    this.request = request;
    this.onExpiry = onExpiry;
  }

  RegistrationRequest request() {
    return request;
  }

  /**
   * Answers after {@code wait}. The caller cancels the answer, on any thread, if the client
   * disconnects.
   */
  CompletableFuture<Confirmation> renew(RegistrationRequest next, Duration wait) {
    request = next;
    renewed = host.world.nanoTime();
    expireAfter(next.ttl());
    if (wait.isZero()) {
      return CompletableFuture.completedFuture(confirmation(renewed));
    }
    answerWaiting();
    var answer = new CompletableFuture<Confirmation>();
    Duration longest = next.ttl().dividedBy(3); // the answer must arrive while the last one holds
    Loop loop = host.world.loop();
    Waiting mine =
        new Waiting(
            answer,
            renewed,
            loop.after(wait.compareTo(longest) < 0 ? wait : longest, this::answerWaiting));
    waiting = mine;
    var _ =
        answer.whenComplete((sent, failure) -> {
          if (answer.isCancelled()) {
            loop.execute(() -> onAborted(mine));
          }
        });
    return answer;
  }

  private Confirmation confirmation(long arrived) {
    long until = host.validUntil.orElse(renewed + request.ttl().toNanos());
    boolean givesUpKeys = host.stopping() && host.restart.isEmpty();
    return new Confirmation(
        request, Duration.ofNanos(givesUpKeys ? 0 : Math.max(0, until - arrived)));
  }

  /** Answers a waiting renewal now. */
  void answerWaiting() {
    takeWaiting().ifPresent(it -> it.answer.complete(confirmation(it.arrived)));
  }

  void refuseWaiting(RegistrationRefusedException refusal) {
    takeWaiting().ifPresent(it -> it.answer.completeExceptionally(refusal));
  }

  /** Answers a waiting renewal, and stops watching the process. */
  void stop() {
    expiry.cancel();
    answerWaiting();
  }

  private Optional<Waiting> takeWaiting() {
    Optional<Waiting> taken = Optional.ofNullable(waiting);
    waiting = null;
    taken.ifPresent(it -> it.timer.cancel());
    return taken;
  }

  private void onAborted(Waiting aborted) {
    if (aborted.equals(waiting)) {
      var _ = takeWaiting();
      expireAfter(AFTER_ABORT);
    }
  }

  private void expireAfter(Duration time) {
    expiry.cancel();
    expiry = host.world.loop().after(time, onExpiry);
  }
}
