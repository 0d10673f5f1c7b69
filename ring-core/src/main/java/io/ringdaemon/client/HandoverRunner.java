package io.ringdaemon.client;

import io.ringdaemon.client.ClientViews.Latest;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.token.TokenRanges;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Calls a {@link HandoverListener} until it has finished the latest view. Gains are counted from
 * the last view that it finished, so a call that is slow or fails misses nothing.
 *
 * <p><b>Threading:</b> it has a thread of its own, which ends with the client; the methods may be
 * called on any. <b>Bounds:</b> the view of the running call, and the ranges of the one before.
 */
final class HandoverRunner {
  private static final System.Logger LOG = System.getLogger(RingClient.class.getName());
  private static final long FIRST_PAUSE_MILLIS = 100;
  private static final long MAX_PAUSE_MILLIS = 2_000;

  /**
   * What is remembered of the last view that the listener finished.
   *
   * @param keyHash names the hash of keys to which {@code held} refers
   */
  private record Finished(
      long placement, Optional<Instance> own, TokenRanges held, String keyHash) {}

  private final ClientViews views;
  private final OwnKeys own;
  private final Predicate<Latest> counts;
  private final HandoverListener listener;
  private final Thread thread;
  private volatile Finished finished = new Finished(0, Optional.empty(), TokenRanges.NONE, "");
  private volatile String failure = ""; // of the last call; empty if it succeeded

  /**
   * @param counts whether the listener is called for a view
   * @param delay before the first call
   */
  HandoverRunner(
      ClientViews views,
      OwnKeys own,
      Predicate<Latest> counts,
      Duration delay,
      HandoverListener listener) {
    this.views = views;
    this.own = own;
    this.counts = counts;
    this.listener = listener;
    this.thread = RingClient.thread(() -> run(delay), "ring-client-handover-" + views.name());
  }

  void start() {
    thread.start();
  }

  private void run(Duration delay) {
    Duration pause = delay;
    long nextPauseMillis = FIRST_PAUSE_MILLIS;
    while (!views.isClosed()) {
      try {
        if (!pause.isZero()) {
          views.pause(pause);
        }
        views.await(() -> isDue(views.latest()), Signal.FOREVER);
      } catch (InterruptedException e) {
        continue; // the client is closed, or the listener has left its thread interrupted
      }
      Latest view = views.latest();
      boolean failed = !views.isClosed() && isDue(view) && !call(view);
      pause = Duration.ofMillis(failed ? nextPauseMillis : 0);
      nextPauseMillis =
          failed ? Math.min(MAX_PAUSE_MILLIS, 2 * nextPauseMillis) : FIRST_PAUSE_MILLIS;
    }
  }

  private boolean isDue(Latest view) {
    return view.placement() != finished.placement() && counts.test(view);
  }

  /** Returns whether the listener has finished the view. */
  private boolean call(Latest view) {
    try {
      String keyHash = view.ring().options().keyHash().toString();
      TokenRanges held = own.held(view);
      TokenRanges gained = keyHash.equals(finished.keyHash()) ? held.minus(finished.held()) : held;
      listener.handOver(new Handover(views, own, view, gained));
      failure = "";
      finished = new Finished(view.placement(), own.instanceIn(view), held, keyHash);
      views.wakeAll();
      return true;
    } catch (Throwable e) { // also an Error, which would otherwise end all hand-overs
      String reason = "the hand-over listener failed: " + e;
      if (!reason.equals(failure) && !views.isClosed()) {
        LOG.log(Level.WARNING, "the hand-over in ring " + views.name() + " failed; retrying", e);
      }
      failure = reason;
      return false;
    }
  }

  /** Whether the listener has nothing left to do. */
  boolean isIdle() {
    return !isDue(views.latest());
  }

  /**
   * What renewals tell the daemon, which waits for "done" when its host is drained. A listener
   * keeps the keys that have no holder, so it is only done if another instance serves.
   */
  String progress() {
    Finished last = finished;
    Latest view = views.latest();
    if (view.placement() == last.placement()
        && last.own().filter(one -> !one.health().healthy()).isPresent()
        && view.ring().instances().stream().anyMatch(one -> one.serves(Operation.LIVE))) {
      return "done";
    }
    return failure.isEmpty() ? "pending" : "failing";
  }

  /** The own instance in the last view that the listener finished. */
  Optional<Instance> finishedAs() {
    return finished.own();
  }

  Optional<String> problem() {
    return Optional.of(failure).filter(reason -> !reason.isEmpty());
  }

  boolean isCurrentThread() {
    return Thread.currentThread().equals(thread);
  }

  /** Ends a call that blocks. The client must be closed first. */
  void interrupt() {
    if (!isCurrentThread()) {
      thread.interrupt();
    }
  }
}
