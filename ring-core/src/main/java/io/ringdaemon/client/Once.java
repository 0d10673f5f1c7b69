package io.ringdaemon.client;

import io.ringdaemon.client.internal.DaemonFinder;
import io.ringdaemon.client.internal.DaemonTransport;
import io.ringdaemon.client.internal.Timing;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLSocketFactory;

/**
 * Runs a task in one process of the cluster for each period. Call it in every process, from your
 * own scheduler. The runs are those of a cron job (docs/jobs.md), with its history, page and
 * alerts.
 *
 * <pre>{@code
 * boolean ran = Once.run("report", Duration.ofHours(1), this::sendReport);
 * }</pre>
 *
 * <p>A turn lasts five sixths of the period, so that a process may be late. {@link FakeJobs} makes
 * one that needs no daemon. <b>Threading:</b> any thread, once the options are set.
 */
public final class Once implements ConnectionOptions<Once> {
  private static final Duration MIN_PERIOD = Duration.ofSeconds(1);
  private static final Duration MAX_PERIOD = Duration.ofDays(366);

  /** The work of one turn. */
  @FunctionalInterface
  public interface Task<E extends Exception> {
    void run() throws E;
  }

  /** One attempt to run the task. */
  interface Turn extends AutoCloseable {
    /** Whether this process must run the task. */
    boolean take() throws IOException, InterruptedException;

    void end(Optional<Throwable> failure);

    @Override
    void close();
  }

  interface Turns {
    Turn next() throws IOException;
  }

  private final DaemonFinder finder = DaemonFinder.ofApplication();
  private final Turns turns;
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
    this.turns =
        fake.orElse(
            () ->
                new JobTurn(
                    new DaemonTransport(finder.find().get(0)), Timing.REAL, name, every, timeout));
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
   * task throws is recorded as a failed run, and thrown on.
   *
   * @throws IOException no leader has decided, or the daemon has refused. Perhaps nobody runs the
   *     task
   */
  public <E extends Exception> boolean run(Task<E> task)
      throws E, IOException, InterruptedException {
    try (Turn turn = turns.next()) {
      if (!turn.take()) {
        return false;
      }
      try {
        task.run();
      } catch (Throwable failure) {
        turn.end(Optional.of(failure));
        throw failure;
      }
      turn.end(Optional.empty());
      return true;
    }
  }
}
