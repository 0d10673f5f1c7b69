package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.daemon.work.LeasedWork;
import io.ringdaemon.daemon.work.Moment;
import io.ringdaemon.daemon.work.Renewal;
import io.ringdaemon.text.PercentEncoding;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;

/**
 * Asks the daemon of this host about one run of a job. Requests fail with a temporary {@link
 * CommandFailure} if no daemon or leader answers.
 */
final class JobClient {
  private static final Duration PAUSE = Duration.ofMillis(500);

  /** More than the daemon needs to give up on a leader. */
  private static final Duration PATIENT = Duration.ofSeconds(10);

  private final DaemonClient daemon;
  private final String name;
  private final String terms;
  private final String holder = UUID.randomUUID().toString();

  JobClient(DaemonClient daemon, String name, String terms) {
    this.daemon = daemon;
    this.name = name;
    this.terms = terms;
  }

  /** Status 200 or 409. {@code waited}: since this host was due. */
  Answer begin(Duration waited) {
    return post("begin", terms + "&wait=5s&waited=" + waited.toMillis() + "ms", PATIENT);
  }

  Map<String, String> environment(Answer begun) {
    return Map.of("JOB_NAME", name, "JOB_EPOCH", Table.field(begun.body(), "epoch"));
  }

  /** A job that is unknown is refused too: another host may begin it at once. */
  Renewal renew() {
    Moment asked = Moment.now();
    Answer answer = send("renew", terms, LeasedWork.PROMPT);
    if (answer.status() == 404 || answer.status() == 409) {
      return new Renewal.Refused(answer.problem());
    }
    long left = answer.orFail().body().path("leaseMillis").asLong(0);
    return new Renewal.Granted(asked, Duration.ofMillis(left), Table.field(answer.body(), "stop"));
  }

  /** Tries for {@code limit}. After that the leader records the run as lost. */
  void end(int exitCode, boolean stopped, String reason, Duration limit) {
    end(exitCode, stopped, reason, "", limit);
  }

  /** The same with the end of the run's standard error, which older daemons ignore. */
  void end(int exitCode, boolean stopped, String reason, String errors, Duration limit) {
    Moment began = Moment.now();
    while (true) {
      try {
        post(
            "end",
            "&exit_code="
                + exitCode
                + "&stopped="
                + stopped
                + "&reason="
                + PercentEncoding.encode(reason)
                + (errors.isEmpty() ? "" : "&stderr=" + PercentEncoding.encode(errors)),
            PATIENT);
        return;
      } catch (CommandFailure failure) {
        if (!errors.isEmpty() && !failure.temporary()) { // the end matters more than its text
          end(exitCode, stopped, reason, limit.minus(began.age()));
          return;
        }
        if (!failure.temporary() || began.age().compareTo(limit) >= 0) {
          return;
        }
        pause();
      }
    }
  }

  static void pause() {
    LockSupport.parkNanos(PAUSE.toNanos());
  }

  private Answer post(String verb, String query, Duration limit) {
    Answer answer = send(verb, query, limit);
    return answer.status() == 409 ? answer : answer.orFail();
  }

  private Answer send(String verb, String query, Duration limit) {
    return daemon.changeWithin(
        "POST",
        "/api/v1/jobs/" + PercentEncoding.encode(name) + "/" + verb + "?holder=" + holder + query,
        limit);
  }
}
