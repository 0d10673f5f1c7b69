package io.ringdaemon.feature.registrations;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.time.GoDuration;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import tools.jackson.databind.node.ObjectNode;

/**
 * The requests of {@code ring-daemon register}. One thread always has a renewal waiting at the
 * daemon, so that the daemon notices within a second if this process is killed.
 *
 * <p><b>Threading:</b> {@link #register} first; then any thread.
 */
final class Renewals {
  private static final Duration WAIT = Duration.ofSeconds(3);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration PAUSE = Duration.ofMillis(250);

  /** Keeps the loop from spinning while the daemon answers at once. */
  private static final Duration MIN_INTERVAL = Duration.ofMillis(100);

  private final Supplier<DaemonClient> connect;
  private final String ring;
  private final Duration ttl;
  private final PrintWriter err;
  private final String incarnation = UUID.randomUUID().toString();
  private final ObjectNode body; // guarded by this
  private volatile DaemonClient daemon;
  private volatile String id = "";
  private volatile String lost = "";
  private volatile boolean removed;
  private String problem = ""; // the last one that was reported; guarded by this

  /** {@code connect} reads the token. {@code fields} are sent with each request. */
  Renewals(
      Supplier<DaemonClient> connect,
      String ring,
      Duration ttl,
      ObjectNode fields,
      PrintWriter err) {
    this.connect = connect;
    this.daemon = connect.get();
    this.ring = ring;
    this.ttl = ttl;
    this.err = err;
    this.body = fields.put("incarnation", incarnation).put("ttl", GoDuration.print(ttl));
  }

  String ring() {
    return ring;
  }

  String id() {
    return id;
  }

  /** Why another process has the ID now; empty while this one has it. */
  String lost() {
    return lost;
  }

  /**
   * Registers as JOINING under the first of {@code ids} that is free, and begins to renew. Waits
   * twice the ttl for the daemon, and for an earlier process to give up the last ID.
   */
  void register(List<String> ids, String failing) throws InterruptedException {
    set(InstanceState.JOINING, failing);
    long deadline = System.nanoTime() + 2 * ttl.toNanos();
    Iterator<String> next = ids.iterator();
    id = next.next();
    while (true) {
      CommandFailure failure;
      try {
        Answer answer = put(Duration.ZERO);
        if (answer.ok()) {
          break;
        }
        if (answer.isProblem("id-taken") && next.hasNext()) {
          id = next.next();
          continue;
        }
        failure = refusal(answer);
      } catch (CommandFailure unreachable) {
        failure = unreachable;
      }
      if (!failure.temporary() || System.nanoTime() - deadline > 0) {
        throw failure;
      }
      report("Waiting: " + failure.getMessage());
      TimeUnit.NANOSECONDS.sleep(PAUSE.toNanos());
    }
    Thread thread = new Thread(this::renew, "renew");
    thread.setDaemon(true);
    thread.start();
  }

  private CommandFailure refusal(Answer answer) {
    if (answer.status() == 404 || answer.status() == 405) {
      return new CommandFailure(
          ExitCode.NO, "The daemon at " + daemon + " doesn't know registrations. Upgrade it.");
    }
    return new CommandFailure(
        answer.status() == 400 ? ExitCode.USAGE : ExitCode.NO,
        answer.problem(),
        answer.isProblem("id-taken")
            || (answer.status() >= 500 && !answer.isProblem("too-many-registrations")));
  }

  private void renew() {
    while (!removed && lost.isEmpty()) {
      long began = System.nanoTime();
      Duration interval = send(WAIT) ? MIN_INTERVAL : PAUSE;
      LockSupport.parkNanos(began + interval.toNanos() - System.nanoTime());
    }
  }

  /** Tells the daemon now. If that fails, the next renewal does. */
  void change(InstanceState state, String failing) {
    set(state, failing);
    Thread thread = new Thread(() -> send(Duration.ZERO), "change");
    thread.setDaemon(true);
    thread.start();
  }

  private synchronized void set(InstanceState state, String failing) {
    body.put("state", state.name()).put("failing", failing);
  }

  private boolean send(Duration wait) {
    String why;
    try {
      Answer answer = put(wait);
      if (answer.ok() || removed) {
        return true;
      }
      if (answer.isProblem("id-taken")) {
        lost = answer.problem();
        return false;
      }
      why = refusal(answer).getMessage();
      if (answer.status() == 401) {
        daemon = connect.get(); // the token may have been rotated
      }
    } catch (CommandFailure unreachable) {
      why = unreachable.getMessage();
    }
    report("Can't renew the registration, and will keep trying: " + why);
    return false;
  }

  private Answer put(Duration wait) {
    ObjectNode sent;
    synchronized (this) {
      sent = body.deepCopy();
    }
    Answer answer =
        daemon.changeWithin(
            "PUT", path() + "?wait=" + GoDuration.print(wait), sent, wait.plus(TIMEOUT));
    if (answer.ok()) {
      synchronized (this) {
        body.set("registeredAt", answer.body().path("registeredAt"));
        problem = "";
      }
    }
    return answer;
  }

  /** Says only the first problem of an outage. */
  private synchronized void report(String text) {
    if (problem.isEmpty()) {
      problem = text;
      err.println("ring-daemon: " + text);
      err.flush();
    }
  }

  /** Takes the instance out of the ring. If that fails, the daemon does so a minute later. */
  void remove() {
    boolean registered = !removed && lost.isEmpty();
    removed = true;
    try {
      if (registered) {
        daemon.changeWithin("DELETE", path() + "?incarnation=" + incarnation, TIMEOUT).orFail();
      }
    } catch (CommandFailure failure) {
      report(
          "Can't remove the instance, so it stays in the ring for a while: "
              + failure.getMessage());
    }
  }

  private String path() {
    return ClientCommand.ringPath(ring) + "/registrations/" + PercentEncoding.encode(id);
  }
}
