package io.ringdaemon.client;

import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.Json;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.client.internal.Timing;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.System.Logger.Level;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Asks a daemon for a cron job's turn, renews the run, and reports its end. It logs whatever may
 * mean that the task runs twice or not at all. Used by one thread.
 */
final class JobTurn implements Once.Turn {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.client");

  private static final String JOB_REFUSED = "/problems/job-refused";

  /** More than the daemon needs to give up on a leader. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration RETRY = Duration.ofMillis(500);
  private static final Duration RENEWAL = Duration.ofSeconds(1);
  private static final Duration GIVE_BACK_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration END_PATIENCE = Duration.ofMinutes(1);
  private static final Duration MAX_EXIT_DELAY = Duration.ofSeconds(3);

  /** A leader gives up a run that isn't renewed for this long. */
  private static final Duration LOST_AFTER = Duration.ofSeconds(30);

  /** Lets the daemon see that the process that has run a due time asks for it again. */
  private static final String PROCESS = UUID.randomUUID().toString();

  private static final int MAX_REASON = 120;
  private static final int MAX_APPLICATION = 64;
  private static final int MAX_WARNINGS = 16;

  /** Characters of a stack trace. Even encoded, they fit into the line of a request. */
  private static final int MAX_TRACE = 1_500;

  private final DaemonCaller daemon;
  private final Timing timing;
  private final String name;
  private final Duration timeout;
  private final String terms;
  private final String schedule;
  private final Thread renewals;
  private final Thread exitHook = new Thread(this::onExit, "ring-once-exit");
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Set<String> warnings = ConcurrentHashMap.newKeySet();

  /** Whether a request to begin was granted, or may have been without an answer. */
  private boolean mayHaveTurn;

  /** 0 until the turn is granted. */
  private volatile long epoch;

  /** When the daemon last granted or renewed the run. */
  private final AtomicLong confirmed = new AtomicLong();

  /** {@code timeout}: how long to keep asking while no daemon or leader answers. */
  JobTurn(DaemonCaller daemon, Timing timing, Once.Request request, Duration timeout) {
    this.daemon = daemon;
    this.timing = timing;
    this.name = request.name();
    this.timeout = timeout;
    this.terms = "?holder=" + UUID.randomUUID() + "&every=" + request.every().toMillis() + "ms";
    this.schedule = schedule(request);
    this.renewals = RingClient.thread(this::renew, "ring-once-" + name);
  }

  private static String schedule(Once.Request request) {
    StringBuilder query = new StringBuilder("&polling=true&process=" + PROCESS);
    request.due().ifPresent(due -> query.append("&due=").append(due));
    request.next().ifPresent(next -> query.append("&next=").append(next));
    if (!request.application().isEmpty()) {
      query
          .append("&application=")
          .append(
              PercentEncoding.encode(Printable.text(request.application(), MAX_APPLICATION, '?')));
    }
    return query.toString();
  }

  @Override
  public OptionalLong take() throws IOException, InterruptedException {
    boolean starts = false;
    try {
      if (!begin()) {
        return OptionalLong.empty();
      }
      if (Thread.interrupted()) { // a platform thread doesn't notice that while it reads
        throw new InterruptedException("interrupted while asking for the turn of " + name);
      }
      confirmed.set(timing.now());
      renewals.start();
      Worker.unlessExiting(() -> Runtime.getRuntime().addShutdownHook(exitHook));
      starts = true;
      return OptionalLong.of(epoch);
    } finally {
      if (mayHaveTurn && !starts) {
        giveBack();
      }
    }
  }

