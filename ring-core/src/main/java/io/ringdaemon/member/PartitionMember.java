package io.ringdaemon.member;

import io.ringdaemon.change.PartitionChange;
import io.ringdaemon.change.PartitionChangeCodec;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.lifecycle.Lifecycler;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Courier;
import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionRing;
import io.ringdaemon.partition.PartitionRingCodec;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.ring.AnnouncedHashes;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.time.World;
import io.ringdaemon.token.HashFunction;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * One node's part in one partition ring: its view, its ownership of partitions, and changes by
 * operators. The instances that own partitions are those of another ring; its leader executes the
 * changes.
 *
 * <p><b>Threading:</b> confined to the loop, except for methods that say otherwise.
 */
public final class PartitionMember {
  /**
   * The partitions that this node's instance owns.
   *
   * @param instanceId in the ring of the instances
   * @param minOwners how many owners a new partition needs to become active
   * @param minOwnersDuration how long they must have been there
   * @param deleteInactiveAfter when an inactive partition without owners is deleted; zero: never
   * @param removeOnLeave whether the ownership ends when this node leaves
   */
  public record Ownership(
      String instanceId,
      List<Integer> partitions,
      int minOwners,
      Duration minOwnersDuration,
      Duration deleteInactiveAfter,
      boolean removeOnLeave) {}

  private final World world;
  private final RingMember instances;
  private final long keyHashComponent;
  private final boolean followsKeyHash;
  private final String key;
  private final Journal journal;
  private final List<Runnable> listeners = new ArrayList<>();
  private final AtomicLong index = new AtomicLong(1);
  private final LeaderCommands<PartitionChange, PartitionRingDesc> changes;
  private final Optional<PartitionOwnership> ownership;
  private final KvStore.Watch watch;
  private volatile PartitionRing ring;

  /** With the default hash of keys. */
  public PartitionMember(
      World world,
      String name,
      KvStore store,
      String key,
      Optional<Ownership> ownership,
      RingMember instances,
      @Nullable Courier courier,
      Metrics metrics,
      Consumer<Event> log) {
    this(world, name, store, key, HashFunction.FNV1A, ownership, instances, courier, metrics, log);
  }

  /**
   * @param key of the partition ring in the store
   * @param keyHash an owner's instance must announce it ({@link AnnouncedHashes}). An observer uses
   *     it only until the owners announce another
   * @param ownership empty to only observe
   * @param instances this node's part in the ring of the instances that own partitions
   * @param courier null if nodes can't send messages to each other; each node then executes the
   *     changes that it receives
   * @param log receives each event once
   */
  public PartitionMember(
      World world,
      String name,
      KvStore store,
      String key,
      HashFunction keyHash,
      Optional<Ownership> ownership,
      RingMember instances,
      @Nullable Courier courier,
      Metrics metrics,
      Consumer<Event> log) {
    this.world = world;
    this.instances = instances;
    this.keyHashComponent = AnnouncedHashes.partitionComponent(key);
    this.key = key;
    this.followsKeyHash = ownership.isEmpty();
    this.journal = new Journal(world.now(), log);
    journal.watch(world.now(), 0);
    this.ring = PartitionRing.of(name, PartitionRingDesc.EMPTY, world.now(), keyHash);
    Key<PartitionRingDesc> at = new Key<>(key, PartitionRingCodec.INSTANCE);
    this.changes =
        instances.commands(
            key,
            courier,
            new PartitionEditor(world, store, at, instances::ring, instances::hearsOtherPrograms),
            PartitionChangeCodec.INSTANCE,
            PartitionRingDesc::memory,
            metrics);
    this.ownership =
        ownership.map(config ->
            new PartitionOwnership(
                world,
                store,
                at,
                config,
                instances::ring,
                this::leadsInstances,
                this::delayedByHealth));
    this.watch = store.watch(at, this::onValue);
    if (followsKeyHash) {
      instances.listen(() -> onValue(ring.desc()));
    }
  }

  private boolean delayedByHealth() {
    return instances.lifecycler().filter(Lifecycler::delayedByHealth).isPresent();
  }

  private boolean leadsInstances() {
    Optional<Leadership> leadership = instances.leadership();
    return leadership.isEmpty() || leadership.get().selfLeads(world.nanoTime());
  }

  /** Lets the other owners decide the hash of keys, unless the configuration has written it. */
  public void adoptKeyHash(boolean written) {
    if (ownership.isPresent()) {
      // An instance that announces a hash is about to become an owner.
      instances.adoptKeyHash(
          "key_hash of " + key,
          keyHashComponent,
          written,
          it ->
              it.desc().versions().containsKey(keyHashComponent)
                  || ring.desc().owners().stream()
                      .anyMatch(owner -> owner.instance().equals(it.id())),
          hash -> show(ring.desc(), hash));
    }
  }

  /** Starts to claim this node's partitions, once its instance is ACTIVE. */
  public void start() {
    ownership.ifPresent(PartitionOwnership::start);
  }

