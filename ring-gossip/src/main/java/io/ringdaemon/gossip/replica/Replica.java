package io.ringdaemon.gossip.replica;

import io.ringdaemon.gossip.replica.Directive.BroadcastSoon;
import io.ringdaemon.gossip.replica.Directive.Delayed;
import io.ringdaemon.gossip.replica.Directive.NotifyWatchers;
import io.ringdaemon.gossip.replica.Directive.RefusedDates;
import io.ringdaemon.gossip.replica.Directive.Send;
import io.ringdaemon.gossip.replica.Message.Buckets;
import io.ringdaemon.gossip.replica.Message.EntryRequest;
import io.ringdaemon.gossip.replica.Message.Root;
import io.ringdaemon.gossip.replica.Message.Stamps;
import io.ringdaemon.gossip.replica.Message.Summary;
import io.ringdaemon.gossip.replica.Message.Updates;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.Mergeable.Merged;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * One node's copy of all values. Handles local changes, messages from peers and gossip rounds.
 * Pure: it takes events and the time, and returns directives. {@link BroadcastQueue} holds the
 * changes to broadcast; {@link AntiEntropy} finds and repairs differences.
 *
 * <p><b>Guarantees:</b> replicas that exchange messages reach equal values, even if messages are
 * reordered, lost, duplicated or delayed. <b>Not guaranteed:</b> when.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link Slots#MAX} keys, a broadcast
 * queue of {@link BroadcastQueue#MAX}, tombstones by age and number, answers by {@link
 * AnswerLimit}. Everything dropped is counted.
 */
public final class Replica {
  private static final int ENTRIES_PER_ROUND = 200;

  // The answer to a request for more entries or bytes is a download, and isn't broadcast again.
  private static final int MAX_RELAYED_REPLIES = 16;
  private static final int MAX_RELAYED_BYTES = 25_000;

  /**
   * A larger change, such as a table from the disk, isn't broadcast. That would hold up the loop
   * and the links, although peers usually have it. They fetch what they lack.
   */
  private static final int MAX_BROADCAST_BYTES = 1 << 20;

  /** How long, and how many, tombstones are kept. */
  public record Retention(Duration tombstones, int mostTombstones) {}

  /**
   * A key and its value, for the admin pages.
   *
   * @param generation Unix milliseconds of the key's last deletion, 0 if never
   * @param full whether entries from peers were refused in the last minute or two
   */
  public record KeyValue<V extends Mergeable<V>>(
      Key<V> key, V value, long version, Instant updated, long generation, boolean full) {}

  /** The time of an event: wall clock, and monotonic clock in nanoseconds. */
  public record EventTime(Instant now, long nanos) {}

  private final Slots slots;
  private final BroadcastQueue changes = new BroadcastQueue();
  private final AnswerLimit limit = new AnswerLimit();
  private final RequestedEntries requested = new RequestedEntries();
  private final Beacons beacons = new Beacons();
  private final RecentChanges recentChanges = new RecentChanges();
  private final LongAdder refusedDates = new LongAdder();
  private final AntiEntropy antiEntropy;
  private final AbridgedEntries abridged;

  /**
   * Creates an empty replica.
   *
   * @param codecs that this node supports
   * @param gone returns the dead and departed processes, which a peer may need
   */
  public Replica(Retention retention, Collection<Codec<?>> codecs, Supplier<GoneProcesses> gone) {
    this.slots = new Slots(retention);
    this.abridged = new AbridgedEntries(slots);
    this.antiEntropy = new AntiEntropy(slots, codecs, limit, requested, recentChanges, gone);
  }

  /** The value of the key, or the empty value. */
  public <V extends Mergeable<V>> V get(Key<V> key) {
    return slots.of(key).map(Slot::value).orElse(key.codec().empty());
  }

  /** The key of this name, with the codec of its value; empty if it has none. */
  public Optional<Key<?>> key(String name) {
    return slots.named(name).map(slot -> slot.key);
  }

  /** All keys and values. */
  public Collection<KeyValue<?>> keyValues() {
    return slots.all().stream().<KeyValue<?>>map(Slot::keyValue).toList();
  }

