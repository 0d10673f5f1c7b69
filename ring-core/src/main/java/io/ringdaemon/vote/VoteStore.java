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
   * The last grant, with epoch 0 before the first, and the list that the voter runs with.
   *
   * @param grant how long it may have promised to refuse other candidates
   */
  record Saved(long epoch, NodeLife holder, VoterList voters, Duration grant) {
    public Saved(long epoch, NodeLife holder, VoterList voters) {
      this(epoch, holder, voters, STANDARD_GRANT);
    }
  }

  /** Empty if nothing was saved. Fails if it can't be read. */
  CompletionStage<Optional<Saved>> load();

  /** Completes when it would survive a crash of the host. */
  CompletionStage<Void> save(Saved saved);
}
