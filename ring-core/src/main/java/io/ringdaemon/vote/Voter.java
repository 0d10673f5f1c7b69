package io.ringdaemon.vote;

import io.ringdaemon.node.NodeLife;
import java.time.Duration;

/**
 * Grants one epoch at a time, to one process. It grants a higher epoch only when the last grant has
 * expired or was released, and never a lower one. A request that arrives late or twice names an old
 * epoch, so it can't free or take a vote that counts.
 *
 * <p>It also knows the latest time from which a leader with its vote may let a lease count, and
 * tells the next leader how long ago that is (docs/dev/decisions.md, "A new leader inherits
 * leases").
 *
 * <p>Pure: elapsed time is passed in. The caller must have {@link #state} on disk before it reports
 * a grant.
 */
final class Voter {
  /** A leader that is only slow renews within this time after its grant has run out. */
  private static final long IDLE_AFTER_GRANT = Duration.ofSeconds(3).toNanos();

  private final long grant;
  private final long startedUntil; // grants from before this process may count until then
  private VoteStore.Saved state;
  private long previous; // the epoch granted before; 0 if that was before this process started
  private boolean released;
  private long keptUntil;
  private long ranSinceGrant;
  private long leaseStart; // no lease that rests on any of its grants counts from a later time
  private long earlierLeaseStart; // the same without the grants of the present epoch

  /**
   * Renewals aren't saved, so the last grant counts as just renewed. If none is known, the disk may
   * be new, and the grant may have been the longest possible. First voters have given none.
   */
  Voter(VoteStore.Saved saved, long grant, long now) {
    long longer = Math.max(saved.grant().toNanos(), grant);
    this.grant = grant;
    this.state = saved.withGrant(longer);
    boolean unknown = saved.epoch() == 0 && !saved.stamp().isFirst();
    this.startedUntil = now + (unknown ? VoteTiming.LONGEST.grant() : longer);
    this.keptUntil = startedUntil;
    this.leaseStart = startedUntil;
    this.earlierLeaseStart = leaseStart;
  }

  /** How long grants from before this process may still count; 0 afterwards. */
  long startWait(long now) {
    return Math.max(0, startedUntil - now);
  }

  /** A longer grant stays in {@link #state} until it has expired, in case of another restart. */
  void forgetEarlierGrant(long now) {
    if (startWait(now) == 0) {
      state = state.withGrant(grant);
    }
  }

  VoteStore.Saved state() {
    return state;
  }

  /**
   * The last grant stays, and lasts as long as it would have. Leases may rest on the voters of an
   * earlier list alone, so they count as just renewed.
   */
  void use(StampedList list, long now) {
    if (!list.equals(state.list())) {
      leaseStart = Math.max(leaseStart, now + grant);
    }
    state = state.withList(list);
  }

  void noteConfigured(VoterList configured) {
    state = state.withConfigured(configured);
  }

  long previous() {
    return previous;
  }

  /** Whether a higher epoch would be granted. */
  boolean isFree(long now) {
    return released || now - keptUntil >= 0;
  }

  /** The process has run for so long, without its stalls. */
  void onRan(long nanos) {
    ranSinceGrant += nanos;
  }

  /** Whether no leader has renewed its vote for long, although this voter was there to hear it. */
  boolean isIdle(long now) {
    return ranSinceGrant >= grant + IDLE_AFTER_GRANT && isFree(now);
  }

  /** Returns whether the epoch is granted or renewed. */
  boolean ask(long epoch, NodeLife candidate, long now) {
    if (epoch > state.epoch() && isFree(now)) {
      previous = state.epoch();
      state = state.withVote(epoch, candidate);
      released = false;
      earlierLeaseStart = leaseStart;
    } else if (released || !isGrant(epoch, candidate)) {
      return false;
    }
    keptUntil = now + Math.max(grant, startWait(now));
    ranSinceGrant = 0;
    leaseStart = Math.max(leaseStart, now + VoteTiming.VOTER_SLACK);
    return true;
  }

  /** The least age of all leases that rest on its grants of earlier epochs. */
  long earlierLeaseAge(long now) {
    return Math.max(0, now - earlierLeaseStart);
  }

  void release(long epoch, NodeLife candidate) {
    released |= isGrant(epoch, candidate);
  }

  private boolean isGrant(long epoch, NodeLife candidate) {
    return epoch == state.epoch() && candidate.equals(state.holder());
  }
}
