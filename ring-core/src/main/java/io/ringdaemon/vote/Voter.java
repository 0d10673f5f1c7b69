package io.ringdaemon.vote;

import io.ringdaemon.node.NodeLife;

/**
 * Grants one epoch at a time, to one process. It grants a higher epoch only when the last grant has
 * expired or was released, and never a lower one. A request that arrives late or twice names an old
 * epoch, so it can't free or take a vote that counts.
 *
 * <p>Pure: elapsed time is passed in. The caller must have {@link #state} on disk before it reports
 * a grant.
 */
final class Voter {
  private final long grant;
  private final long startedUntil; // grants from before this process may count until then
  private VoteStore.Saved state;
  private long previous; // the epoch granted before; 0 if that was before this process started
  private boolean released;
  private long keptUntil;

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

  /** The last grant stays, and lasts as long as it would have. */
  void use(StampedList list) {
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

  /** Returns whether the epoch is granted or renewed. */
  boolean ask(long epoch, NodeLife candidate, long now) {
    if (epoch > state.epoch() && isFree(now)) {
      previous = state.epoch();
      state = state.withVote(epoch, candidate);
      released = false;
    } else if (released || !isGrant(epoch, candidate)) {
      return false;
    }
    keptUntil = now + Math.max(grant, startWait(now));
    return true;
  }

  void release(long epoch, NodeLife candidate) {
    released |= isGrant(epoch, candidate);
  }

  private boolean isGrant(long epoch, NodeLife candidate) {
    return epoch == state.epoch() && candidate.equals(state.holder());
  }
}