  private boolean begin() throws IOException, InterruptedException {
    long called = timing.now();
    for (boolean first = true; ; first = false) {
      try {
        Json.Fields grant =
            post("begin", schedule + "&wait=5s&waited=" + since(called).toMillis() + "ms");
        mayHaveTurn = true;
        epoch = grant.number("epoch");
        return true;
      } catch (IOException failure) {
        if (failure instanceof RefusedException refused && refused.type().equals(JOB_REFUSED)) {
          LOG.log(
              mayBeUnrun(refused.problem()) ? Level.WARNING : Level.DEBUG,
              "{0} doesn''t run: {1}",
              name,
              refused.getMessage());
          return false;
        }
        mayHaveTurn |= !(failure instanceof RefusedException refused) || refused.status() >= 500;
        if (!isTemporary(failure) || since(called).compareTo(timeout) >= 0) {
          throw new IOException(
              "can't ask for the turn of %s, so perhaps nobody runs it: %s"
                  .formatted(name, Failures.message(failure)),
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

  /** Any other refusal means that another process has the turn. */
  private static boolean mayBeUnrun(Json.Fields refusal) throws IOException {
    return (refusal.has("skipped") && refusal.flag("skipped"))
        || (refusal.has("drained") && refusal.flag("drained"));
  }

  private void giveBack() {
    boolean interrupted = Thread.interrupted(); // it would close a virtual thread's socket
    String reason = PercentEncoding.encode("The call ended before its task began.");
    try {
      post("end", "&unstarted=true&stopped=true&reason=" + reason, GIVE_BACK_TIMEOUT);
      LOG.log(
          Level.WARNING,
          "gave back the turn of {0} without running it; nobody does unless a process asks again",
          name);
    } catch (IOException failure) {
      LOG.log(
          epoch > 0 ? Level.WARNING : Level.DEBUG,
          "can''t give back the turn of {0}, so its run counts as lost if it had begun: {1}",
          name,
          Failures.message(failure));
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private static boolean isTemporary(IOException failure) {
    return !(failure instanceof RefusedException refused)
        || refused.status() >= 500
        || refused.type().equals("/problems/job-waiting");
  }

  private void renew() {
    boolean failing = false;
    try {
      while (true) {
        timing.sleep(RENEWAL);
        try {
          post("renew", "");
          confirm();
          failing = false;
        } catch (IOException failure) {
          if (renewals.isInterrupted()) {
            return;
          }
          if (failure instanceof RefusedException refused && refused.type().equals(JOB_REFUSED)) {
            warn("it goes on, but may overlap with another run: " + refused.getMessage());
          } else if (!failing) {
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

  /**
   * Only says that the process exits, and neither interrupts the task nor ends the run: another
   * hook may be waiting for the task to finish. A task that ends just now gets time to report that.
   */
  private void onExit() {
    try {
      post("renew", "&exiting=true", MAX_EXIT_DELAY);
    } catch (IOException failure) {
      LOG.log(
          Level.DEBUG, "can''t report the exit during {0}: {1}", name, Failures.message(failure));
    }
    try {
      var _ = closed.await(MAX_EXIT_DELAY.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Notices a process that was frozen, or a daemon that was away, for too long. */
  private void confirm() {
    Duration pause = since(confirmed.getAndSet(timing.now()));
    if (pause.compareTo(LOST_AFTER) > 0) {
      warn(
          "its run wasn't renewed for %d s, so another may have begun beside it"
              .formatted(pause.toSeconds()));
    }
  }

  private void warn(String text) {
    if (!text.isEmpty() && warnings.size() < MAX_WARNINGS && warnings.add(text)) {
      LOG.log(Level.WARNING, "{0}: {1}", name, text);
    }
  }

  @Override
  public void end(Optional<Throwable> failure) {
    renewals.interrupt();
    confirm();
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
        post("end", result + "&waited=" + since(began).toMillis() + "ms");
        return;
      } catch (IOException failure) {
        if (!isTemporary(failure)
            || since(began).compareTo(Collections.max(List.of(timeout, END_PATIENCE))) >= 0) {
          throw failure;
        }
      }
    }
  }

  /**
   * Everybody may read the reason, so it has only the type. Operators also get the beginning of the
   * stack trace.
   */
  private static String describe(Throwable failure) {
    if (isInterrupt(failure) || isInterrupt(failure.getCause())) {
      return "&stopped=true&reason=" + PercentEncoding.encode("It was told to stop.");
    }
    StringWriter trace = new StringWriter();
    failure.printStackTrace(new PrintWriter(trace));
    String head = trace.toString().substring(0, Math.min(MAX_TRACE, trace.getBuffer().length()));
    // Each other character would take up to nine in the request.
    String encoded = PercentEncoding.encode(head.replaceAll("[^\\p{ASCII}]", "?"));
    return "&exit_code=1&reason="
        + PercentEncoding.encode(Printable.text(failure.getClass().getName(), MAX_REASON, ' '))
        + "&stderr="
        + encoded;
  }

  private static boolean isInterrupt(@Nullable Throwable failure) {
    return failure instanceof InterruptedException || failure instanceof ClosedByInterruptException;
  }

  private Json.Fields post(String verb, String query) throws IOException {
    return post(verb, query, REQUEST_TIMEOUT);
  }

  /** Logs the warning that any answer can have. */
  private Json.Fields post(String verb, String query, Duration limit) throws IOException {
    String path = "/api/v1/jobs/" + PercentEncoding.encode(name) + "/" + verb;
    try {
      String body =
          daemon.call(
              "POST", path + terms + (epoch > 0 ? "&epoch=" + epoch : "") + query, "", limit);
      Json.Fields answer = Json.object(body.isEmpty() ? "{}" : body);
      warn(answer.optional("warning"));
      return answer;
    } catch (RefusedException refused) {
      warn(refused.problem().optional("warning"));
      throw refused;
    }
  }

  private Duration since(long time) {
    return Duration.ofNanos(timing.now() - time);
  }

  @Override
  public void close() {
    renewals.interrupt();
    daemon.close();
    closed.countDown();
    Worker.unlessExiting(() -> Runtime.getRuntime().removeShutdownHook(exitHook));
  }
}
