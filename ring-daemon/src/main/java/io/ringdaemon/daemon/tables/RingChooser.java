package io.ringdaemon.daemon.tables;

import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.daemon.tables.RingChoice.Claim;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Collects the facts for a {@link RingChoice} from the configuration, the disk, the stores and the
 * peers, and announces its result in this node's instances. Rings are named by their keys.
 *
 * <p><b>Threading:</b> confined to the loop, once it is made.
 *
 * @param <V> the type of the tables
 */
@SuppressWarnings("FutureReturnValueIgnored") // a read that fails is repeated
final class RingChooser<V extends EntryMap<?, V>> {
  private final NodeContext node;
  private final TableKind<V> kind;
  private final Runnable onChange;
  private final Map<String, RingRuntime> all = new LinkedHashMap<>();
  private final Map<String, RingMember> possible = new LinkedHashMap<>();
  private final List<String> usable;
  private final String configured;
  private final String preferred;
  private final List<SavedRing> saved;
  private final boolean fixed;
  private final Map<String, CompletableFuture<?>> remote = new HashMap<>(); // first reads of tables
  private final List<KvStore.Watch> watches = new ArrayList<>();
  private Optional<String> kept = Optional.empty();
  private Set<String> claimed = Set.of(); // the rings that peers named at the last decision
  private boolean contacted;

  /**
   * Reads the saved tables, so it blocks.
   *
   * @param configuredName where the first entry is created, unless {@link UnvotedRings} objects
   * @param possibleNames the rings that can have the tables on this node
   * @param fixed whether only the configured one may be used
   * @param onChange runs on the loop when the choice may have changed
   */
  RingChooser(
      NodeContext node,
      Map<String, RingRuntime> rings,
      TableKind<V> kind,
      Optional<String> configuredName,
      List<String> possibleNames,
      boolean fixed,
      Runnable onChange) {
    this.node = node;
    this.kind = kind;
    this.onChange = onChange;
    this.fixed = fixed;
    UnvotedRings unvoted = new UnvotedRings(node, rings.values());
    this.configured = configuredName.map(this::keyOf).orElse("");
    this.preferred =
        configuredName
            .map(name -> keyOf(fixed ? name : unvoted.inPlaceOf(name, possibleNames)))
            .orElse("");
    Stream.concat(configuredName.stream(), rings.keySet().stream())
        .forEach(name -> {
          RingRuntime ring = Objects.requireNonNull(rings.get(name));
          if (all.putIfAbsent(keyOf(name), ring) == null && possibleNames.contains(name)) {
            possible.put(keyOf(name), ring.member());
          }
        });
    // Pools and elections prefer a ring in gossip to one in etcd or Consul.
    this.usable =
        possible.keySet().stream()
            .filter(it -> !fixed || it.equals(preferred))
            .sorted(Comparator.comparing(it -> kind.fenced() && place(it).gossip().isEmpty()))
            .toList();
    // A ring that this node can't use any more matters only if something is left in it, and
    // this node could grant it again in another ring.
    this.saved =
        (kind.staysTogether() ? SavedRing.find(node, kind) : List.<SavedRing>of())
            .stream()
                .filter(any -> !usable.isEmpty())
                .filter(it -> usable.contains(keyOf(it.name())) || !it.contents().isEmpty())
                .toList();
  }

  /** {@code onEntry} runs after each change of an instance, which may announce another choice. */
  void watch(Runnable onEntry) {
    possible.forEach((key, ring) -> {
      ring.listen(onChange);
      ring.listenToEntries(onEntry);
      ring.whenLoaded().thenRun(onChange);
      if (place(key).gossip().isEmpty() && hasChoice() && kind.staysTogether()) {
        kind.storedKeys(key)
            .forEach(table -> watches.add(place(key).store().watch(table, any -> {})));
        remote.put(key, read(key));
      }
    });
    node.gossip()
        .ifPresent(it ->
            it.store()
                .firstContact()
                .thenRun(() -> {
                  contacted = true;
                  onChange.run();
                }));
  }

  /** A watch doesn't tell a table that is empty from one that hasn't been read. */
  private CompletableFuture<?> read(String ring) {
    return CompletableFuture.allOf(
            kind.storedKeys(ring).stream()
                .map(table -> place(ring).store().latest(table).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new))
        .thenRun(onChange);
  }

  /** The result counts only once it is announced. */
  RingChoice.Result decide() {
    remote.replaceAll((ring, last) -> last.isCompletedExceptionally() ? read(ring) : last);
    RingChoice facts = facts();
    claimed = facts.peers().stream().map(RingChoice.Peer::ring).collect(Collectors.toSet());
    return kind.staysTogether() ? facts.decide() : facts.decideForNewJob();
  }

