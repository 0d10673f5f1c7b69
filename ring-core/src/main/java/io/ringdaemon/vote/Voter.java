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
  private VoteStore.Saved state;
  private long previous; // the epoch granted before; 0 if that was before this process started
  private boolean released;
  private long renewed;

  /**
   * Renewals aren't saved, and a disk may be new. So a grant counts as just renewed, even if none
   * is known.
   */
  Voter(VoteStore.Saved saved, long now) {
    this.state = saved;
    this.renewed = now;
  }

  VoteStore.Saved state() {
    return state;
  }

  long previous() {
    return previous;
  }

  /** Whether a higher epoch would be granted. */
  boolean isFree(long now) {
    return released || now - renewed >= VoteTiming.STANDARD.grant();
  }

  /** Returns whether the epoch is granted or renewed. */
  boolean ask(long epoch, NodeLife candidate, long now) {
    if (epoch > state.epoch() && isFree(now)) {
      previous = state.epoch();
      state = new VoteStore.Saved(epoch, candidate, state.voters());
      released = false;
    } else if (released || !isGrant(epoch, candidate)) {
      return false;
    }
    renewed = now;
    return true;
  }

  void release(long epoch, NodeLife candidate) {
    released |= isGrant(epoch, candidate);
  }

  private boolean isGrant(long epoch, NodeLife candidate) {
    return epoch == state.epoch() && candidate.equals(state.holder());
  }
}
