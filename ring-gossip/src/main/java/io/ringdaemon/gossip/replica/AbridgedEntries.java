package io.ringdaemon.gossip.replica;

import io.ringdaemon.gossip.replica.Message.Updates;
import io.ringdaemon.kv.Abridger;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.node.NodeLife;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;

/**
 * Keeps broadcasts from repeating what their receivers have, such as the tokens of a host that
 * restarts. Large entries go abridged to each peer that can read them. A receiver completes them
 * from its own copy. If it can't, as when a host has just joined, it requests the entry, so even
 * that arrives once instead of with every retransmission. Answers to requests are never abridged.
 *
 * <p>Pure; confined to its replica.
 */
final class AbridgedEntries {
  /** What has arrived abridged: the entries that are complete again, and the ids of the others. */
  record Restored<V extends Mergeable<V>>(Update<V> update, List<String> missing) {}

  private final Slots slots;

  AbridgedEntries(Slots slots) {
    this.slots = slots;
  }

  /** The message as {@code receiver} gets it; the same object if nothing is abridged. */
  Updates forReceiver(NodeLife receiver, Updates message) {
    List<Update<?>> whole = new ArrayList<>();
    List<Update<?>> abridged = new ArrayList<>();
    message.updates().forEach(update -> divide(receiver, update, whole, abridged));
    return abridged.isEmpty()
        ? message
        : new Updates(whole, message.beacons(), message.restarts(), abridged);
  }

  private <V extends Mergeable<V>> void divide(
      NodeLife receiver, Update<V> update, List<Update<?>> whole, List<Update<?>> abridged) {
    Key<V> key = update.key();
    Optional<Abridger<V>> abridger = key.codec().abridger();
    List<String> large = abridger.map(it -> it.worthwhile(update.value())).orElse(List.of());
    if (large.isEmpty() || !abridger.orElseThrow().isReadBy(receiver, held(update))) {
      whole.add(update);
      return;
    }
    V shortened = abridger.orElseThrow().abridge(update.value().only(large));
    abridged.add(new Update<>(key, update.generation(), shortened));
    List<String> rest = without(update.value().content(), large);
    if (!rest.isEmpty()) {
      whole.add(new Update<>(key, update.generation(), update.value().only(rest)));
    }
  }

  <V extends Mergeable<V>> Restored<V> restore(Update<V> abridged) {
    Codec<V> codec = abridged.key().codec();
    V restored =
        codec
            .abridger()
            .map(it -> it.restore(abridged.value(), held(abridged)))
            .orElse(codec.empty());
    List<String> missing = without(abridged.value().content(), restored.content());
    slots.of(abridged.key()).ifPresent(slot -> missing.removeIf(id -> !slot.hasRoomFor(id)));
    return new Restored<>(new Update<>(abridged.key(), abridged.generation(), restored), missing);
  }

  private <V extends Mergeable<V>> V held(Update<V> update) {
    return slots.of(update.key()).map(Slot::value).orElse(update.key().codec().empty());
  }

  private static List<String> without(List<String> ids, List<String> others) {
    List<String> left = new ArrayList<>(ids);
    left.removeAll(new HashSet<>(others));
    return left;
  }
}
