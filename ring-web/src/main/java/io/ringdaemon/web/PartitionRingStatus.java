package io.ringdaemon.web;

import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionRing;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A partition ring as this node sees it at one moment.
 *
 * @param now the time of this status
 * @param instances the ring of the instances that own partitions; empty and without a name if it is
 *     unknown
 * @param index increases with each change
 * @param store type of the store that holds it
 * @param events newest first, at most 50
 * @param problems with the store
 * @param keyHashDiffers says which owners have another hash of keys than this node
 */
public record PartitionRingStatus(
    PartitionRing ring,
    Ring instances,
    Pairing pairing,
    Instant now,
    long index,
    String store,
    List<RingStatus.Event> events,
    List<Finding> problems,
    Optional<String> keyHashDiffers) {
  public String name() {
    return ring.name();
  }

  /** The owners of a partition that are in the ring of instances. */
  public List<Instance> owners(int partition) {
    return ring.owners(partition).stream()
        .flatMap(owner -> instances.instance(owner.instance()).stream())
        .toList();
  }

  /** The owners of a partition that are healthy. */
  public List<Instance> healthyOwners(int partition) {
    return owners(partition).stream().filter(instance -> instance.health().healthy()).toList();
  }

  /** Active partitions without a healthy owner: data written to them isn't read. */
  public List<Integer> unowned() {
    return ring.partitions().stream()
        .filter(partition -> partition.state() == PartitionState.ACTIVE)
        .map(PartitionDesc::number)
        .filter(number -> healthyOwners(number).isEmpty())
        .toList();
  }
}
