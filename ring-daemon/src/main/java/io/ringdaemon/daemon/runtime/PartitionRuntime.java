package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.config.PartitionRingConfig;
import io.ringdaemon.lifecycle.LifecyclerConfig;
import io.ringdaemon.member.PartitionMember;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.node.Courier;
import io.ringdaemon.web.PartitionRingStatus;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * All that a daemon runs for one partition ring.
 *
 * <p><b>Threading:</b> confined to the loop, unless a method says otherwise.
 */
public final class PartitionRuntime {
  private final NodeContext node;
  private final RingStore store;
  private final PartitionMember member;

  /** {@code instances}: this node's part in the ring of the instances that own partitions. */
  public PartitionRuntime(
      NodeContext node, RingStore store, PartitionRingConfig options, RingMember instances) {
    this.node = node;
    this.store = store;
    String id = instances.config().selfId();
    Optional<PartitionMember.Ownership> ownership =
        options.register()
            ? Optional.of(
                new PartitionMember.Ownership(
                    id,
                    options.partitionsOf(id),
                    options.minPartitionOwnersCount(),
                    options.minPartitionOwnersDuration(),
                    options.deleteInactivePartitionAfter(),
                    instances
                        .config()
                        .lifecycle()
                        .filter(LifecyclerConfig::unregisterOnShutdown)
                        .isPresent()))
            : Optional.empty();
    // Elsewhere the store itself puts changes in a row.
    @Nullable Courier courier =
        store.kvstore().store() == Store.MEMBERLIST
            ? node.gossip().map(it -> it.store().courier()).orElse(null)
            : null;
    this.member =
        new PartitionMember(
            store.world(),
            store.ring(),
            store.store(),
            store.key(),
            options.keyHash(),
            ownership,
            instances,
            courier,
            node.metrics(),
            event -> RingRuntime.log(node, store.ring(), event));
  }

  /** This node's part in the partition ring. Any thread. */
  public PartitionMember member() {
    return member;
  }

  /** Any thread. */
  public PartitionRingStatus status() {
    long index = member.index(); // before the view, as in RingRuntime
    return new PartitionRingStatus(
        member.ring(),
        member.instances().ring(),
        node.world().now(),
        index,
        store.kvstore().store().word(),
        RingRuntime.events(member.events()),
        store.alert().stream().toList(),
        member.keyHashDiffers());
  }
}
