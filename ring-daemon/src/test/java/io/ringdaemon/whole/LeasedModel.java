package io.ringdaemon.whole;

import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.time.Loop;
import java.time.Duration;

/**
 * A command that runs only while it has a lease. It ignores SIGTERM, so it ends as late as the
 * watchdog allows.
 */
abstract class LeasedModel extends Program {
  private final String work;
  private boolean isRunning;
  private boolean isStopping;
  private Loop.Timer deadline = () -> {};

  LeasedModel(Workload workload, SimHost host, String work) {
    super(workload.cluster, host, workload.ledger);
    this.work = work;
  }

  /** The command has ended. {@code hasLapsed}: because its lease did. */
  abstract void onEnded(boolean hasLapsed);

  final boolean isRunning() {
    return isRunning;
  }

  /** Whether the command runs, and hasn't been told to end. */
  final boolean needsRenewal() {
    return isRunning && !isStopping;
  }

  /**
   * Starts the command or lets it go on, unless the lease is too short by now. {@code askedAt}:
   * when its request was sent.
   */
  final void onLease(long askedAt, Duration lease, long epoch) {
    Duration left = lease.minus(LeaseTimes.TERM_BEFORE_END).minusNanos(loop.nanoTime() - askedAt);
    if (!left.isNegative() && !isStopping) {
      if (!isRunning) {
        isRunning = true;
        ledger.onStart(work, epoch, this);
      }
      deadline.cancel();
      deadline = loop.after(left, () -> terminate(true));
    }
  }

  final void terminate(boolean hasLapsed) {
    if (needsRenewal()) {
      isStopping = true;
      deadline.cancel();
      loop.after(
          LeaseTimes.KILL_AFTER_TERM,
          () -> {
            isRunning = false;
            isStopping = false;
            ledger.onEnd(work, this);
            onEnded(hasLapsed);
          });
    }
  }
}
