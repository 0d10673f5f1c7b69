package io.ringdaemon.daemon.local;

import io.ringdaemon.text.Printable;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Logs the exceptions of background tasks, and remembers the latest for {@code status}. An executor
 * would swallow such an exception, and never repeat the task. After a {@linkplain FatalError fatal
 * error} the process ends.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> one entry of the log in ten seconds, because what
 * arrives from the network can make thousands of tasks fail.
 */
public final class TaskFailures {
  /** How long {@link #recent} shows a failure. */
  public static final Duration SHOWN = Duration.ofMinutes(5);

  private static final System.Logger LOG = System.getLogger("io.ringdaemon.loop");
  private static final Duration LOG_PAUSE = Duration.ofSeconds(10);
  private static final int MAX_TEXT = 200;

  /** For all tasks of this process that don't run on the loop. */
  public static final TaskFailures OFF_THE_LOOP = new TaskFailures(System::nanoTime);

  private record Failure(String text, long at) {}

  private final LongSupplier nanoTime;
  private volatile @Nullable Failure latest;
  private long loggedAt;
  private long notLogged;

  TaskFailures(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.loggedAt = nanoTime.getAsLong() - LOG_PAUSE.toNanos();
  }

  /** The same task, but it never throws. {@code name} says what it does, as in "the check of …". */
  public Runnable guarded(String name, Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (Throwable bug) {
        report(name, bug);
      }
    };
  }

  /** Logs a failure, and shows it in {@link #recent}. */
  void report(String name, Throwable bug) {
    log(name, bug);
    String text = Printable.text(name + " failed with " + bug, MAX_TEXT, ' ');
    latest = new Failure(text, nanoTime.getAsLong());
  }

  void log(String name, Throwable bug) {
    FatalError.exitIfFatal(bug);
    long skipped = takeTurnToLog();
    if (skipped >= 0) {
      String more = skipped == 0 ? "" : " (" + skipped + " more since the last message)";
      LOG.log(Level.ERROR, name + " failed" + more, bug);
    }
  }

  /** How many failures weren't logged since the last entry; negative if that is too recent. */
  private synchronized long takeTurnToLog() {
    long now = nanoTime.getAsLong();
    if (now - loggedAt < LOG_PAUSE.toNanos()) {
      notLogged++;
      return -1;
    }
    long skipped = notLogged;
    loggedAt = now;
    notLogged = 0;
    return skipped;
  }

  /** Which task has failed lately, and how. */
  public Optional<String> recent() {
    return Optional.ofNullable(latest)
        .filter(it -> nanoTime.getAsLong() - it.at < SHOWN.toNanos())
        .map(Failure::text);
  }
}
