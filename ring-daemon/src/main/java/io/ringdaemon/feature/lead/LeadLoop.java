package io.ringdaemon.feature.lead;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.daemon.console.Ticker;
import io.ringdaemon.daemon.work.LeasedCommand;
import io.ringdaemon.daemon.work.LeasedWork;
import io.ringdaemon.daemon.work.Renewal;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.time.internal.Backoff;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import tools.jackson.databind.JsonNode;

/**
 * Waits until this node is the leader, runs the command while it is, and so on.
 *
 * <pre>
 *   WAITING ──lease granted──▶ RUNNING ──command ends──▶ given back, its exit code
 *      ▲                          │ refused, or no good answer for 1.2 s
 *      └────── given back ◀── ENDING (TERM, KILL) ──once──▶ its exit code
 * </pre>
 *
 * <p><b>Threading:</b> one thread; signals come in others.
 */
final class LeadLoop {

  private static final Duration LOOK = Duration.ofSeconds(10);
  private static final Duration LAST_RETRY = Duration.ofSeconds(2);

  private final LeaseClient leases;
  private final Ticker ticker;
  private final LeasedWork work;
  private final boolean once;
  private final Optional<Duration> timeout;

  /**
   * @param once exit when leadership is lost
   * @param timeout longest wait for leadership
   */
  LeadLoop(
      LeaseClient leases,
      List<String> command,
      boolean once,
      Optional<Duration> timeout,
      PrintWriter err,
      Ticker ticker) {
    this.leases = leases;
    this.ticker = ticker;
    this.work = new LeasedWork(LeasedCommand.Kind.LEADER, command, LeasedCommand.Grace.LEADER, err);
    this.once = once;
    this.timeout = timeout;
  }

  int run() {

    while (true) {
      LeaseClient.Lease turn = await();
      OptionalInt code;
      try {
        code = work(turn);
      } finally {
        if (!work.mayStillRun()) {
          leases.release();
        }
      }
      if (code.isPresent()) {
        return code.getAsInt();
      }
    }
  }

  private LeaseClient.Lease await() {
    long began = ticker.nanoTime();
    Backoff pauses = new Backoff(new SplittableRandom(), LeaseTimes.POLL, LAST_RETRY);
    while (true) {
      CommandFailure problem;
      try {
        LeaseClient.Lease turn = leases.ask(LeaseClient.PATIENT);
        if (turn.granted()) {
          if (turn.asked().age().compareTo(LeaseTimes.REQUEST_TIMEOUT) < 0) {
            return turn;
          }
          continue; // too old by now to start on
        }
        pauses.reset();
        problem = new CommandFailure(ExitCode.NO, turn.reason());
        waitFor(turn, began);
      } catch (CommandFailure failure) {
        if (failure.exitCode() != ExitCode.UNREACHABLE) {
          throw failure;
        }
        problem = failure;
        work.say("Waiting for the daemon. " + failure.getMessage());
        ticker.pause(left(began, pauses.next()));
      }
      if (timeout.isPresent() && left(began, LOOK).isZero()) {
        throw new CommandFailure(problem.exitCode(), "Gave up: " + problem.getMessage());
      }
    }
  }

  /** Says why it isn't our turn, and returns when that may be different. */
  private void waitFor(LeaseClient.Lease turn, long began) {
    Duration limit = left(began, LOOK);
    JsonNode leader = leases.look(Duration.ZERO);
    if (leader.path("isLeader").asBoolean(false)) {
      work.say("Waiting to start: " + turn.reason());
      ticker.pause(shorter(shorter(turn.pause(), LeaseTimes.POLL), limit));
      return;
    }
    String id = Printable.text(Table.field(leader, "leaderId"));
    work.say(id.isEmpty() ? "Waiting: there is no leader." : "Waiting: " + id + " is the leader.");
    leader = leases.look(limit);
    // The daemons report a program that keeps asking while the leader's host has none. A single run
    // with a time limit is expected to wait in vain, so it asks again only when this node leads.
    while (once
        && timeout.isPresent()
        && !leader.path("isLeader").asBoolean(false)
        && !left(began, LOOK).isZero()) {
      leader = leases.look(left(began, LOOK));
    }
  }

  /** Runs the command; its exit code, or empty when the lead was lost and shall be awaited anew. */
  private OptionalInt work(LeaseClient.Lease turn) {
    Map<String, String> environment =
        Map.of(
            "LEADER_EPOCH",
            Long.toString(turn.epoch()),
            "LEADER_ID",
            turn.leader(),
            "RING",
            leases.ring());
    work.say("This node is the leader (epoch " + turn.epoch() + "). Starting the command.");
    return work.run(environment, turn.forCommand(), () -> renew(turn.epoch()))
        .filter(ended -> ended.stopped().isEmpty() || once || work.toldToEnd())
        .map(ended -> OptionalInt.of(ended.exitCode()))
        .orElse(OptionalInt.empty());
  }

  private Renewal renew(long epoch) {
    LeaseClient.Lease next = leases.ask(LeaseTimes.REQUEST_TIMEOUT);
    return next.epoch() == epoch
        ? next.forCommand()
        : new Renewal.Refused(next.granted() ? "the epoch has changed." : next.reason());
  }

  private Duration left(long began, Duration most) {
    Duration waited = ticker.since(began);
    Duration left = timeout.map(limit -> limit.minus(waited)).orElse(most);
    return left.isNegative() ? Duration.ZERO : shorter(left, most);
  }

  private static Duration shorter(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }
}
