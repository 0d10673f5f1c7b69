package io.ringdaemon.daemon.proof;

import io.ringdaemon.text.Printable;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Tells the leader that a process has died and its work has ended, whatever the proof was. It is
 * repeated until a leader has decided, at most 20 times. After that the lease decides.
 *
 * @param subject the process, for the log
 * @param attempt tells the leader, and completes with whether that has decided. If it fails or
 *     throws, no leader has.
 */
public record CrashReport(String subject, Supplier<CompletionStage<Boolean>> attempt) {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration RETRY_PAUSE = Duration.ofMillis(500);
  private static final int MAX_ATTEMPTS = 20;

  /** Runs a task on {@code executor} after a pause. */
  public static BiConsumer<Duration, Runnable> timer(ScheduledExecutorService executor) {
    return (pause, task) -> {
      var _ = executor.schedule(task, pause.toMillis(), TimeUnit.MILLISECONDS);
    };
  }

  /** Returns at once: all attempts run on the {@code timer}. */
  public void send(BiConsumer<Duration, Runnable> timer) {
    timer.accept(Duration.ZERO, () -> send(timer, 1));
  }

  private void send(BiConsumer<Duration, Runnable> timer, int number) {
    String shown = Printable.text(subject);
    var _ =
        CompletableFuture.completedStage(attempt)
            .thenCompose(Supplier::get)
            .exceptionally(noLeader -> false)
            .thenAccept(decided -> {
              if (decided) {
                LOG.log(
                    Level.WARNING,
                    "The process of " + shown + " has died, and its work has ended.");
              } else if (number < MAX_ATTEMPTS) {
                timer.accept(RETRY_PAUSE, () -> send(timer, number + 1));
              } else {
                LOG.log(
                    Level.WARNING,
                    "No leader has heard that the work of "
                        + shown
                        + " has ended, so its lease decides.");
              }
            });
  }
}
