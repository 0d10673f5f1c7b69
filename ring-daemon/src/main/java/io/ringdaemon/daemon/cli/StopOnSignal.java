package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.console.Signals;
import io.ringdaemon.daemon.local.FatalError;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The first signal leaves the rings and the mesh, at most {@link #MAX_LEAVE_SECONDS} and only while
 * the ring loop runs; another one more than a second later ends the process at once. SIGUSR1
 * announces a restart instead.
 *
 * <p>A signal before the daemon is up ends it at once too, unless it has to withdraw the
 * announcement of an earlier process.
 */
final class StopOnSignal {
  private static final Logger LOG = System.getLogger(StopOnSignal.class.getName());
  private static final long MAX_LEAVE_SECONDS = 10;
  private static final Duration MAX_STALL = Duration.ofSeconds(3);
  private static final Map<String, Integer> EXIT_CODES =
      Map.of("INT", 130, "USR1", 138, "TERM", 143);

  /**
   * With the value "restart", SIGINT announces a restart too. The unit for systemd restarts the
   * daemon that way.
   */
  private static final String SIGINT_VARIABLE = "RING_DAEMON_SIGINT";

  /** The same for SIGTERM, with which Kubernetes stops a pod that it replaces. */
  private static final String SIGTERM_VARIABLE = "RING_DAEMON_SIGTERM";

  private final AtomicReference<@Nullable Long> firstAt = new AtomicReference<>();
  private volatile CompletableFuture<Daemon> daemon = new CompletableFuture<>();
  private final Set<String> restartSignals = new HashSet<>(Set.of("USR1"));
  private final boolean hasRestartGrace;

  StopOnSignal(Map<String, String> environment, boolean hasRestartGrace) {
    if ("restart".equals(environment.get(SIGINT_VARIABLE))) {
      restartSignals.add("INT");
    }
    if ("restart".equals(environment.get(SIGTERM_VARIABLE))) {
      restartSignals.add("TERM");
    }
    this.hasRestartGrace = hasRestartGrace;
  }

  void watch() {
    Signals.handle(this::onSignal, "TERM", "INT", "USR1");
  }

  void started(Daemon running) {
    daemon.complete(running);
  }

  /** The daemon has stopped and another will start. Returns false if a signal forbids that. */
  boolean awaitNext() {
    daemon = new CompletableFuture<>();
    return firstAt.get() == null;
  }

  private void onSignal(String name) {
    int code = Objects.requireNonNull(EXIT_CODES.get(name));
    boolean restart = restartSignals.contains(name);
    if (!daemon.isDone() && (restart || !hasRestartGrace)) {
      Runtime.getRuntime().halt(code);
      return;
    }
    long now = System.nanoTime();
    Long first = firstAt.compareAndExchange(null, now);
    if (first == null) {
      // Whatever hangs: a pipe that nobody reads stops every thread that logs.
      FatalError.exitWithin(Duration.ofSeconds(MAX_LEAVE_SECONDS + 1), code);
      LOG.log(
          Level.INFO, "The daemon is {0}. signal={1}", restart ? "restarting" : "leaving", name);
      leave(daemon.join(), restart, code);
    } else if (now - first > TimeUnit.SECONDS.toNanos(1)) {
      FatalError.exitWithin(Duration.ofMillis(500), code);
      LOG.log(Level.WARNING, "The daemon is ending at once. signal={0}", name);
      Runtime.getRuntime().halt(code);
    }
  }

  /** Blocks until the daemon has left, or ends the process when it can't or takes too long. */
  private static void leave(Daemon running, boolean restart, int code) {
    boolean left = false;
    try {
      var leaving = (restart ? running.restart() : running.leave()).toCompletableFuture();
      for (int i = 0; i < MAX_LEAVE_SECONDS && !left && !stalled(running); i++) {
        left = within(leaving, 1);
      }
      if (!left) {
        LOG.log(
            Level.ERROR,
            "The daemon could not leave cleanly: {0}.",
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