  /** Ends this node's ownership. */
  public CompletionStage<?> leave() {
    return ownership
        .<CompletionStage<?>>map(PartitionOwnership::leave)
        .orElse(CompletableFuture.completedFuture(""));
  }

  /** Keeps this node's ownership if its instance stays in its ring during a restart. */
  public CompletionStage<?> restart() {
    return instances.lifecycler().filter(Lifecycler::staysOnRestart).isPresent()
        ? CompletableFuture.completedFuture("")
        : leave();
  }

  /** Stops all timers and watches. The last view remains. */
  public void stop() {
    ownership.ifPresent(PartitionOwnership::stop);
    watch.cancel();
    changes.stop();
  }

  /** The current view. Any thread. */
  public PartitionRing ring() {
    return ring;
  }

  /** The ring of the instances that own partitions. Any thread. */
  public RingMember instances() {
    return instances;
  }

  /** Increases with each change. Any thread. */
  public long index() {
    return index.get();
  }

  /** Newest first. Any thread. */
  public List<Event> events() {
    return journal.events();
  }

  /** Says so if an owner has another hash of keys than this node. Any thread. */
  public Optional<String> keyHashDiffers() {
    PartitionRing view = ring;
    return announcedHashes(view.desc()).difference(view.keyHash());
  }

  private AnnouncedHashes announcedHashes(PartitionRingDesc value) {
    Ring view = instances.ring();
    return new AnnouncedHashes(
        value.owners().stream()
            .map(OwnerDesc::instance)
            .distinct()
            .flatMap(id -> view.instance(id).stream())
            .toList(),
        keyHashComponent);
  }

  /** Calls {@code listener} on the loop each time {@link #index} has increased. */
  public void listen(Runnable listener) {
    listeners.add(listener);
  }

  /** See {@link LeaderCommands#submit}. */
  public CompletionStage<Result<PartitionRingDesc>> change(
      PartitionChange change, String id, List<String> baseVersions, String actor) {
    return changes
        .submit(change, id, baseVersions, actor)
        .thenApply(result -> {
          if (result.effect().isPresent()) {
            journal.add(
                Event.requested(world.now(), "change", "", "The partitions were changed", actor));
          }
          return result;
        });
  }

  public History history() {
    return journal.history();
  }

  private void onValue(PartitionRingDesc value) {
    show(
        value, followsKeyHash ? announcedHashes(value).mostCommon(ring.keyHash()) : ring.keyHash());
    instances.adoptSoon();
  }

  private void show(PartitionRingDesc value, HashFunction keyHash) {
    PartitionRing before = ring;
    if (!value.version().equals(before.version()) || keyHash != before.keyHash()) {
      ring = PartitionRing.of(before.name(), value, world.now(), keyHash);
      compare(before, ring);
      index.incrementAndGet();
      List.copyOf(listeners).forEach(Runnable::run);
    }
  }

  private void compare(PartitionRing before, PartitionRing after) {
    Map<Integer, Double> sharesBefore = before.shares();
    Map<Integer, Double> sharesAfter = after.shares();
    IntToDoubleFunction moved =
        it -> Math.abs(sharesAfter.getOrDefault(it, 0.0) - sharesBefore.getOrDefault(it, 0.0));
    for (PartitionDesc partition : after.partitions()) {
      int number = partition.number();
      Optional<PartitionDesc> old = before.partition(number);
      if (old.isEmpty() && journal.isOld(partition.stateSince())) {
        journal.found(world.now());
        continue;
      }
      if (old.filter(was -> was.state() == partition.state()).isEmpty()) {
        note("partition", number, "is " + partition.state().word(), moved.applyAsDouble(number));
      }
      if (old.map(PartitionDesc::locked).orElse(false) != partition.locked()) {
        note("lock", number, partition.locked() ? "was locked" : "was unlocked", 0);
      }
    }
    for (PartitionDesc old : before.partitions()) {
      if (after.partition(old.number()).isEmpty()) {
        note("partition", old.number(), "was removed", moved.applyAsDouble(old.number()));
      }
    }
    for (OwnerDesc owner : after.desc().owners()) {
      Optional<OwnerDesc> old = before.desc().owner(owner.owner());
      if (old.isEmpty() && journal.isOld(owner.updated())) {
        journal.found(world.now());
      } else if (old.filter(owner::samePartition).isEmpty()) {
        note("owner", owner.partition(), "is owned by " + owner.instance(), 0);
      }
    }
    for (OwnerDesc old : before.desc().owners()) {
      if (after.desc().owner(old.owner()).filter(old::samePartition).isEmpty()) {
        note("owner", old.partition(), "is no longer owned by " + old.instance(), 0);
      }
    }
  }

  private void note(String kind, int partition, String text, double moved) {
    Instant now = world.now();
    journal.add(new Event(now, kind, "partition " + partition, text).withMoved(moved));
  }
}
