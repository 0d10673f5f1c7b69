package io.ringdaemon.vote;

import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Keeps a voter's last grant on disk. Stages complete on the loop. */
public interface VoteStore {
  /** How long a voter without patience keeps a grant. */
  Duration STANDARD_GRANT = Duration.ofNanos(VoteTiming.STANDARD.grant());

  /**
   * The last grant, with epoch 0 before the first, and the newest list that the node knows.
   *
   * @param grant how long it may have promised to refuse other candidates
   * @param configured the list that was last seen in the configuration; see {@link VoterChanges}
   */
  record Saved(
      long epoch,
      NodeLife holder,
      VoterList voters,
      Duration grant,
      Stamp stamp,
      VoterList configured) {
    public Saved(long epoch, NodeLife holder, VoterList voters) {
      this(epoch, holder, voters, STANDARD_GRANT);
    }

    public Saved(long epoch, NodeLife holder, VoterList voters, Duration grant) {
      this(epoch, holder, voters, grant, Stamp.CONFIGURED, voters);
    }

    StampedList list() {
      return new StampedList(voters, stamp);
    }

    Saved withVote(long epoch, NodeLife holder) {
      return new Saved(epoch, holder, voters, grant, stamp, configured);
    }

    Saved withGrant(long nanos) {
      return new Saved(epoch, holder, voters, Duration.ofNanos(nanos), stamp, configured);
    }

    Saved withList(StampedList list) {
      return new Saved(epoch, holder, list.voters(), grant, list.stamp(), configured);
    }

    /** The patience that the grant was made with. */
    public int patience() {
      return Math.clamp(grant.dividedBy(STANDARD_GRANT), 1, VoteTiming.MAX_PATIENCE);
    }

    public Saved withConfigured(VoterList configured) {
      return new Saved(epoch, holder, voters, grant, stamp, configured);
    }
  }

  /** Empty if nothing was saved. Fails if it can't be read. */
  CompletionStage<Optional<Saved>> load();

  /** Completes when it would survive a crash of the host. */
  CompletionStage<Void> save(Saved saved);
}