  /**
   * What another program wrote, so that it counts although the key was deleted. Entries with
   * heartbeats count if they are newer than the deletion.
   */
  public <V extends Mergeable<V>> Update<V> inGeneration(Update<V> update) {
    long generation = slots.of(update.key()).map(Slot::generation).orElse(0L);
    if (generation == 0 || !update.key().codec().hasHeartbeats()) {
      return new Update<>(update.key(), generation, update.value());
    }
    List<String> written = new ArrayList<>();
    update
        .value()
        .eachEntry((id, timestamp, hash) -> {
          if (timestamp >= generation / 1_000) {
            written.add(id);
          }
        });
    return new Update<>(update.key(), generation, update.value().only(written));
  }

  /** Registers a key that this node uses. Values of another type are then refused from peers. */
  public void use(Key<?> key) {
    slots.use(key);
  }

  /** Undoes {@link #use}, for a key that is no longer watched. */
  public void release(Key<?> key) {
    slots.release(key);
  }

  /** Changes the value on this node. */
  public <V extends Mergeable<V>> List<Directive> onLocalUpdate(
      Key<V> key, V updated, Instant now) {
    List<String> ids = write(key, updated, now);
    if (ids.size() > MAX_RELAYED_REPLIES && bytes(updated.only(ids)) > MAX_BROADCAST_BYTES) {
      return List.of(new NotifyWatchers(key.name()));
    }
    return ids.isEmpty() ? List.of() : changed(key.name(), ids, true, now);
  }

  /** Merges entries that their writer broadcasts. If it fails first, anti-entropy spreads them. */
  public <V extends Mergeable<V>> List<Directive> accept(Key<V> key, V entries, Instant now) {
    List<String> ids = write(key, get(key).merge(entries).value(), now);
    if (ids.isEmpty()) {
      return List.of();
    }
    recentChanges.add(key.name(), ids, now);
    return List.of(new NotifyWatchers(key.name()));
  }

  /** These peers were sent the current version of the entries, so broadcasts skip them. */
  public void sentTo(String key, Collection<String> ids, Collection<NodeLife> peers) {
    peers.forEach(peer -> changes.addHolder(key, ids, peer));
  }

  /** Returns the ids of the entries that changed. */
  private <V extends Mergeable<V>> List<String> write(Key<V> key, V updated, Instant now) {
    slots.use(key);
    Slot<V> slot = slots.getOrCreate(key, now).orElseThrow();
    V before = slot.value();
    Optional<Merged<V>> merged =
        before.changeTo(updated, now).map(update -> before.merge(update, now).merged());
    Optional<V> change = merged.flatMap(Merged::change);
    if (change.isEmpty()) {
      return List.of();
    }
    slot.set(merged.get().value(), now);
    return change.get().content();
  }

  /** Drops an entry as if it had never been written. */
  public List<Directive> withdraw(String key, String id, Instant now) {
    slots.named(key).ifPresent(slot -> slot.drop(id, now));
    return List.of(new NotifyWatchers(key));
  }

  /** Deletes the key on this node. */
  public List<Directive> onLocalDelete(Key<?> key, Instant now) {
    Optional<Slot<?>> slot = slots.named(key.name()).filter(found -> !found.neverUsed());
    if (slot.isEmpty()) {
      return List.of();
    }
    long last = DateLimit.rank(slot.get().generation(), DateLimit.millis(now));
    slot.get().startGeneration(Math.max(now.toEpochMilli(), last + 1), now);
    return changed(key.name(), List.of(Slots.GENERATION), true, now);
  }

  private List<Directive> changed(String key, Collection<String> ids, boolean local, Instant now) {
    recentChanges.add(key, ids, now);
    changes.add(key, ids, local);
    return List.of(new NotifyWatchers(key), new BroadcastSoon());
  }

  /** Handles a message from a peer. */
  public List<Directive> onMessage(NodeLife from, Message message, EventTime at) {
    List<Directive> todo = new ArrayList<>();
    switch (message) {
      case Updates updates -> {
        updates.updates().forEach(update -> merge(from, update, at, todo));
        updates.abridged().forEach(update -> mergeAbridged(from, update, at, todo));
        updates.beacons().forEach(beacon -> onBeacon(from, beacon, at.nanos(), todo));
      }
      case EntryRequest request ->
          slots
              .named(request.key())
              .ifPresent(
                  slot -> todo.addAll(antiEntropy.entries(from, slot, request.ids(), at.nanos())));
      case Root root -> todo.addAll(antiEntropy.onRoot(from, root, at));
      case Summary summary -> todo.addAll(antiEntropy.onSummary(from, summary, at));
      case Buckets buckets -> todo.addAll(antiEntropy.onBuckets(from, buckets, at.nanos()));
      case Stamps stamps -> todo.addAll(antiEntropy.onStamps(from, stamps, at));
      case Message.Direct _ -> throw new IllegalStateException("unexpected message: " + message);
    }
    return todo;
  }

