package io.ringdaemon.pool;

import io.ringdaemon.internal.MeshState;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Finds the daemons that can't keep tables in etcd or Consul, because they don't gossip. Any
 * thread.
 *
 * @param fenced whether the tables are there
 */
record WithoutGossip(Supplier<Ring> ring, boolean fenced) {
  private static final int MAX_NAMES = 10;

  /** The IDs of their instances. */
  List<String> ids() {
    return ring.get().instances().stream()
        .filter(
            one -> fenced && one.desc().ofRingDaemon() && !MeshState.gossips(one.desc().versions()))
        .map(Instance::id)
        .toList();
  }

  /** Empty if there is none. */
  Optional<PoolResult> refusal(PoolKind kind) {
    return Optional.of(String.join(", ", ids().stream().limit(MAX_NAMES).toList()))
        .filter(names -> !names.isEmpty())
        .map(names ->
            Decisions.of(
                PoolResult.Decision.REFUSED,
                "These daemons can't keep %s in etcd or Consul: %s. Set memberlist.join_through_store, or forget those that are gone."
                    .formatted(kind.plural(), names)));
  }
}
