package io.ringdaemon.client;

import io.ringdaemon.client.internal.DaemonFinder;
import io.ringdaemon.client.internal.DaemonTransport;
import io.ringdaemon.client.internal.Timing;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import javax.net.ssl.SSLSocketFactory;

/**
 * Runs a task in one process of the cluster for each period. Call it in every process, from your
 * own scheduler. The runs are those of a cron job, with its history, page and alerts
 * (docs/schedules.md).
 *
 * <pre>{@code
 * boolean ran = Once.run("report", Duration.ofHours(1), this::sendReport);
 * }</pre>
 *
 * <p>A turn lasts five sixths of the period, so that a process may be late. It is measured between
 * due times if the calls name them, and otherwise between starts. {@link FakeJobs} makes one that
 * needs no daemon. <b>Threading:</b> any thread, once the options are set.
 */
public final class Once implements ConnectionOptions<Once> {
  private static final Duration MIN_PERIOD = Duration.ofSeconds(1);
  private static final Duration MAX_PERIOD = Duration.ofDays(366);
  private static final Instant MIN_DUE = Instant.ofEpochMilli(1);
  private static final Instant MAX_DUE = Instant.ofEpochMilli(99_999_999_999_999L);
  private static final ThreadLocal<Long> EPOCH = new ThreadLocal<>();

  /** The work of one turn. */
  @FunctionalInterface
  public interface Task<E extends Exception> {
    void run() throws E;
  }

  /** What one call asks for. Times are Unix milliseconds. */
  record Request(
      String name, Duration every, String application, OptionalLong due, OptionalLong next) {}

  /** One attempt to run the task. */
  interface Turn extends AutoCloseable {
    /** The epoch, if this process must run the task. Otherwise it has left the turn to others. */
    OptionalLong take() throws IOException, InterruptedException;

    void end(Optional<Throwable> failure);

    @Override
    void close();
  }

  interface Turns {
    Turn next(Request request) throws IOException;
  }

  private final DaemonFinder finder = DaemonFinder.ofApplication();
  private final String name;
  private final Duration every;
  private final Turns turns;
  private String application = "";
  private Duration timeout = finder.daemonWait().orElse(Duration.ofMinutes(1));

  /** {@code fake}: where the turns come from, if not from a daemon. */
  Once(String name, Duration every, Optional<Turns> fake) {
    if (name.isEmpty()) {
      throw new IllegalArgumentException("a job's name can't be empty");
    }
    if (every.compareTo(MIN_PERIOD) < 0 || every.compareTo(MAX_PERIOD) > 0) {
      throw new IllegalArgumentException(
          "the period of %s must be from 1 s to 366 days, but is %s".formatted(name, every));
    }
    this.name = name;
    this.every = every;
    this.turns =
        fake.orElse(request ->
            new JobTurn(
                new DaemonTransport(finder.find().getFirst()), Timing.REAL, request, timeout));
  }

  /** {@link #run(Task)} with the default options. */
  public static <E extends Exception> boolean run(String name, Duration every, Task<E> task)
      throws E, IOException, InterruptedException {
    return of(name, every).run(task);
  }

  /** Without further options, it finds the daemon of this host as the commands do. */
  public static Once of(String name, Duration every) {
    return new Once(name, every, Optional.empty());
  }

  /**
   * The epoch of the run whose task has called this. It is higher with each run of the job, so
   * storage that refuses lower epochs is safe from an earlier run that hasn't ended.
   *
   * @throws IllegalStateException this thread runs no task of {@code Once}
   */
  public static long epoch() {
    Long epoch = EPOCH.get();
    if (epoch == null) {
      throw new IllegalStateException(
          "This thread has no turn of a job. Call Once.epoch() in the task, on its own thread.");
    }
    return epoch;
  }

  /**
   * Names the program. That never decides who runs the task, but the job's status is {@code
   * conflict} if another application takes its turns.
   */
  public Once application(String name) {
    application = Objects.requireNonNull(name, "the application's name");
    return this;
  }

  /**
   * How long to keep asking while no daemon or leader answers. Default: {@code RING_DAEMON_WAIT},
   * or a minute.
   */
  public Once timeout(Duration limit) {
    timeout = limit;
    return this;
  }

