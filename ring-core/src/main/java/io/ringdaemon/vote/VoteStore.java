package io.ringdaemon.vote;

import io.ringdaemon.node.NodeLife;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Keeps a voter's last grant on disk. Stages complete on the loop. */
public interface VoteStore {
  /** The last grant, with epoch 0 before the first, and the list that the voter runs with. */
  record Saved(long epoch, NodeLife holder, VoterList voters) {}

  /** Empty if nothing was saved. Fails if it can't be read. */
  CompletionStage<Optional<Saved>> load();

  /** Completes when it would survive a crash of the host. */
  CompletionStage<Void> save(Saved saved);
}