  void announce(RingChoice.Result choice) {
    boolean informed = isInformed();
    if (choice.claim() == Claim.USES && informed && usable.contains(choice.ring())) {
      kept = Optional.of(choice.ring());
    }
    // What only the disk says must not outweigh the peers that this node is about to meet.
    Claim claim = choice.claim() == Claim.USES && !informed ? Claim.WANTS : choice.claim();
    long announced = RingClaims.encode(choice.ring(), claim);
    for (RingRuntime ring : all.values()) {
      ring.member().lifecycler().ifPresent(it -> it.publish(kind.component(), announced));
    }
  }

  /** Whether this node has heard from its peers, or has loaded all rings that matter. */
  boolean isInformed() {
    return contacted || possible.values().stream().allMatch(RingMember::loaded);
  }

  private RingChoice facts() {
    Map<String, List<V>> tables = tables();
    Set<String> filled = new HashSet<>(tables.keySet());
    remote.keySet().stream().filter(this::hasStoredValues).forEach(filled::add);
    Set<String> known = new HashSet<>(all.keySet());
    known.addAll(tables.keySet());
    saved.forEach(it -> known.add(keyOf(it.name())));
    node.gossip()
        .ifPresent(it ->
            it.store().keyValues().stream()
                .filter(one -> one.value() instanceof RingDesc)
                .forEach(one -> known.add(one.key().name())));
    Map<String, Ring> views = new LinkedHashMap<>();
    possible.forEach((key, ring) -> views.put(key, ring.ring()));
    List<SavedRing> mine =
        saved.stream().filter(it -> !fixed || keyOf(it.name()).equals(preferred)).toList();
    return new RingChoice(
        configured,
        preferred,
        usable,
        kept,
        mine.stream().filter(SavedRing::filled).findFirst().map(it -> keyOf(it.name())),
        filled,
        node.self(),
        RingClaims.read(views, kind.component(), node.self().name(), known));
  }

  /** The tables that have entries. Gossip also brings those of rings that this node lacks. */
  private Map<String, List<V>> tables() {
    Map<String, List<V>> tables = new HashMap<>();
    node.gossip()
        .ifPresent(gossip ->
            gossip.store().keyValues().stream()
                .flatMap(it -> kind.ringOf(it.key()).stream())
                .distinct()
                .forEach(ring -> tables.put(ring, filled(gossip.store(), ring))));
    if (!kind.fenced()) {
      remote.keySet().forEach(ring -> tables.put(ring, filled(place(ring).store(), ring)));
    }
    tables.values().removeIf(List::isEmpty);
    return tables;
  }

  private boolean hasStoredValues(String ring) {
    return kind.storedKeys(ring).stream()
        .anyMatch(key -> !place(ring).store().get(key).isDeleted());
  }

  private List<V> filled(KvStore store, String ring) {
    return kind.keys(ring).stream().map(store::get).filter(it -> !it.entries().isEmpty()).toList();
  }

  /**
   * Before the first entry is created, this node must be sure that no other ring has one. Returns a
   * ring of which it can't tell yet. For jobs only those count in which another daemon may be
   * creating one, because the others are searched for the job's name.
   */
  Optional<String> unknownRing(String chosen) {
    for (String key : usable) {
      RingMember ring = Objects.requireNonNull(possible.get(key));
      CompletableFuture<?> read = remote.get(key);
      boolean known =
          ring.loaded()
              && ring.clusterFound()
              && (read == null || (read.isDone() && !read.isCompletedExceptionally()))
              && (ring.majority().isEmpty()
                  || ring.decider()
                      .flatMap(it -> it.leaderAt(node.world().nanoTime()))
                      .isPresent());
      if (!known && !key.equals(chosen) && (kind.staysTogether() || claimed.contains(key))) {
        return Optional.of(key);
      }
    }
    return Optional.empty();
  }

  boolean hasChoice() {
    return possible.size() > 1;
  }

  boolean isUsable(String ring) {
    return usable.contains(ring);
  }

  String preferred() {
    return preferred;
  }

  /** What the disk had when the daemon started. */
  List<SavedRing> saved() {
    return saved;
  }

  RingRuntime runtime(String ring) {
    return Objects.requireNonNull(all.get(ring));
  }

  private RingStore place(String ring) {
    return runtime(ring).store();
  }

  /** A ring that isn't configured is taken to have had the default key. */
  String keyOf(String name) {
    return node.config().rings().getOrDefault(name, Defaults.RING).storeKey(name);
  }

  String nameOf(String key) {
    String prefix = Defaults.RING.kvstore().prefix();
    return all.containsKey(key)
        ? place(key).ring()
        : Wording.shown(key.startsWith(prefix) ? key.substring(prefix.length()) : key);
  }

  void stop() {
    watches.forEach(KvStore.Watch::cancel);
  }
}
