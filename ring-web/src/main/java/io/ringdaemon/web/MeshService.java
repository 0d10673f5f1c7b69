package io.ringdaemon.web;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The mesh of nodes, and the key-value store that they share by gossip. Any thread. */
public interface MeshService {
  /** Keys of the gossip store, by name; empty if no ring uses gossip. */
  List<KeyStatus> keys();

  /** Delays and recent messages; empty if no ring uses gossip. */
  Optional<GossipStatus> gossip();

  /**
   * Deletes a key of the gossip store and its value on all nodes. Completes with whether the key
   * existed.
   *
   * @param actor who requests this, for the log
   */
  CompletionStage<Boolean> deleteKey(String key, String actor);

  /**
   * Contacts further gossip addresses. Completes with the result for each address: empty if a node
   * answered, otherwise the reason of the failure.
   */
  CompletionStage<Map<String, String>> join(List<String> addresses);

  /** Leaves all rings and the mesh. Completes when done. */
  CompletionStage<Void> leave(String actor);
}
