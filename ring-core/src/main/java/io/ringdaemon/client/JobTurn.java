package io.ringdaemon.client;

import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.client.internal.Timing;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/** Asks a daemon for a cron job's turn, renews the run, and reports its end. Used by one thread. */
final class JobTurn implements Once.Turn {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.client");

  /** More than the daemon needs to give up on a leader. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration RETRY = Duration.ofMillis(500);
  private static final Duration RENEWAL = Duration.ofSeconds(1);
  private static final int MAX_REASON = 120;

  /** Characters of a stack trace. Even encoded, they fit into the line of a request. */
  private static final int MAX_TRACE = 1_500;

  private final DaemonCaller daemon;
  private final Timing timing;
  private final String name;
  private final Duration timeout;
  private final String terms;
  private final Thread renewals;

  /** {@code timeout}: how long to keep asking while no daemon or leader answers. */
  JobTurn(DaemonCaller daemon, Timing timing, String name, Duration every, Duration timeout) {
    this.daemon = daemon;
    this.timing = timing;
    this.name = name;
    this.timeout = timeout;
    this.terms = "?holder=" + UUID.randomUUID() + "&every=" + every.toMillis() + "ms";
    this.renewals = RingClient.thread(this::renew, "ring-once-" + name);
  }

  @Override
  public boolean take() throws IOException, InterruptedException {
    long due = timing.now();
    for (boolean first = true; ; first = false) {
      try {
        post("begin", "&polling=true&wait=5s&waited=" + since(due).toMillis() + "ms");
        renewals.start();
        return true;
      } catch (IOException failure) {
        if (failure instanceof RefusedException refused
            && refused.type().equals("/problems/job-refused")) {
          LOG.log(
              refused.isSkipped() ? Level.WARNING : Level.DEBUG,
              "{0} doesn''t run: {1}",
              name,
              refused.getMessage());
          return false;
        }
        if (!isTemporary(failure) || since(due).compareTo(timeout) >= 0) {
          throw new IOException(
              "can't ask for the turn of %s, so perhaps nobody runs it: %s"
                  .formatted(name, explain(failure)),
              failure);
        }
        if (first) {
          LOG.log(
              Level.WARNING,
              "no decision on the turn of {0} yet, and will keep asking: {1}",
              name,
              Failures.message(failure));
        }
        timing.sleep(RETRY);
      }
    }
  }

  private static boolean isTemporary(IOException failure) {
    return !(failure instanceof RefusedException refused)
        || refused.status() >= 500
        || refused.type().equals("/problems/job-waiting");
  }

  private static String explain(IOException failure) {
    return failure instanceof RefusedException refused
            && (refused.status() == 404 || refused.status() == 405)
        ? "This daemon knows no jobs. Upgrade it."
        : Failures.message(failure);
  }

  private void renew() {
    boolean failing = false;
    try {
      while (true) {
        timing.sleep(RENEWAL);
        try {
          post("renew", "");
          failing = false;
        } catch (IOException failure) {
          if (!failing && !renewals.isInterrupted()) {
            LOG.log(
                Level.WARNING,
                "can''t renew the run of {0}, which goes on: {1}",
                name,
                Failures.message(failure));
          }
          failing = true;
        }
      }
    } catch (InterruptedException ended) {
      // the task has returned
    }
  }

  @Override
  public void end(Optional<Throwable> failure) {
    renewals.interrupt();
    boolean interrupted = Thread.interrupted(); // a task that was interrupted has ended, too
    try {
      report(failure.map(JobTurn::describe).orElse("&exit_code=0"));
    } catch (IOException unheard) {
      LOG.log(
          Level.WARNING,
          "can''t report the end of {0}, so its run counts as lost: {1}",
          name,
          Failures.message(unheard));
    } catch (InterruptedException e) {
      LOG.log(
          Level.WARNING,
          "interrupted before the end of {0} was reported, so its run counts as lost",
          name);
      interrupted = true;
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void report(String result) throws IOException, InterruptedException {
    for (long began = timing.now(); ; timing.sleep(RETRY)) {
      try {
        post("end", result);
        return;
      } catch (IOException failure) {
        if (!isTemporary(failure) || since(began).compareTo(timeout) >= 0) {
          throw failure;
        }
      }
    }
  }

  /** A Java stack trace begins with what matters most. */
  private static String describe(Throwable failure) {
    StringWriter trace = new StringWriter();
    failure.printStackTrace(new PrintWriter(trace));
    String head = trace.toString().substring(0, Math.min(MAX_TRACE, trace.getBuffer().length()));
    // Each other character would take up to nine in the request.
    String encoded = PercentEncoding.encode(head.replaceAll("[^\\p{ASCII}]", "?"));
    return "&exit_code=1&reason="
        + PercentEncoding.encode(Printable.text(failure.toString(), MAX_REASON, ' '))
        + "&stderr="
        + encoded;
  }

  private void post(String verb, String query) throws IOException {
    daemon.call(
        "POST",
        "/api/v1/jobs/" + PercentEncoding.encode(name) + "/" + verb + terms + query,
        "",
        REQUEST_TIMEOUT);
  }

  private Duration since(long time) {
    return Duration.ofNanos(timing.now() - time);
  }

  @Override
  public void close() {
    renewals.interrupt();
    daemon.close();
  }
}
