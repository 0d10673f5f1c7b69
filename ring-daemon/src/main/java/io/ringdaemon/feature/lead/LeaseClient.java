package io.ringdaemon.feature.lead;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.daemon.work.Moment;
import io.ringdaemon.daemon.work.Renewal;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import java.util.UUID;
import tools.jackson.databind.JsonNode;

/** Requests leases for the work of a ring's leader from the daemon of this node. */
final class LeaseClient {

  /** Timeout of other requests. */
  static final Duration PATIENT = Duration.ofMillis(1500);

  /**
   * The response of the daemon.
   *
   * @param asked when the request was sent; the lease starts then, even if the response was late
   * @param epoch of the leadership; 0 if the lease wasn't granted
   * @param leader who leads; empty if nobody does
   * @param pause until the next request
   */
  record Lease(Moment asked, long epoch, String leader, Duration pause, String reason) {
    boolean granted() {
      return epoch > 0;
    }

    Renewal.Granted forCommand() {
      return new Renewal.Granted(asked, LeaseTimes.LOCAL);
    }
  }

  private final DaemonClient daemon;
  private final String ring;
  private final String path;
  private final String lease;
  private String index = "";

  LeaseClient(DaemonClient daemon, String ring) {
    this.daemon = daemon;
    this.ring = ring;
    this.path = ClientCommand.ringPath(ring) + "/leader";
    this.lease = path + "/lease?holder=" + ProcessHandle.current().pid() + "-" + UUID.randomUUID();
  }

  String ring() {
    return ring;
  }

  /** Requests or renews the lease. Fails if the daemon refuses or doesn't answer in time. */
  Lease ask(Duration limit) {
    Moment asked = Moment.now(daemon.ticker());
    JsonNode answer = answer(daemon.changeWithin("POST", lease, limit)).body();
    return new Lease(
        asked,
        answer.path("granted").asBoolean(false) ? answer.path("epoch").asLong(0) : 0,
        Printable.text(Table.field(answer, "leaderId")),
        Duration.ofMillis(answer.path("waitMillis").asLong(0)),
        Printable.text(Table.field(answer, "reason")));
  }

  /** The leader, as soon as the ring has changed since the last call, or after {@code wait}. */
  JsonNode look(Duration wait) {
    boolean atOnce = wait.isZero() || index.isEmpty();
    String query = atOnce ? "" : "?index=" + index + "&wait=" + wait.toMillis() + "ms";
    Answer answer = answer(daemon.get(path + query, wait));
    index = PercentEncoding.encode(answer.index());
    return answer.body();
  }

  /** A daemon that is starting or leaving counts as unreachable, so the request is repeated. */
  private static Answer answer(Answer answer) {
    if (answer.status() >= 500) {
      throw new CommandFailure(ExitCode.UNREACHABLE, answer.problem());
    }
    return answer.orFail();
  }

  /** The work has ended. If the daemon can't be reached, the lease expires. */
  void release() {
    try {
      daemon.changeWithin("DELETE", lease, PATIENT);
    } catch (CommandFailure unheard) {
      // the lease expires
    }
  }
}
