package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.config.KvStoreConfig;
import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingHistories;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.daemon.runtime.Stores;
import io.ringdaemon.gossip.replica.Replica;
import io.ringdaemon.kv.Quota;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.PeriodicTask;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Shows every ring and partition ring that is found in gossip, etcd or Consul and isn't configured.
 * This node only observes them.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@value #MAX_FOUND} rings.
 */
final class Discovery {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_FOUND = 200;
  private static final String USUAL_PREFIX = "collectors/";

  private final NodeContext node;
  private final Stores stores;
  private final Optional<StoreSearch> inStore;
  private final Daemon daemon;
  private final RingHistories histories;
  private final Set<String> known = new HashSet<>(); // keys
  private final PeriodicTask search;
  private final Map<String, DiscoveredPartitions> partitions = new LinkedHashMap<>(); // by name
  private @Nullable RingMember emptyRing;
  private boolean limitReported;

  /** {@code inStore}: empty to search gossip. */
  Discovery(
      NodeContext node,
      Stores stores,
      Optional<StoreSearch> inStore,
      Daemon daemon,
      RingHistories histories) {
    this.node = node;
    this.stores = stores;
    this.inStore = inStore;
    this.daemon = daemon;
    this.histories = histories;
    node.config().rings().forEach((name, ring) -> known.add(ring.storeKey(name)));
    node.config().partitionRings().forEach((name, ring) -> known.add(ring.storeKey(name)));
    search = PeriodicTask.startOnBeat(node.world().loop(), INTERVAL, this::search);
  }

  void stop() {
    search.stop();
  }

  private void search() {
    inStore
        .map(StoreSearch::rings)
        .orElseGet(this::inGossip)
        .forEach((key, kind) -> {
          if (known.contains(key)) {
            return;
          }
          if (known.size() >= MAX_FOUND) {
            reportLimit(key);
            return;
          }
          if (kind == RingKind.PARTITION_RING) {
            addPartitionRing(key);
          } else {
            addRing(key, kind == RingKind.RING_WITH_LEADER);
          }
          known.add(key);
        });
    partitions.values().forEach(DiscoveredPartitions::update);
  }

  private Map<String, RingKind> inGossip() {
    Map<String, RingKind> rings = new LinkedHashMap<>();
    for (Replica.KeyValue<?> found : node.gossip().orElseThrow().store().keyValues()) {
      String key = found.key().name();
      if (found.key().codec().quota() != Quota.APPLICATIONS
          && !known.contains(key)
          && key.length() <= RingConfig.MAX_KEY
          && !found.value().isDeleted()) {
        RingKind.of(found.value()).ifPresent(kind -> rings.put(key, kind));
      }
    }
    return rings;
  }

  private void reportLimit(String key) {
    if (!limitReported) {
      limitReported = true;
      String text =
          "There are more than %d rings: %s and others aren't shown. To see one of them, add it to rings with register: false."
              .formatted(MAX_FOUND, Printable.text(key));
      LOG.log(Level.WARNING, text);
      daemon.reportHiddenRings(text);
    }
  }

  private void addRing(String key, boolean elects) {
    String name = name(key, daemon.rings()::containsKey);
    RingRuntime ring = observe(stores.open(name, key, node.config().discovery().kvstore()), elects);
    ring.store()
        .gossip()
        .ifPresent(gossip -> {
          gossip.listenToLiveness(ring.member()::refresh);
          gossip.listenToReturns(
              back -> ring.member().removedAgain(back.key(), back.id(), back.peer()));
        });
    histories.follow(ring.store(), ring.member().history());
    ring.member().start();
    daemon.add(name, ring);
    LOG.log(
        Level.INFO,
        "A ring was found. ring={0} key={1} auto_forget={2}",
        name,
        key,
        node.config().autoForgets(name));
  }

  private RingRuntime observe(RingStore place, boolean elects) {
    RingConfig options = Defaults.observedRing(node.config(), place.ring(), place.key(), elects);
    return new RingRuntime(node, place, options, true, Optional.empty());
  }

  private void addPartitionRing(String key) {
    String name =
        name(key, it -> partitions.containsKey(it) || daemon.partitionRings().containsKey(it));
    RingStore place = stores.open(name, key, node.config().discovery().kvstore());
    partitions.put(name, new DiscoveredPartitions(node, daemon, place, this::emptyRing));
  }

  /** A ring without a name, which is kept nowhere and isn't shown. */
  private RingMember emptyRing() {
    if (emptyRing == null) {
      KvStoreConfig usual = Defaults.RING.kvstore();
      var memory =
          new KvStoreConfig(
              KvStoreConfig.Store.INMEMORY, "", usual.etcd(), usual.consul(), usual.multi());
      emptyRing =
          observe(stores.open("", /* key= */ "empty", memory), /* elects= */ false).member();
    }
    return emptyRing;
  }

  /**
   * The key without the usual prefix, so that it can be part of a URL, and isn't used yet. Another
   * prefix stays, because Mimir has two rings whose keys end with {@code /ring}.
   */
  private static String name(String key, Predicate<String> isUsed) {
    String rest = key.startsWith(USUAL_PREFIX) ? key.substring(USUAL_PREFIX.length()) : key;
    String first = rest.replaceAll("[^A-Za-z0-9._-]", "-");
    String name = first;
    for (int number = 2; isUsed.test(name); number++) {
      name = first + "-" + number;
    }
    return name;
  }
}
