package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Turns Ctrl-C, SIGTERM and SIGHUP into a failure of the next step, and keeps the process alive
 * until the steps have undone their changes.
 */
final class Interruption {
  private static final Duration PAUSE = Duration.ofMillis(250);

  /**
   * The work. Wherever it can still be undone, it must call {@link #check}, or wait with the
   * methods of this class.
   */
  interface Steps {
    void run(Interruption interruption) throws IOException;
  }

  private final CompletableFuture<String> outcome = new CompletableFuture<>();
  private volatile boolean requested;

  static void guard(PrintWriter err, Steps steps) throws IOException {
    var interruption = new Interruption();
    Thread hook = new Thread(() -> interruption.request(err), "undo");
    Runtime.getRuntime().addShutdownHook(hook);
    String outcome = "It was too late to stop: the change is made.";
    try {
      steps.run(interruption);
    } catch (IOException | RuntimeException failed) {
      outcome = String.valueOf(failed.getMessage());
      throw failed;
    } finally {
      interruption.outcome.complete(outcome);
      remove(hook);
    }
  }

  private static void remove(Thread hook) {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException shuttingDown) {
      new CompletableFuture<>().join(); // the hook reports, and the process ends after it
    }
  }

  private void request(PrintWriter err) {
    requested = true;
    err.println(outcome.join());
    err.flush();
  }

  void check() {
    if (requested) {
      throw new CommandFailure(ExitCode.NO, "Interrupted. This host is as it was.");
    }
  }

  void pause(Duration time) {
    var _ = await(time, () -> false);
  }

  /** Whether {@code condition} came true within {@code limit}. */
  boolean await(Duration limit, BooleanSupplier condition) {
    long end = System.nanoTime() + limit.toNanos();
    while (true) {
      check();
      if (condition.getAsBoolean()) {
        return true;
      }
      if (System.nanoTime() - end >= 0) {
        return false;
      }
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }
}
