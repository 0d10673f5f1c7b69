package io.ringdaemon.pool;

import io.ringdaemon.internal.MeshState;
import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Finds the daemons of a ring that lack a feature, and couldn't keep its data if they led. Any
 * thread.
 *
 * @param fenced whether the tables are in etcd or Consul. Then a daemon has no feature unless it
 *     knows such tables, and gossips
 */
record OlderDaemons(Supplier<Ring> ring, boolean fenced) {
  private static final int MAX_NAMES = 10;

  /** The IDs of their instances. */
  List<String> before(ProtocolLevel protocol) {
    return ring.get().instances().stream()
        .filter(one -> one.desc().protocol() > 0 && !has(one.desc(), protocol))
        .map(Instance::id)
        .toList();
  }

  private boolean has(InstanceDesc daemon, ProtocolLevel protocol) {
    return protocol.isSupportedBy(daemon.protocol())
        && (!fenced
            || (ProtocolLevel.FENCED_TABLES.isSupportedBy(daemon.protocol())
                && MeshState.gossips(daemon.versions())));
  }

  /** Empty if there is none. */
  Optional<PoolResult> refusal(ProtocolLevel protocol, String feature) {
    List<String> older = before(protocol);
    return older.isEmpty()
        ? Optional.empty()
        : Optional.of(
            Decisions.of(
                PoolResult.Decision.REFUSED,
                (fenced
                        ? "These daemons can't keep %s in etcd or Consul: %s. Upgrade them and set memberlist.join_through_store, or forget those that are gone."
                        : "These daemons run an older release without %s: %s. Upgrade all daemons first, or forget those that are gone.")
                    .formatted(
                        feature, String.join(", ", older.stream().limit(MAX_NAMES).toList()))));
  }

  Optional<PoolResult> refusalOfLargePool() {
    return refusal(
        ProtocolLevel.ELECTIONS_AND_LARGE_POOLS,
        "data for items, or lists of more than about 1,000 names");
  }

  Optional<PoolResult> refusalOfSettings() {
    return refusal(ProtocolLevel.JOB_ENTRIES_AND_POOL_SETTINGS, "settings and pauses of pools");
  }
}
