package io.ringdaemon.gossip.store;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.replica.Message.Updates;
import io.ringdaemon.gossip.replica.Replica;
import io.ringdaemon.gossip.replica.Update;
import io.ringdaemon.gossip.store.GossipKvStore.BroughtBack;
import io.ringdaemon.gossip.wire.DskitCodec;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Keeps removals in effect beside programs that use dskit, such as Mimir. They forget tombstones
 * sooner than this node, and know nothing of deleted keys.
 *
 * <p>Confined to the loop. <b>Bounds:</b> those of {@link RepeatedRemovals}.
 */
final class OtherPrograms {
  private final World world;
  private final Mesh mesh;
  private final Routing routing;
  private final Replica replica;
  private final DskitCodec dskit;
  private final KvStore store;
  private final List<Consumer<BroughtBack>> returnListeners = new ArrayList<>();
  private final RepeatedRemovals removals = new RepeatedRemovals();

  /** Keys whose entries with impossible timestamps will be removed again soon. */
  private final Set<String> scheduledRemovals = new HashSet<>();

  /** {@code world} has the clock that the store checks timestamps by. */
  OtherPrograms(
      World world, Mesh mesh, Routing routing, Replica replica, DskitCodec dskit, KvStore store) {
    this.world = world;
    this.mesh = mesh;
    this.routing = routing;
    this.replica = replica;
    this.dskit = dskit;
    this.store = store;
  }

  void listenToReturns(Consumer<BroughtBack> listener) {
    returnListeners.add(listener);
  }

  <V extends Mergeable<V>> void onLocalChange(Key<V> key, V before, V after) {
    removeImpossible(key, before, removals.onLocalChange(key, before, after));
  }

  /**
   * Makes other programs drop removed entries with impossible timestamps, which would win over a
   * usual tombstone (docs/dev/reference/memberlist.md, "Rings").
   */
  private <V extends Mergeable<V>> void removeImpossible(Key<V> key, V before, List<String> ids) {
    List<String> impossible = RepeatedRemovals.impossible(before, ids, world.now());
    if (!impossible.isEmpty()) {
      V tombstones = before.removed(impossible, Long.MAX_VALUE);
      Updates removal = new Updates(List.of(new Update<>(key, tombstones)));
      routing.reachable().stream()
          .filter(Mesh::isOtherProgram)
          .forEach(peer -> send(peer, removal));
    }
  }

  /**
   * Other programs don't remember such a removal. If two of them exchange their values at that
   * moment, the entry returns. So it is removed again until that succeeds, each time after a random
   * delay.
   */
  private <V extends Mergeable<V>> void removeImpossibleSoon(
      Key<V> key, V received, List<String> ids) {
    if (!ids.isEmpty() && scheduledRemovals.add(key.name())) {
      world
          .loop()
          .after(
              Duration.ofMillis(1_000 + world.chance().nextInt(4_000)),
              () -> {
                scheduledRemovals.remove(key.name());
                V held = replica.get(key); // the instance may have registered again
                removeImpossible(key, received, removals.broughtBack(key, received, held));
              });
    }
  }

  /** Removes what another program brought back. */
  <V extends Mergeable<V>> void removeAgain(NodeLife from, Update<V> update) {
    Key<V> key = update.key();
    V received = update.value();
    V held = replica.get(key);
    Instant now = world.now();
    List<String> all = removals.broughtBack(key, received, held);
    removeImpossibleSoon(key, received, RepeatedRemovals.impossible(received, all, now));
    List<String> ids = RepeatedRemovals.outdated(held, all, now);
    if (!ids.isEmpty()) {
      V tombstones = received.removed(ids, RepeatedRemovals.date(now));
      var _ = store.cas(key, value -> value.merge(tombstones).value());
      ids.stream()
          .map(id -> new BroughtBack(key.name(), id, from))
          .forEach(event -> returnListeners.forEach(listener -> listener.accept(event)));
    }
  }

  /**
   * Other programs forget removals after some minutes. If this node had no contact for longer, what
   * is missing in their values was removed. Otherwise this node would bring it back.
   */
  <V extends Mergeable<V>> Update<V> withForgottenRemovals(Update<V> received) {
    if (isDeletion(received)) {
      return received;
    }
    V held = replica.get(received.key());
    Set<String> missing = new LinkedHashSet<>(held.writtenByOthers());
    received.value().content().forEach(missing::remove);
    Map<Long, List<String>> byTimestamp = new TreeMap<>();
    held.only(List.copyOf(missing))
        .eachEntry((id, timestamp, hash) ->
            byTimestamp.computeIfAbsent(timestamp, any -> new ArrayList<>()).add(id));
    byTimestamp.keySet().removeIf(at -> !RepeatedRemovals.mayBeForgotten(at, world.now()));
    V value = received.value();
    for (Map.Entry<Long, List<String>> removed : byTimestamp.entrySet()) {
      value = value.merge(held.removed(removed.getValue(), removed.getKey())).value();
    }
    return new Update<>(received.key(), value);
  }

  /** Other programs don't know which keys were deleted here, and write them anew. */
  <V extends Mergeable<V>> Update<V> inGeneration(Update<V> update) {
    return isDeletion(update) ? update : replica.inGeneration(update);
  }

  private static boolean isDeletion(Update<?> update) {
    return update.generation() > 0;
  }

  void send(NodeLife to, Updates updates) {
    dskit.encode(updates).forEach(bytes -> mesh.send(to, bytes));
  }
}
