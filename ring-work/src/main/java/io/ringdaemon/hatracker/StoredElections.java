package io.ringdaemon.hatracker;

import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.table.StoredMap;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Elects replicas in etcd or Consul, by the rules of Cortex and Mimir, which can share the
 * elections: a node that receives samples of the elected replica updates {@code receivedAt}
 * regularly. If that is older than the timeout, the next replica that sends samples is elected.
 *
 * <pre>
 *   (none) ──samples──▶ elected ──silent for the timeout, samples of another──▶ other elected
 *     ▲                    └──silent for {@link #IDLE}, or forgotten──▶ marked as deleted
 *     └──────────────────── removed from the store after {@link #IDLE} ──────────┘
 * </pre>
 *
 * <p>While the store is unavailable, the last known elections stay in use. Nobody is elected then,
 * so samples that need an election are refused, and Prometheus repeats them.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link #MAX_PENDING} elections and
 * {@link #MAX_WRITES} other writes at a time.
 */
public final class StoredElections implements Elections {
  private static final int MAX_PENDING = 1_000;
  private static final int MAX_WRITES = 64;
  private static final Duration IDLE = Duration.ofMinutes(30);
  private static final Duration CLEAN_UP = Duration.ofMinutes(5);
  private static final ReplicaDesc REMOVED = new ReplicaDesc("", 0, 1, 0, 0);

  private final World world;
  private final StoredMap<ReplicaDesc> store;
  private final HaTracker tracker;
  private final Listener listener;

  /** A later arrival is written once the stored one is so old. Differs between nodes. */
  private final long updateMillis;

  private final Map<String, CompletableFuture<Void>> pending = new HashMap<>();

  /** How many clusters of each tenant are being added to the store. */
  private final Map<String, Integer> adding = new HashMap<>();

  private final Deque<Supplier<CompletionStage<?>>> writes = new ArrayDeque<>();
  private int running;
  private boolean starting;
  private final LongAdder elections;
  private final LongAdder malformed;
  private final KvStore.Watch watch;
  private final PeriodicTask update;
  private final PeriodicTask cleanUp;

  /** Starts to follow elections. */
  public StoredElections(
      World world,
      StoredMap<ReplicaDesc> store,
      HaTracker tracker,
      Listener listener,
      Metrics metrics) {
    this.world = world;
    this.store = store;
    this.tracker = tracker;
    this.listener = listener;
    this.elections = ReplicaElections.counter(metrics);
    this.malformed =
        metrics.counter(
            "ring_daemon_ha_malformed_keys_total",
            "Keys in the store that were ignored because they name no tenant and cluster.");
    long timeout = tracker.failoverTimeout().toMillis();
    // Cortex and Mimir: 15 s, give or take 5 s, with a timeout of 30 s.
    this.updateMillis = (long) (timeout * (2 + world.chance().nextDouble() * 2) / 6);
    this.watch = store.watch(this::follow);
    this.update =
        PeriodicTask.startWithRandomDelay(
            world, Duration.ofMillis(Math.max(1, timeout / 15)), 0.2, this::updateAll);
    this.cleanUp = PeriodicTask.start(world, CLEAN_UP, 0.2, this::cleanUp);
  }

  @Override
  public void stop() {
    watch.cancel();
    update.stop();
    cleanUp.stop();
    writes.clear();
  }

  @Override
  public Optional<StoreTrouble> trouble() {
    return store.trouble();
  }

  private void follow(Map<String, Optional<ReplicaDesc>> entries) {
    long now = world.now().toEpochMilli();
    List<HaTracker.Change> changes = new ArrayList<>();
    entries.forEach((key, stored) -> {
      if (!ClusterId.isKey(key)) {
        malformed.increment();
        return;
      }
      ReplicaDesc desc = stored.orElse(REMOVED);
      long age = Math.max(0, now - desc.receivedAt());
      long seen = world.nanoTime() - TimeUnit.MILLISECONDS.toNanos(age);
      changes.addAll(
          tracker.update(
              List.of(new ElectedReplica(key, withElectedAt(key, desc))),
              seen,
              world.now().toEpochMilli()));
      tracker.seenElsewhere(key, desc.replica(), seen, desc.receivedAt());
    });
    if (!changes.isEmpty()) {
      listener.changed(changes);
    }
  }

  /** Cortex doesn't store when a replica was elected. */
  private ReplicaDesc withElectedAt(String key, ReplicaDesc desc) {
    if (desc.electedAt() != 0) {
      return desc;
    }
    long electedAt =
        tracker
            .election(key)
            .filter(known -> known.replica().equals(desc.replica()))
            .map(ReplicaDesc::electedAt)
            .orElse(desc.receivedAt());
    return new ReplicaDesc(
        desc.replica(), desc.receivedAt(), desc.deletedAt(), electedAt, desc.electedChanges());
  }

  @Override
  public CompletionStage<Void> settle(
      String tenant, String cluster, String replica, Arrival arrival) {
    assert world.loop().inside() : "outside the loop";
    String key = ClusterId.key(tenant, cluster);
    CompletableFuture<Void> known = pending.get(key);
    if (known != null) {
      return known;
    }
    boolean added = tracker.election(key).isEmpty();
    CompletableFuture<Void> decided = new CompletableFuture<>();
    if (pending.size() >= MAX_PENDING
        || (added && !tracker.hasRoomFor(tenant, adding.getOrDefault(tenant, 0) + 1))) {
      decided.complete(null);
      return decided;
    }
    pending.put(key, decided);
    if (added) {
      adding.merge(tenant, 1, Integer::sum);
    }
    AtomicBoolean vacant = new AtomicBoolean();
    var _ =
        store
            .change(
                key,
                stored -> {
                  vacant.set(isVacant(key, live(stored), replica, arrival));
                  return vacant.get()
                      ? Optional.of(elected(live(stored), replica))
                      : Optional.empty();
                })
            .whenComplete((desc, failure) -> {
              elections.add(failure == null && vacant.get() ? 1 : 0);
              pending.remove(key);
              if (added) {
                adding.computeIfPresent(tenant, (name, count) -> count == 1 ? null : count - 1);
              }
              decided.complete(null);
            });
    return decided;
  }

  private static Optional<ReplicaDesc> live(Optional<ReplicaDesc> stored) {
    return stored.filter(desc -> desc.deletedAt() == 0);
  }

  private boolean isVacant(
      String key, Optional<ReplicaDesc> before, String replica, Arrival arrival) {
    return before.isEmpty()
        || (!before.get().replica().equals(replica) && tracker.isVacant(key, arrival));
  }

  private ReplicaDesc elected(Optional<ReplicaDesc> before, String replica) {
    long now = world.now().toEpochMilli();
    long changes =
        before
            .map(desc -> desc.electedChanges() + (desc.replica().equals(replica) ? 0 : 1))
            .orElse(0L);
    return new ReplicaDesc(replica, now, 0, now, changes);
  }

  @Override
  public CompletionStage<Boolean> elect(ClusterId cluster, String replica) {
    return store
        .change(cluster.key(), stored -> live(stored).map(desc -> elected(live(stored), replica)))
        .thenApply(stored -> live(stored).isPresent());
  }

  @Override
  public CompletionStage<Boolean> forget(ClusterId cluster) {
    return store
        .change(cluster.key(), stored -> live(stored).map(this::deleted))
        .thenApply(Optional::isPresent);
  }

  private ReplicaDesc deleted(ReplicaDesc desc) {
    return new ReplicaDesc(
        desc.replica(),
        desc.receivedAt(),
        world.now().toEpochMilli(),
        desc.electedAt(),
        desc.electedChanges());
  }

  /** Writes when samples last arrived, of clusters where others don't know that yet. */
  private void updateAll() {
    if (running > 0) {
      return; // the store is slow
    }
    store.forEach((key, desc) -> {
      if (updated(key, desc).isPresent()) {
        change(key, one -> updated(key, one));
      }
    });
    write();
  }

  private Optional<ReplicaDesc> updated(String key, ReplicaDesc desc) {
    HaTracker.Sighting last = tracker.sighting(key, world.nanoTime());
    long now = world.now().toEpochMilli();
    if (last == null
        || desc.deletedAt() != 0
        || !last.replica().equals(desc.replica())
        || now - desc.receivedAt() < updateMillis) {
      return Optional.empty();
    }
    long seen = now - TimeUnit.NANOSECONDS.toMillis(world.nanoTime() - last.nanos());
    // What was learned from the store isn't news. Clocks may have been adjusted a little since.
    return seen - desc.receivedAt() < updateMillis / 10
        ? Optional.empty()
        : Optional.of(
            new ReplicaDesc(
                desc.replica(),
                seen,
                0,
                withElectedAt(key, desc).electedAt(),
                desc.electedChanges()));
  }

  private void change(String key, Function<ReplicaDesc, Optional<ReplicaDesc>> update) {
    writes.add(() -> store.change(key, stored -> live(stored).flatMap(update)));
  }

  private void write() {
    if (starting) {
      return; // a write that ends at once doesn't start the next one itself
    }
    starting = true;
    while (running < MAX_WRITES && !writes.isEmpty()) {
      running++;
      var _ =
          writes
              .remove()
              .get()
              .whenComplete((done, failure) -> {
                running--;
                if (failure != null) {
                  writes.clear(); // they are found again when the store is available
                }
                write();
              });
    }
    starting = false;
  }

  private void cleanUp() {
    long idleSince = world.now().minus(IDLE).toEpochMilli();
    long[] memory = {0};
    store.forEach((key, desc) -> {
      memory[0] += new ElectedReplica(key, desc).memory();
      if (Math.max(desc.receivedAt(), desc.deletedAt()) >= idleSince) {
        return;
      }
      if (desc.deletedAt() == 0) {
        change(
            key,
            one -> one.receivedAt() < idleSince ? Optional.of(deleted(one)) : Optional.empty());
      } else {
        writes.add(() -> store.remove(key));
      }
    });
    tracker.memory(memory[0]);
    write();
  }
}
