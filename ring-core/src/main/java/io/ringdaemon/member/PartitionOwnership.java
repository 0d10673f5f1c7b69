package io.ringdaemon.member;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node's instance registered as an owner of its partitions, and does the upkeep of the
 * partition ring:
 *
 * <ul>
 *   <li>A PENDING partition becomes ACTIVE when enough owners have been there long enough.
 *   <li>An INACTIVE partition without owners is deleted after a while.
 *   <li>Owners whose instance was forgotten are removed, by the leader of the instance ring.
 * </ul>
 *
 * <p>Each node decides from its own view. If several make the same change, the changes merge.
 * Confined to the loop.
 */
final class PartitionOwnership {
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  /** An owner may be known here before its instance is. */
  private static final long UNKNOWN_NANOS = Duration.ofSeconds(10).toNanos();

  /**
   * An instance of another program that was forgotten while it runs returns with its next
   * heartbeat, but doesn't register as an owner again.
   */
  private static final long RETURN_NANOS = Duration.ofMinutes(10).toNanos();

  /**
   * After a restart of all daemons, a saved partition has no owners until their hosts are back. If
   * it were deleted meanwhile, they would create it again as an active one.
   */
  private static final Duration OWNERS_RETURN = Duration.ofMinutes(10);

  private final World world;
  private final KvStore store;
  private final Key<PartitionRingDesc> key;
  private final PartitionMember.Ownership config;
  private final Supplier<Ring> instances;
  private final BooleanSupplier leads;
  private final BooleanSupplier delayedByHealth;
  private final Map<String, Long> unknownSince = new HashMap<>(); // by owner
  private final Set<String> ofOtherPrograms = new HashSet<>(); // owners, when last seen
  private @Nullable PeriodicTask upkeep;
  private long deletesFrom;

  /**
   * @param instances the ring of the instances that own partitions
   * @param leads whether this node leads it; true if it has no leader
   * @param delayedByHealth see {@code Lifecycler.delayedByHealth}. An application may need its
   *     partition to pass its check
   */
  PartitionOwnership(
      World world,
      KvStore store,
      Key<PartitionRingDesc> key,
      PartitionMember.Ownership config,
      Supplier<Ring> instances,
      BooleanSupplier leads,
      BooleanSupplier delayedByHealth) {
    this.world = world;
    this.store = store;
    this.key = key;
    this.config = config;
    this.instances = instances;
    this.leads = leads;
    this.delayedByHealth = delayedByHealth;
  }

  void start() {
    deletesFrom =
        world.nanoTime()
            + Math.min(OWNERS_RETURN.toNanos(), config.deleteInactiveAfter().toNanos());
    upkeep = PeriodicTask.startWithRandomDelay(world, INTERVAL, 0.2, this::maintain);
  }

  void stop() {
    if (upkeep != null) {
      upkeep.stop();
    }
  }

  /** Removes this node's ownership, if configured. The partitions keep their states. */
  CompletionStage<?> leave() {
    stop();
    return config.removeOnLeave()
        ? store.cas(key, this::withoutOwn)
        : CompletableFuture.completedFuture("");
  }

  private PartitionRingDesc withoutOwn(PartitionRingDesc ring) {
    PartitionRingDesc left = ring;
    for (int partition : config.partitions()) {
      left = left.owner(owner(partition)).isPresent() ? left.without(entry(partition)) : left;
    }
    return left;
  }

  /** Multiple partitions need multiple entries, because each has one partition. */
  private String owner(int partition) {
    return config.partitions().size() == 1
        ? config.instanceId()
        : OwnerDesc.nameOf(config.instanceId(), partition);
  }

  private String entry(int partition) {
    return OwnerDesc.of(owner(partition), partition, 0).id();
  }

  private void maintain() {
    Ring ring = instances.get();
    boolean registered =
        ring.instance(config.instanceId())
            .filter(own -> own.state() == InstanceState.ACTIVE || delayedByHealth.getAsBoolean())
            .isPresent();
    PartitionRingDesc known = store.get(key);
    updateUnknown(known, ring);
    if (registered && !maintained(known).equals(known)) {
      var _ = store.cas(key, this::maintained).exceptionally(failure -> known);
    }
  }

