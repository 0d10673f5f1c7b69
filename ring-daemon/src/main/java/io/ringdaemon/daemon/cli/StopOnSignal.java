package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.local.FatalError;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The first signal leaves the rings and the mesh, at most {@link #MAX_LEAVE_SECONDS} and only while
 * the ring loop runs; another one more than a second later ends the process at once. A signal
 * before the daemon is up ends it at once too.
 */
final class StopOnSignal {
  private static final Logger LOG = System.getLogger(StopOnSignal.class.getName());
  private static final long MAX_LEAVE_SECONDS = 10;
  private static final Duration MAX_STALL = Duration.ofSeconds(3);
  private static final int ENDED_BY_TERM = 143;
  private static final int ENDED_BY_INT = 130;

  private final AtomicReference<@Nullable Long> firstAt = new AtomicReference<>();
  private volatile @Nullable Daemon daemon;

  void watch() {
    Signals.handle(this::onSignal, "TERM", "INT");
  }

  void started(Daemon running) {
    daemon = running;
  }

  private void onSignal(String name) {
    int code = name.equals("INT") ? ENDED_BY_INT : ENDED_BY_TERM;
    Daemon running = daemon;
    if (running == null) {
      Runtime.getRuntime().halt(code);
      return;
    }
    long now = System.nanoTime();
    Long first = firstAt.compareAndExchange(null, now);
    if (first == null) {
      // Whatever hangs: a pipe that nobody reads stops every thread that logs.
      FatalError.exitWithin(Duration.ofSeconds(MAX_LEAVE_SECONDS + 1), code);
      LOG.log(Level.INFO, "leaving signal={0}", name);
      leave(running, code);
    } else if (now - first > TimeUnit.SECONDS.toNanos(1)) {
      FatalError.exitWithin(Duration.ofMillis(500), code);
      LOG.log(Level.WARNING, "ending at once signal={0}", name);
      Runtime.getRuntime().halt(code);
    }
  }

  /** Blocks until the daemon has left, or ends the process when it can't or takes too long. */
  private static void leave(Daemon running, int code) {
    boolean left = false;
    try {
      var leaving = running.leave().toCompletableFuture();
      for (int i = 0; i < MAX_LEAVE_SECONDS && !left && !stalled(running); i++) {
        left = within(leaving, 1);
      }
      if (!left) {
        LOG.log(
            Level.ERROR,
            "could not leave cleanly: {0}",
            stalled(running)
                ? "the ring loop does not run"
                : "not done within " + MAX_LEAVE_SECONDS + " s");
      }
    } finally {
      if (!left) {
        Runtime.getRuntime().halt(code);
      }
    }
  }

  private static boolean stalled(Daemon running) {
    return running.stalled().compareTo(MAX_STALL) > 0;
  }

  private static boolean within(CompletableFuture<Void> leaving, int seconds) {
    try {
      leaving.get(seconds, TimeUnit.SECONDS);
      return true;
    } catch (TimeoutException notYet) {
      return false;
    } catch (ExecutionException | InterruptedException failed) {
      throw new IllegalStateException(failed);
    }
  }
}
