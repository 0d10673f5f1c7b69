package io.ringdaemon.pool.internal;

import io.ringdaemon.proto.PoolCause;
import java.util.Locale;
import java.util.stream.Stream;

/** Why a worker no longer has an item, or a candidate the lead. */
public enum Cause {
  LEFT(PoolCause.POOL_CAUSE_LEFT, "it was stopped, or no longer ready"),
  CRASHED(PoolCause.POOL_CAUSE_CRASHED, "its process died"),
  LEASE_ENDED(PoolCause.POOL_CAUSE_LEASE_ENDED, "its renewals didn't reach the leader in time"),
  DRAINED(PoolCause.POOL_CAUSE_DRAINED, "its host was drained"),
  RESIGNED(PoolCause.POOL_CAUSE_RESIGNED, "it was asked to resign"),
  BALANCED(PoolCause.POOL_CAUSE_BALANCED, "it had more than its share"),
  EVICTED(PoolCause.POOL_CAUSE_EVICTED, "an operator evicted it"),
  FAILED(PoolCause.POOL_CAUSE_FAILED, "the work failed"),
  FINISHED(PoolCause.POOL_CAUSE_FINISHED, "the work ended by itself, without an error"),
  DATA_CHANGED(PoolCause.POOL_CAUSE_DATA_CHANGED, "the item got other data"),
  REMOVED(PoolCause.POOL_CAUSE_REMOVED, "the item was taken off the list"),
  RESTARTED(PoolCause.POOL_CAUSE_RESTARTED, "an operator restarted the item"),
  OUTDATED(PoolCause.POOL_CAUSE_OUTDATED, "the other side of a partition had a higher epoch"),
  PAUSED(PoolCause.POOL_CAUSE_PAUSED, "an operator paused the pool"),
  UNKNOWN(PoolCause.POOL_CAUSE_UNKNOWN, "a daemon of another release decided it");

  private static final Cause[] BY_NUMBER =
      Stream.of(values()).sorted((a, b) -> a.number - b.number).toArray(Cause[]::new);

  private final int number;
  private final String explanation;

  Cause(PoolCause stored, String explanation) {
    this.number = stored.getNumber();
    this.explanation = explanation;
  }

  public static Cause of(int number) {
    return number >= 0 && number < BY_NUMBER.length ? BY_NUMBER[number] : UNKNOWN;
  }

  /** As it is stored. */
  public int number() {
    return number;
  }

  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  /** A clause in which "it" is the worker. */
  public String explanation() {
    return explanation;
  }

  public boolean isFault() {
    return this == CRASHED || this == LEASE_ENDED || this == EVICTED || this == FAILED;
  }

  /** Whether the work has ended by itself. It may do that again and again, on any worker. */
  public boolean isOfWork() {
    return this == FAILED || this == FINISHED;
  }

  /** Whether it lies with the worker or its host, and so takes all of the worker's items. */
  boolean isOfWorker() {
    return this == LEFT
        || this == CRASHED
        || this == LEASE_ENDED
        || this == DRAINED
        || this == EVICTED;
  }
}
