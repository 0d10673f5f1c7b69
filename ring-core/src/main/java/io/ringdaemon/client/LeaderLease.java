package io.ringdaemon.client;

import io.ringdaemon.client.internal.Json;
import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Lets one process at a time do the work of a ring's leader, as {@code ring-daemon lead} does for
 * commands. It holds the lease while the daemon's node leads. So nobody works while that host has
 * no such process; to elect one of the processes, use {@link Candidate}.
 *
 * <pre>{@code
 * try (LeaderLease lease = ring.lead()) {
 *   while (true) {
 *     if (lease.await(Duration.ofMinutes(1))) {
 *       cleanUpOneFile(lease.epoch());   // must take less than the lease is valid
 *     }
 *   }
 * }
 * }</pre>
 *
 * <p><b>Guarantees:</b> leases of two processes never overlap while the daemons are connected.
 * <b>Not guaranteed</b> during a network partition: each side can have a leader. Then only the
 * epoch distinguishes them, so pass it to the store that the work changes.
 *
 * <p><b>Threading:</b> any thread. The lease is renewed by a thread of its own.
 */
public final class LeaderLease implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.client");
  private static final Duration TIMEOUT = Duration.ofMillis(600);
  private static final Duration RENEWAL = Duration.ofMillis(400);
  private static final Duration LOOK = Duration.ofSeconds(10);

  /** The work must end this long before the daemon gives the lease to another process. */
  private static final Duration MARGIN = Duration.ofSeconds(1);

  private record Held(long epoch, long validUntil) {
    private static final Held NOTHING = new Held(0, 0);

    private boolean valid() {
      return epoch > 0 && validUntil - System.nanoTime() > 0;
    }
  }

  private final RingClient client;
  private final String path =
      "/leader/lease?holder=" + ProcessHandle.current().pid() + "-" + UUID.randomUUID();
  private final Thread thread;
  private volatile Held held = Held.NOTHING;
  private volatile boolean closed;
  private volatile String problem =
      "no daemon has answered yet"; // empty while the lease is granted

  LeaderLease(RingClient client) {
    this.client = client;
    this.thread = RingClient.thread(this::renew, "ring-client-lease-" + client.ring().name());
    explain(client.state());
    thread.start();
  }

  /** Whether this process may do the leader's work now. */
  public boolean isHeld() {
    return held.valid();
  }

  /** Waits until this process may do the leader's work; returns whether it may. */
  public synchronized boolean await(Duration limit) throws InterruptedException {
    long until = System.nanoTime() + limit.toNanos();
    long left = limit.toMillis();
    while (!isHeld() && left > 0 && !closed) {
      wait(left);
      left = (until - System.nanoTime()) / 1_000_000;
    }
    return isHeld();
  }

  /**
   * Why this process doesn't hold the lease; empty while it does. Each new reason is also logged.
   */
  public Optional<String> problem() {
    return isHeld()
        ? Optional.empty()
        : Optional.of(closed ? "it is closed" : problem.isEmpty() ? "it has expired" : problem);
  }

  /** The number of the leadership; 0 if the lease isn't held. */
  public long epoch() {
    Held now = held;
    return now.valid() ? now.epoch : 0;
  }

  /** Until when the work may go on, as {@link System#nanoTime}. Each renewal extends it. */
  public long validUntil() {
    return held.validUntil;
  }

  /**
   * Lets another process on the leading daemon's host do the work. Call it when the work has ended.
   */
  @Override
  public void close() {
    closed = true;
    held = Held.NOTHING;
    thread.interrupt();
    try {
      thread.join(2 * TIMEOUT.toMillis()); // or it might request the lease again
      client.request("DELETE", path, TIMEOUT);
    } catch (IOException unheard) {
      // the lease expires
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void renew() {
    long toldAt = System.nanoTime() - LOOK.toNanos();
    try {
      while (!closed && !client.closed()) {
        RingState state = client.state();
        boolean leads =
            state.leader().filter(leader -> leader.id().equals(state.selfId())).isPresent();
        if (leads || held.valid()) {
          TimeUnit.MILLISECONDS.sleep(request().toMillis());
        } else {
          explain(state);
          if (System.nanoTime() - toldAt >= LOOK.toNanos()) {
            toldAt = System.nanoTime();
            tellOfWait(state);
          }
          client.awaitChange(state, LOOK.minusNanos(System.nanoTime() - toldAt));
        }
      }
    } catch (InterruptedException e) {
      held = Held.NOTHING; // closed
    }
  }

  /** The refused request lets the daemons report it if the leader's host has no such process. */
  private void tellOfWait(RingState state) {
    try {
      if (state.leader().isPresent() && !state.ring().options().isOfApplications()) {
        client.request("POST", path, TIMEOUT);
      }
    } catch (IOException unheard) {
      // only that report depends on it
    }
  }

  private void explain(RingState state) {
    if (state.ring().options().isOfApplications()) {
      report(
          Level.ERROR,
          "this is a ring of applications, which no daemon leads. Use Registration.lead instead");
    } else if (client.views().latest().hasArrived()) {
      report(
          Level.INFO,
          state
              .leader()
              .map(leader ->
                  "the daemon "
                      + leader.id()
                      + " leads, and only a process on its host gets the lease. To elect any live process, use Candidate")
              .orElse("no daemon leads the ring. See \"ring-daemon status\""));
    }
  }

  private void report(Level level, String why) {
    if (!why.equals(problem) && !closed) {
      problem = why;
      LOG.log(level, "lead() in ring {0} isn''t granted: {1}", client.ring().name(), why);
    }
  }

  /** Requests or renews the lease; returns when to do it again. */
  private Duration request() {
    long asked = System.nanoTime(); // the lease begins now, even if the response is late
    try {
      Json.Fields answer = Json.object(client.request("POST", path, TIMEOUT));
      if (!answer.flag("granted")) {
        held = Held.NOTHING;
        report(Level.INFO, answer.optional("reason"));
        long wait = answer.number("waitMillis");
        return wait > 0 && wait < RENEWAL.toMillis() ? Duration.ofMillis(wait) : RENEWAL;
      }
      Duration lease = Duration.ofMillis(answer.number("leaseMillis")).minus(MARGIN);
      hold(new Held(answer.number("epoch"), asked + lease.toNanos()));
      problem = "";
    } catch (IOException unheard) { // the lease stays valid until it expires
      report(Level.WARNING, Failures.message(unheard));
    }
    return RENEWAL;
  }

  private synchronized void hold(Held granted) {
    if (!closed) {
      held = granted;
      notifyAll();
    }
  }
}
