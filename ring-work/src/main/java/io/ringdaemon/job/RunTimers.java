package io.ringdaemon.job;

import io.ringdaemon.lease.Lease;
import io.ringdaemon.lease.LeaseTimers;
import io.ringdaemon.lease.internal.InheritedLeases;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.proto.Job;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;

/**
 * The {@link LeaseTimers} of runs. Each change of a job counts as a renewal of its run, because in
 * etcd and Consul a renewal is nothing but a new version.
 *
 * <p>Pure; times are elapsed milliseconds. <b>Bounds:</b> three entries for each job.
 */
final class RunTimers {
  private record Version(long term, long index) {
    Version(Job job) {
      this(job.getTerm(), job.getIndex());
    }
  }

  private record Run(String job, long epoch) {
    Run(Job job) {
      this(job.getName(), job.getRuns(0).getEpoch());
    }
  }

  private final LongUnaryOperator silenceClock;
  private final InheritedLeases<Run> inherited = new InheritedLeases<>();
  private final LeaseTimers<String, Version> timers = new LeaseTimers<>(JobRoom.MAX_JOBS);

  /** Until then a former leader may have confirmed renewals. */
  private long aloneFrom = Long.MIN_VALUE / 2;

  /** {@code silenceClock}: see {@link RingMember#silenceClock}. Marks use elapsed time. */
  RunTimers(LongUnaryOperator silenceClock) {
    this.silenceClock = silenceClock;
  }

  /** The leases of these running jobs are at least this old. That marks none of them sooner. */
  void onTakeover(List<Job> running, Duration age, long now) {
    inherited.onTakeover(
        running.stream().filter(JobRules::hasLease).map(Run::new).toList(), age, now);
  }

  /** This node has become the leader. */
  void countAnew() {
    timers.countAnew();
  }

  /** No silence counts before then, because a store can end a lock before its holder knows. */
  void awaitFormerLeader(long until) {
    aloneFrom = until;
  }

  void renewed(Job job, long now) {
    timers.renewed(job.getName(), new Version(job), silenceClock.applyAsLong(now));
    inherited.onRenewed(new Run(job));
  }

  /** Must be called regularly on every node, with each job. */
  void see(Job job, long now) {
    var _ = sinceMark(job, now);
  }

  /** The time since the run was renewed, or since this node first saw this version of its job. */
  long silence(Job job, long now) {
    long silence =
        timers.sinceRenewal(job.getName(), new Version(job), silenceClock.applyAsLong(now));
    return Math.min(silence, Math.max(0, now - aloneFrom));
  }

  boolean needsMark(Job job, long now) {
    return JobRules.hasLease(job)
        && !job.getRuns(0).getSilent()
        && Lease.needsMark(silence(job, now));
  }

  /** Whether a running job is lost. For {@code hostGone} see {@link RunKind.Silence}. */
  boolean isLost(Job job, boolean hostGone, long now) {
    long age = Math.max(silence(job, now), inherited.age(new Run(job), now));
    return RunKind.of(job).isLost(new RunKind.Silence(age, sinceMark(job, now), hostGone));
  }

  /** For how long this node has seen the run's mark; empty if it has none. */
  OptionalLong sinceMark(Job job, long now) {
    if (!JobRules.hasLease(job) || !job.getRuns(0).getSilent()) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(timers.sinceMark(job.getName(), new Version(job), now));
  }
}
