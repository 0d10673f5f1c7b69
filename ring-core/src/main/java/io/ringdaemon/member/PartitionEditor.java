package io.ringdaemon.member;

import io.ringdaemon.change.PartitionChange;
import io.ringdaemon.command.CommandForwarder;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.time.World;
import io.ringdaemon.token.SpreadMinimizingTokens;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Executes operators' changes of a partition ring, if they are allowed. Confined to the loop. */
final class PartitionEditor
    implements CommandForwarder.Executor<PartitionChange, PartitionRingDesc> {
  private final World world;
  private final KvStore store;
  private final Key<PartitionRingDesc> key;
  private final Supplier<Ring> instances;
  private final BooleanSupplier hearsOtherPrograms;

  /**
   * @param instances the ring of the instances that own partitions
   * @param hearsOtherPrograms whether instances of other programs that seem down are
   */
  PartitionEditor(
      World world,
      KvStore store,
      Key<PartitionRingDesc> key,
      Supplier<Ring> instances,
      BooleanSupplier hearsOtherPrograms) {
    this.world = world;
    this.store = store;
    this.key = key;
    this.instances = instances;
    this.hearsOtherPrograms = hearsOtherPrograms;
  }

  @Override
  public String version() {
    return store.get(key).version();
  }

  /** Any node can change any entry. */
  @Override
  public Optional<Instance> writer(PartitionChange change, long epoch) {
    return Optional.empty();
  }

  @Override
  public CompletionStage<Result<PartitionRingDesc>> execute(Request<PartitionChange> request) {
    PartitionRingDesc[] before = {PartitionRingDesc.EMPTY};
    return ConditionalChange.apply(
            store,
            key,
            request,
            ring -> {
              before[0] = ring;
              return changed(ring, request.command());
            })
        .thenApply(ring -> Result.done(ring.version(), difference(before[0], ring)))
        .exceptionallyCompose(failure -> ConditionalChange.result(failure, version()));
  }

  private PartitionRingDesc difference(PartitionRingDesc before, PartitionRingDesc after) {
    return before.changeTo(after, world.now()).orElse(PartitionRingDesc.EMPTY);
  }

  @Override
  public CompletionStage<PartitionRingDesc> mergeResult(
      Request<PartitionChange> request, Result<PartitionRingDesc> result) {
    PartitionRingDesc entries = result.effect().orElse(PartitionRingDesc.EMPTY);
    return store.cas(key, held -> held.merge(entries).value());
  }

  private PartitionRingDesc changed(PartitionRingDesc ring, PartitionChange change) {
    return switch (change) {
      case PartitionChange.Edit edit -> edited(ring, edit);
      case PartitionChange.Add add ->
          ring.partition(add.partition()).isPresent()
              ? ring
              : ring.with(newPartition(ring, add.partition(), world));
      case PartitionChange.Remove remove -> removed(ring, remove.partition());
      case PartitionChange.AddOwner add -> {
        partition(ring, add.partition());
        checkMayOwn(ring, add);
        yield ring.with(OwnerDesc.of(add.owner(), add.partition(), dateFor(ring, add.owner())));
      }
      case PartitionChange.RemoveOwner remove -> withoutOwner(ring, remove.owner());
    };
  }

  /** A new partition, dated after a deleted one with the same number. */
  static PartitionDesc newPartition(PartitionRingDesc ring, int number, World world) {
    PartitionDesc made =
        PartitionDesc.of(number, new SpreadMinimizingTokens(number, 0).all(), world.now());
    return made.withState(made.state(), ring.timestampFor(made.id(), world.now()));
  }

  private long dateFor(PartitionRingDesc ring, String owner) {
    return ring.timestampFor(OwnerDesc.of(owner, 0, 0).id(), world.now());
  }

  private static PartitionDesc partition(PartitionRingDesc ring, int number) {
    return ring.partition(number)
        .orElseThrow(
            () -> new ConditionalChange.RefusedException("there is no partition " + number));
  }

  private PartitionRingDesc edited(PartitionRingDesc ring, PartitionChange.Edit edit) {
    PartitionDesc partition = partition(ring, edit.partition());
    long date = ring.timestampFor(partition.id(), world.now());
    boolean unlocks = edit.locked().filter(on -> !on).isPresent();
    PartitionDesc changed = partition;
    PartitionState next = edit.state().orElse(partition.state());
    if (next != partition.state()) {
      if (partition.locked() && !unlocks) {
        throw new ConditionalChange.RefusedException(
            "partition %d is locked: unlock it to change its state".formatted(edit.partition()));
      }
      if (!partition.state().mayBecome(next)) {
        throw new ConditionalChange.RefusedException(
            "partition %d is %s and can't become %s"
                .formatted(edit.partition(), partition.state().word(), next.word()));
      }
      changed = changed.withState(next, date);
    }
    boolean locked = edit.locked().orElse(partition.locked());
    return ring.with(locked == partition.locked() ? changed : changed.withLock(locked, date));
  }

  private static PartitionRingDesc removed(PartitionRingDesc ring, int number) {
    PartitionDesc partition = partition(ring, number);
    if (partition.state() == PartitionState.ACTIVE) {
      throw new ConditionalChange.RefusedException(
          "partition %d is active: make it inactive first, and remove it when nobody reads it any more"
              .formatted(number));
    }
    List<String> owners =
        ring.owners().stream()
            .filter(owner -> owner.partition() == number)
            .map(OwnerDesc::owner)
            .toList();
    if (!owners.isEmpty()) {
      throw new ConditionalChange.RefusedException(
          "partition %d still has the owner %s: stop or remove its owners first"
              .formatted(number, owners.getFirst()));
    }
    return ring.without(partition.id());
  }

  /** The change would be undone within seconds. */
  private void checkMayOwn(PartitionRingDesc ring, PartitionChange.AddOwner add) {
    String id = OwnerDesc.of(add.owner(), add.partition(), 0).instance();
    Optional<Instance> instance = instances.get().instance(id);
    if (instance.isEmpty()) {
      throw new ConditionalChange.RefusedException(
          "there is no instance %s in the ring %s".formatted(id, instances.get().name()));
    }
    ring.owner(add.owner())
        .filter(owner -> owner.partition() != add.partition() && runs(instance.get()))
        .ifPresent(owner -> {
          throw new ConditionalChange.RefusedException(
              "instance %s is running and owns partition %d: configure its partitions there"
                  .formatted(id, owner.partition()));
        });
  }

  /** A suspected ring-daemon comes back by itself if it runs; another program doesn't. */
  private static boolean runs(Instance instance) {
    return instance.desc().ofRingDaemon()
        ? instance.health().well() || instance.health().restarting()
        : instance.health().healthy();
  }

  private PartitionRingDesc withoutOwner(PartitionRingDesc ring, String id) {
    OwnerDesc owner =
        ring.owner(id)
            .orElseThrow(() -> new ConditionalChange.RefusedException("there is no owner " + id));
    instances.get().instance(owner.instance()).ifPresent(it -> checkIsGone(it, owner.partition()));
    return ring.without(owner.id());
  }

  /** Other programs register as owners only when they start (docs/dev/reference/rings.md). */
  private void checkIsGone(Instance instance, int partition) {
    boolean returns = instance.desc().ofRingDaemon();
    if (runs(instance)) {
      throw new ConditionalChange.RefusedException(
          (returns
                  ? "instance %s is running and would claim partition %d again: stop it first"
                  : "instance %s may be running, and would own partition %d again only after a"
                      + " restart: stop it first")
              .formatted(instance.id(), partition));
    }
    if (!returns && !hearsOtherPrograms.getAsBoolean()) {
      throw new ConditionalChange.RefusedException(
          "instance %s may be running, because this node hears no instance of its ring. If it is gone for good, forget it first"
              .formatted(instance.id()));
    }
  }
}
