package io.ringdaemon.job;

import io.ringdaemon.lease.Lease;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * How long a run lasts: when its host must stop it, and when the leader may count it as lost and
 * begin another. A service never runs on two hosts because, for each kind, {@link #isLost} becomes
 * true only after the time that {@link #left} last granted, and the stop time, have passed.
 *
 * <p>Pure; times are elapsed milliseconds.
 */
sealed interface RunKind {
  /**
   * What the leader knows about a run.
   *
   * @param sinceRenewal since the last renewal that this node can't rule out
   * @param sinceMark since this node saw the run's mark (see {@link Lease}); empty without one
   * @param hostGone the run's host is down, and there are no voters that could wait for it
   */
  record Silence(long sinceRenewal, OptionalLong sinceMark, boolean hostGone) {}

  /** The kind of the job's latest run. */
  static RunKind of(Job job) {
    JobRun run = job.getRuns(0);
    if (JobRules.isCronJob(job)) {
      return new Cron(run.getStopTime());
    }
    return run.getLease() > 0
        ? new Leased(new Lease(run.getLease(), run.getKillDelay()))
        : new Unleased(run.getStopTime());
  }

  /**
   * On the run's host: how long its holder may go on without asking again; 0 if it must stop.
   *
   * @param sinceRequest since the daemon sent the last request that a leader confirmed
   */
  long left(long sinceRequest);

  /** On the run's host: the least time between two renewals at the leader. */
  default Duration renewalInterval(boolean inStore) {
    return LeaseTimes.renewalInterval(Duration.ZERO, inStore);
  }

  /** On the run's host: for how long the daemon remembers a holder that no longer asks. */
  long holderTimeout();

  /** On the run's host: whether the run has certainly ended when that timeout has passed. */
  default boolean endsWithHolderTimeout() {
    return false;
  }

  /** On the leader: whether the run is over, although nobody has reported its end. */
  boolean isLost(Silence silence);

  /** The time without a renewal after which {@link #isLost} is true at the latest. */
  long timeout();

  /**
   * A run of a cron job. It has no lease and is never told to stop, because a backup must survive a
   * restart of its daemon. So a lost run may still go on.
   */
  record Cron(long stopTime) implements RunKind {
    @Override
    public long left(long sinceRequest) {
      return LeaseTimes.LOCAL.toMillis();
    }

    @Override
    public long holderTimeout() {
      return LeaseTimes.CRON.toMillis();
    }

    @Override
    public boolean isLost(Silence silence) {
      return silence.sinceRenewal > timeout();
    }

    @Override
    public long timeout() {
      return LeaseTimes.CRON.toMillis() + stopTime;
    }
  }

  /** A service with a lease from the leader. */
  record Leased(Lease lease) implements RunKind {
    @Override
    public long left(long sinceRequest) {
      return lease.left(sinceRequest);
    }

    @Override
    public Duration renewalInterval(boolean inStore) {
      return LeaseTimes.renewalInterval(Duration.ofMillis(lease.length()), inStore);
    }

    @Override
    public long holderTimeout() {
      return LeaseTimes.LOCAL.toMillis() + timeout();
    }

    @Override
    public boolean isLost(Silence silence) {
      return lease.isOver(silence.sinceRenewal, silence.sinceMark);
    }

    @Override
    public long timeout() {
      return lease.length() + lease.stopTime();
    }
  }

  /**
   * A service of a program that asks for no lease. Its daemon grants it {@link LeaseTimes#LOCAL} at
   * a time, until {@link LeaseTimes#HOLD} after the last confirmation.
   */
  record Unleased(long stopTime) implements RunKind {
    @Override
    public long left(long sinceRequest) {
      return sinceRequest < LeaseTimes.HOLD.toMillis() ? LeaseTimes.LOCAL.toMillis() : 0;
    }

    @Override
    public long holderTimeout() {
      return LeaseTimes.LOCAL.toMillis() + stopTime;
    }

    @Override
    public boolean endsWithHolderTimeout() {
      return true;
    }

    /** A daemon that is down grants nothing more, so only its last grant must run out. */
    @Override
    public boolean isLost(Silence silence) {
      return silence.sinceRenewal
          > (silence.hostGone ? LeaseTimes.SILENT.toMillis() + stopTime : timeout());
    }

    @Override
    public long timeout() {
      return LeaseTimes.WITHOUT_LEASE.toMillis() + stopTime;
    }
  }
}
