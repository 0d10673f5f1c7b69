package io.ringdaemon.member;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.Watchers;
import io.ringdaemon.model.ApplicationRingCodec;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.model.Spread;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.time.Loop;
import io.ringdaemon.token.Tokens;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Presents a ring of applications as an ordinary ring, so that {@link RingWatcher} and {@link
 * RingEditor} work on it unchanged. Each entry gets the tokens that follow from its id, and as its
 * zone the place that holds one replica of a key. Both are taken out again before a write. Watchers
 * get no tombstones, so that thousands of them slow no view.
 *
 * <p>This store has only that one ring, whatever key it is asked for. Confined to the loop.
 */
@SuppressWarnings("unchecked") // each V is RingDesc
final class DerivedRingStore implements KvStore {
  private final String name;
  private final KvStore store;
  private final Key<RingDesc> storedAt;
  private final Watchers<RingDesc> watchers;
  private RingDesc stored = RingDesc.EMPTY; // without tombstones; the next two were derived from it
  private RingDesc derived = RingDesc.EMPTY;
  private RingOptions options;

  DerivedRingStore(Loop loop, String name, KvStore store) {
    this.name = name;
    this.store = store;
    this.storedAt = ApplicationRingCodec.key(name);
    this.watchers = new Watchers<>(loop);
    this.options = RingOptions.ofApplications(name, 1, Spread.HOSTS);
  }

  /** The most replicas and the widest spread that an instance asks for. */
  RingOptions options() {
    return options;
  }

  /** Takes the instances of a new stored value. Watchers get it with {@link #tellWatchers}. */
  void derive(RingDesc value) {
    RingOptions next = optionsOf(value);
    Optional<int[]> replaced = value.replacedSince(stored).filter(any -> next.equals(options));
    stored = value;
    options = next;
    if (replaced.isEmpty()) {
      derived = RingDesc.of(value.entries().stream().map(this::derived).toList());
      return;
    }
    for (int place : replaced.get()) {
      derived = derived.with(derived(value.entries().get(place)));
    }
  }

  void tellWatchers() {
    watchers.tell(derived);
  }

  private RingOptions optionsOf(RingDesc value) {
    List<Registrant> all =
        value.instances().stream().flatMap(entry -> entry.registrant().stream()).toList();
    return all.isEmpty()
        ? options
        : RingOptions.ofApplications(
            name,
            Collections.max(all, Comparator.comparingInt(Registrant::replicas)).replicas(),
            Collections.max(all, Comparator.comparing(Registrant::spread)).spread());
  }

  private InstanceDesc derived(InstanceDesc entry) {
    if (entry.registrant().isEmpty()) {
      return entry;
    }
    Registrant process = entry.registrant().get();
    Optional<InstanceDesc> before = derived.instance(entry.id());
    Tokens tokens =
        before
            .filter(known -> known.registrant().orElseThrow().weight() == process.weight())
            .map(InstanceDesc::tokens)
            .orElseGet(() -> process.tokens(name, entry.id()));
    boolean byHost = options.hostsAreZones() || (options.zoneAware() && process.zone().isEmpty());
    InstanceDesc now =
        entry.withTokens(tokens).withZone(byHost ? entry.origin().node().name() : process.zone());
    return before.filter(now::equals).orElse(now); // reuse an equal object: its hash is cached
  }

  @Override
  public <V extends Mergeable<V>> V get(Key<V> key) {
    return (V) derived;
  }

  @Override
  public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
    watcher.accept((V) derived);
    return watchers.add(value -> watcher.accept((V) value));
  }

  @Override
  public <V extends Mergeable<V>> CompletionStage<V> cas(Key<V> key, UnaryOperator<V> update) {
    return store
        .cas(storedAt, value -> withChanges(value, (UnaryOperator<RingDesc>) update))
        .thenApply(value -> (V) withTombstonesOf(value));
  }

  private RingDesc withTombstonesOf(RingDesc value) {
    return RingDesc.of(
        Stream.concat(
                derived.entries().stream(),
                value.entries().stream().filter(InstanceDesc::isTombstone))
            .toList());
  }

  private RingDesc withChanges(RingDesc value, UnaryOperator<RingDesc> update) {
    RingDesc before = withTombstonesOf(value);
    RingDesc changed = value;
    for (InstanceDesc entry : update.apply(before).entries()) {
      if (!before.entry(entry.id()).equals(Optional.of(entry))) {
        changed = changed.with(entry.withTokens(Tokens.NONE).withZone(""));
      }
    }
    return changed;
  }

  @Override
  public CompletionStage<Void> firstContact() {
    return store.firstContact();
  }
}