  /** A message of many packets has arrived, of any kind. Others may be waiting behind it. */
  public void onLargeMessage(long nanos) {
    requested.onLargeMessage(nanos);
  }

  private <V extends Mergeable<V>> void merge(
      NodeLife from, Update<V> update, EventTime at, List<Directive> todo) {
    Instant now = at.now();
    String key = update.key().name();
    Slots.Merged outcome = slots.merge(update, now);
    List<String> changed = outcome.changed();
    reportRefused(from, key, outcome.refused(), todo);
    List<String> received = new ArrayList<>(update.value().content());
    received.add(Slots.GENERATION);
    boolean bulkReply = isDownload(update.value(), requested.received(key, received, at.nanos()));
    if (!changed.isEmpty()) {
      todo.addAll(bulkReply ? List.of(new NotifyWatchers(key)) : changed(key, changed, false, now));
    }
    changes.addHolder(key, upToDate(update, now), from);
    todo.addAll(antiEntropy.onEntries(key, received));
  }

  /**
   * Whether the whole answer to a request is too large to relay. {@code part} may have only some of
   * the {@code requestedEntries}, so the size of the others is estimated from it.
   */
  private static <V extends Mergeable<V>> boolean isDownload(V part, int requestedEntries) {
    if (requestedEntries <= 1 || requestedEntries > MAX_RELAYED_REPLIES) {
      return requestedEntries > 1;
    }
    return bytes(part) * requestedEntries > (long) MAX_RELAYED_BYTES * part.content().size();
  }

  private static long bytes(Mergeable<?> value) {
    return value.pieces(MAX_RELAYED_BYTES).stream().mapToLong(Mergeable.Piece::bytes).sum();
  }

  private void mergeAbridged(NodeLife from, Update<?> update, EventTime at, List<Directive> todo) {
    AbridgedEntries.Restored<?> restored = abridged.restore(update);
    if (!restored.update().value().content().isEmpty()) {
      merge(from, restored.update(), at, todo);
    }
    todo.addAll(
        antiEntropy.requestEntries(from, update.key().name(), restored.missing(), at.nanos()));
  }

  private void reportRefused(NodeLife from, String key, List<String> ids, List<Directive> todo) {
    if (!ids.isEmpty()) {
      refusedDates.add(ids.size());
      todo.add(new RefusedDates(from, key, ids));
    }
  }

  /** The queued entries that the sender of the update already has. */
  private <V extends Mergeable<V>> List<String> upToDate(Update<V> update, Instant now) {
    List<String> waiting = changes.waiting(update.key().name(), update.value().content());
    if (waiting.isEmpty()) {
      return waiting;
    }
    List<String> same = new ArrayList<>(waiting);
    slots
        .of(update.key())
        .flatMap(slot -> update.value().merge(slot.value().only(waiting), now).merged().change())
        .ifPresent(outdated -> same.removeAll(outdated.content()));
    return same;
  }

  private void onBeacon(NodeLife from, Beacon beacon, long nanos, List<Directive> todo) {
    beacons
        .receive(beacon, antiEntropy.oneWay(from), nanos)
        .ifPresent(name -> {
          changes.add(Beacons.KEY, List.of(name), false);
          todo.add(new Delayed(beacons.age(name)));
          todo.add(new BroadcastSoon());
        });
  }

  /** Sends a beacon with a local change, unless this node has seen a beacon recently. */
  public List<Directive> beacon(NodeLife self, long nanos) {
    Optional<String> name = beacons.create(self.name(), self.life(), nanos);
    name.ifPresent(id -> changes.add(Beacons.KEY, List.of(id), true));
    return name.<List<Directive>>map(id -> List.of(new BroadcastSoon())).orElse(List.of());
  }