  /** Notes since when each owner's instance has been missing from the ring. */
  private void updateUnknown(PartitionRingDesc known, Ring ring) {
    Map<String, Long> before = Map.copyOf(unknownSince);
    Set<String> othersBefore = Set.copyOf(ofOtherPrograms);
    unknownSince.clear();
    ofOtherPrograms.clear();
    for (OwnerDesc owner : known.owners()) {
      Optional<Instance> instance = ring.instance(owner.instance());
      if (instance.isEmpty()) {
        unknownSince.put(owner.id(), before.getOrDefault(owner.id(), world.nanoTime()));
      }
      if (instance.map(it -> !it.desc().ofRingDaemon()).orElse(othersBefore.contains(owner.id()))) {
        ofOtherPrograms.add(owner.id());
      }
    }
  }

  private PartitionRingDesc maintained(PartitionRingDesc ring) {
    PartitionRingDesc changed = ring;
    for (int partition : config.partitions()) {
      changed = owned(changed, partition);
    }
    changed = withoutFormer(withoutForgotten(changed));
    for (PartitionDesc partition : changed.partitions()) {
      if (isExpired(changed, partition)) {
        changed = changed.without(partition.id());
      }
    }
    return changed;
  }

  /** Without entries for partitions that this instance owned by an earlier configuration. */
  private PartitionRingDesc withoutFormer(PartitionRingDesc ring) {
    PartitionRingDesc changed = ring;
    for (OwnerDesc own : ring.owners()) {
      if (!config.partitions().isEmpty()
          && own.instance().equals(config.instanceId())
          && !(config.partitions().contains(own.partition())
              && own.owner().equals(owner(own.partition())))) {
        changed = changed.without(own.id());
      }
    }
    return changed;
  }

  /** Creates the partition and the ownership if they are missing, and activates the partition. */
  private PartitionRingDesc owned(PartitionRingDesc ring, int number) {
    PartitionRingDesc changed = ring;
    if (changed.partition(number).isEmpty()) {
      changed = changed.with(PartitionEditor.newPartition(changed, number, world));
    }
    if (changed.owner(owner(number)).filter(own -> own.partition() == number).isEmpty()) {
      long date = changed.timestampFor(entry(number), world.now());
      changed = changed.with(OwnerDesc.of(owner(number), number, date));
    }
    PartitionDesc partition = changed.partition(number).orElseThrow();
    return partition.state() == PartitionState.PENDING
            && !partition.locked()
            && hasEnoughOwners(changed, number)
        ? changed.with(
            partition.withState(
                PartitionState.ACTIVE, changed.timestampFor(partition.id(), world.now())))
        : changed;
  }

  private boolean hasEnoughOwners(PartitionRingDesc ring, int partition) {
    long since = world.now().minus(config.minOwnersDuration()).getEpochSecond();
    return ring.owners().stream()
            .filter(owner -> owner.partition() == partition && owner.updated() < since)
            .count()
        >= config.minOwners();
  }

  private PartitionRingDesc withoutForgotten(PartitionRingDesc ring) {
    PartitionRingDesc changed = ring;
    if (leads.getAsBoolean()) {
      for (OwnerDesc owner : ring.owners()) {
        Long since = unknownSince.get(owner.id());
        long patience = ofOtherPrograms.contains(owner.id()) ? RETURN_NANOS : UNKNOWN_NANOS;
        if (since != null && world.nanoTime() - since > patience) {
          changed = changed.without(owner.id());
        }
      }
    }
    return changed;
  }

  private boolean isExpired(PartitionRingDesc ring, PartitionDesc partition) {
    List<Integer> own = config.partitions();
    return partition.state() == PartitionState.INACTIVE
        && !own.contains(partition.number())
        && !config.deleteInactiveAfter().isZero()
        && world.nanoTime() - deletesFrom >= 0
        && partition.stateSince() < world.now().minus(config.deleteInactiveAfter()).getEpochSecond()
        && ring.owners().stream().noneMatch(owner -> owner.partition() == partition.number());
  }
}
