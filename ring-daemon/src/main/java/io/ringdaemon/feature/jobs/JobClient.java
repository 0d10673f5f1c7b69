package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.daemon.work.Guard;
import io.ringdaemon.daemon.work.Moment;
import io.ringdaemon.daemon.work.Renewal;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import tools.jackson.databind.JsonNode;

/**
 * Asks the daemon of this host about one run of a job. Requests fail with a temporary {@link
 * CommandFailure} if no daemon or leader answers.
 */
final class JobClient {
  private static final Duration PAUSE = Duration.ofMillis(500);

  /** More than the daemon needs to give up on a leader. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final Duration GIVE_BACK_TIMEOUT = Duration.ofSeconds(5);

  private final DaemonClient daemon;
  private final String name;
  private final String terms;
  private final Guard guard;
  private final String holder = UUID.randomUUID().toString();

  JobClient(DaemonClient daemon, String name, String terms) {
    this(daemon, name, terms, Guard.none());
  }

  JobClient(DaemonClient daemon, String name, String terms, Guard guard) {
    this.guard = guard;
    this.daemon = daemon;
    this.name = name;
    this.terms = terms;
  }

  /** Status 200 or 409. {@code waited}: since this host was due. */
  Answer begin(Duration waited) {
    return post("begin", terms + "&wait=5s&waited=" + waited.toMillis() + "ms", TIMEOUT);
  }

  Map<String, String> environment(Answer begun) {
    return Map.of("JOB_NAME", name, "JOB_EPOCH", Table.field(begun.body(), "epoch"));
  }

  /**
   * The lease counts from before the request, because the answer may have been delayed. If the
   * leader doesn't know the job, the command must stop too: another host may begin it at once.
   *
   * @param isStarting whether a service still has to pass its first check
   */
  Renewal renew(boolean isStarting) {
    Moment asked = now();
    String query = terms + guard.parameters() + (isStarting ? "&starting=true" : "");
    Answer answer = send("renew", query, LeaseTimes.REQUEST_TIMEOUT);
    if (answer.status() == 404 || answer.status() == 409) {
      return new Renewal.Refused(answer.problem());
    }
    long left = answer.orFail().body().path("leaseMillis").asLong(0);
    return new Renewal.Granted(asked, Duration.ofMillis(left), Table.field(answer.body(), "stop"));
  }

  /** The epoch of the job's run on any host; 0 if there is none, or if the daemon doesn't say. */
  long runningEpoch() {
    try {
      JsonNode last =
          daemon
              .get("/api/v1/jobs/" + PercentEncoding.encode(name), Duration.ZERO)
              .body()
              .path("runs")
              .path(0);
      return last.path("state").asString("").equals("running") ? last.path("epoch").asLong(0) : 0;
    } catch (CommandFailure unheard) {
      return 0;
    }
  }

  /** How a run has ended, as the parameters of the request say it. */
  enum End {
    BY_ITSELF(""),
    STOPPED("&stopped=true"),

    LOST("&stopped=true&lost=true");

    private final String query;

    End(String query) {
      this.query = query;
    }
  }

  /**
   * Reports the end of the run, and tries for {@code limit}. After that the leader records it as
   * lost. {@code errors}: the end of its standard error.
   */
  void end(End how, int exitCode, String reason, String errors, Duration limit) {
    Moment began = now();
    while (true) {
      try {
        String waited = "&waited=" + began.age().toMillis() + "ms";
        post(
            "end",
            how.query + guard.parameters() + waited + result(exitCode, reason, errors),
            TIMEOUT);
        return;
      } catch (CommandFailure failure) {
        if (!errors.isEmpty() && !failure.temporary()) { // the end matters more than its text
          end(how, exitCode, reason, "", limit.minus(began.age()));
          return;
        }
        if (!failure.temporary() || began.age().compareTo(limit) >= 0) {
          return;
        }
        pause();
      }
    }
  }

  /** Frees the turn, if this holder has it. Returns false if that remains unknown. */
  boolean giveBack(String reason) {
    try {
      String query = "&unstarted=true&reason=" + PercentEncoding.encode(reason);
      return send("end", query, GIVE_BACK_TIMEOUT).status() < 500;
    } catch (CommandFailure unheard) {
      return false;
    }
  }

  /** Reports that the command can't be started. */
  void fail(int exitCode, String reason, String errors) {
    post("fail", terms + result(exitCode, reason, errors), TIMEOUT);
  }

  private static String result(int exitCode, String reason, String errors) {
    return "&exit_code="
        + exitCode
        + "&reason="
        + PercentEncoding.encode(reason)
        + (errors.isEmpty() ? "" : "&stderr=" + PercentEncoding.encode(errors));
  }

  Moment now() {
    return Moment.now(daemon.ticker());
  }

  /** Waits before the next request. */
  void pause() {
    daemon.ticker().pause(PAUSE);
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