  /** A gossip round: sends queued changes to {@code receivers}, a selection of {@code allPeers}. */
  public List<Directive> broadcast(List<NodeLife> receivers, int allPeers, long nanos) {
    if (receivers.isEmpty()) {
      beacons.dropAll();
      return List.of();
    }
    List<BroadcastQueue.Pick> picks =
        changes.next(receivers.size(), RetransmitLimit.of(allPeers), ENTRIES_PER_ROUND);
    List<Directive> todo = new ArrayList<>();
    List<Updates> messages = List.of();
    Map<String, List<String>> before = Map.of();
    for (int i = 0; i < receivers.size(); i++) {
      Map<String, List<String>> forReceiver = byKey(picks, i, receivers.get(i));
      if (!forReceiver.equals(before)) { // usually equal for all receivers
        messages = messages(forReceiver, nanos);
        before = forReceiver;
      }
      for (Updates message : messages) {
        todo.add(new Send(receivers.get(i), abridged.forReceiver(receivers.get(i), message)));
      }
    }
    return List.copyOf(todo);
  }

  private static Map<String, List<String>> byKey(
      List<BroadcastQueue.Pick> picks, int index, NodeLife receiver) {
    Map<String, List<String>> byKey = new TreeMap<>();
    for (BroadcastQueue.Pick pick : picks) {
      if (pick.goesTo(index, receiver)) {
        byKey.computeIfAbsent(pick.name().key(), key -> new ArrayList<>()).add(pick.name().id());
      }
    }
    return byKey;
  }

  private List<Updates> messages(Map<String, List<String>> entries, long nanos) {
    UpdateBatches batches = new UpdateBatches();
    List<Beacon> beaconsToSend =
        beacons.toSend(entries.getOrDefault(Beacons.KEY, List.of()), nanos);
    entries.forEach((key, ids) -> slots.named(key).ifPresent(slot -> batches.add(slot, ids)));
    List<Updates> messages = new ArrayList<>();
    for (UpdateBatches.Batch batch : batches.all()) {
      messages.add(new Updates(batch.updates(), messages.isEmpty() ? beaconsToSend : List.of()));
    }
    if (messages.isEmpty() && !beaconsToSend.isEmpty()) {
      messages.add(new Updates(List.of(), beaconsToSend));
    }
    return messages;
  }

  /** Compares one digest of everything with a peer. */
  public List<Directive> compare(NodeLife peer) {
    return List.of(antiEntropy.root(peer));
  }

  /** Exchanges state with a peer. An exchange that completes yields {@code Contacted}. */
  public List<Directive> exchange(NodeLife peer, long nanos) {
    return List.of(antiEntropy.summary(peer, nanos));
  }

  /** Whether this node is too busy to have read the peer's answer to the last exchange. */
  public boolean isBehind(NodeLife peer, long nanos) {
    return antiEntropy.isBehind(peer, nanos);
  }

  /** Drops expired tombstones, and corrects timestamps that are too far in the future. */
  public List<Directive> purge(Instant now) {
    return slots.purge(now).stream().<Directive>map(NotifyWatchers::new).toList();
  }

  /** Whether a local change has not been sent to any peer yet. */
  public boolean hasUnsent() {
    return changes.hasUnsent();
  }

  /** Changes waiting to be broadcast. Any thread, like all methods below. */
  public int queued() {
    return changes.size();
  }

  /** Changes dropped because the queue was full, since the start. */
  public long droppedBroadcasts() {
    return changes.dropped();
  }

  /** Answers withheld because the peer had reached its limit for that second, since the start. */
  public long withheldAnswers() {
    return limit.withheld();
  }

  /** Updates refused because there are too many keys, since the start. */
  public long refusedKeys() {
    return slots.refused();
  }

  /** Values dropped because this node uses the key for another type, since the start. */
  public long foreignValues() {
    return slots.foreign();
  }

  /** Entries refused because there are too many, or too much memory is used, since the start. */
  public long refusedEntries() {
    return slots.refusedEntries();
  }

  /** Entries refused because their timestamp is more than a day ahead, since the start. */
  public long refusedDates() {
    return refusedDates.sum();
  }

  /** Tombstones dropped early because there were too many, since the start. */
  public long forgottenTombstones() {
    return slots.forgottenTombstones();
  }
}