  /** The URL of the daemon. */
  @Override
  public Once daemon(String url) {
    finder.daemon(url);
    return this;
  }

  /** The token of an account with the role worker. */
  @Override
  public Once token(String token) {
    finder.token(token);
    return this;
  }

  /** Trusts the certificates in this PEM file instead of those that the JVM trusts. */
  @Override
  public Once caFile(Path pem) throws IOException {
    finder.caFile(pem);
    return this;
  }

  /** How to connect to https, for example with a client certificate. */
  @Override
  public Once sockets(SSLSocketFactory factory) {
    finder.sockets(factory);
    return this;
  }

  /**
   * Runs the task on this thread if it is this process's turn, and returns whether it has. What the
   * task throws is recorded as a failed run, or after an interrupt as a stopped one, and thrown on.
   *
   * @throws IOException no leader has decided, or the daemon has refused. Perhaps nobody runs the
   *     task
   * @throws InterruptedException also before the task has begun. Then the turn is given back
   */
  public <E extends Exception> boolean run(Task<E> task)
      throws E, IOException, InterruptedException {
    return take(OptionalLong.empty(), OptionalLong.empty(), task);
  }

  /** {@link #run(Instant, Instant, Task)} for a schedule whose next time is a period later. */
  public <E extends Exception> boolean run(Instant due, Task<E> task)
      throws E, IOException, InterruptedException {
    return take(OptionalLong.of(millis("due time", due)), OptionalLong.empty(), task);
  }

  /**
   * {@link #run(Task)} for one time of a schedule, so that a late call neither repeats a run nor
   * costs the next one. The period is the schedule's shortest pause.
   *
   * @param due the time for which the call was scheduled, which is the same in all processes
   * @param next the time after that. The job isn't overdue before it
   * @throws IllegalArgumentException a time is malformed. Then no turn is taken
   */
  public <E extends Exception> boolean run(Instant due, Instant next, Task<E> task)
      throws E, IOException, InterruptedException {
    long dueMillis = millis("due time", due);
    long nextMillis = millis("next due time", next);
    if (nextMillis <= dueMillis) {
      throw new IllegalArgumentException(
          "the next due time of %s must be later than its due time %s, but is %s"
              .formatted(name, due, next));
    }
    return take(OptionalLong.of(dueMillis), OptionalLong.of(nextMillis), task);
  }

  /** Refuses what a daemon would refuse, so that the caller learns of it without a request. */
  private long millis(String what, Instant time) {
    Objects.requireNonNull(time, () -> "the %s of %s is null".formatted(what, name));
    if (time.isBefore(MIN_DUE) || time.isAfter(MAX_DUE)) {
      throw new IllegalArgumentException(
          "the %s of %s must be after %s and before the year 5138, but is %s"
              .formatted(what, name, Instant.EPOCH, time));
    }
    if (Long.toString(time.toEpochMilli()).length() == 10) {
      throw new IllegalArgumentException(
          "the %s of %s is %s, which looks like Unix seconds that were taken for milliseconds"
              .formatted(what, name, time));
    }
    return time.toEpochMilli();
  }

  private <E extends Exception> boolean take(OptionalLong due, OptionalLong next, Task<E> task)
      throws E, IOException, InterruptedException {
    Objects.requireNonNull(task, "the task");
    if (Thread.interrupted()) {
      throw new InterruptedException("interrupted before asking for the turn of " + name);
    }
    try (Turn turn = turns.next(new Request(name, every, application, due, next))) {
      OptionalLong epoch = turn.take();
      if (epoch.isEmpty()) {
        return false;
      }
      try {
        runIn(epoch.getAsLong(), task);
      } catch (Throwable failure) {
        turn.end(Optional.of(failure));
        throw failure;
      }
      turn.end(Optional.empty());
      return true;
    }
  }

  private static <E extends Exception> void runIn(long epoch, Task<E> task) throws E {
    Long outer = EPOCH.get();
    EPOCH.set(epoch);
    try {
      task.run();
    } finally {
      if (outer == null) {
        EPOCH.remove();
      } else {
        EPOCH.set(outer);
      }
    }
  }
}
