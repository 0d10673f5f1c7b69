package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.config.PartitionRingConfig;
import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.daemon.runtime.NodeContext;
import io.ringdaemon.daemon.runtime.PartitionRuntime;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.Stores;
import io.ringdaemon.gossip.replica.Replica;
import io.ringdaemon.gossip.store.GossipKvStore;
import io.ringdaemon.kv.Quota;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.PeriodicTask;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Shows every ring and partition ring that is found in gossip and isn't configured. This node only
 * observes them.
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
  private final GossipKvStore gossip;
  private final Daemon daemon;
  private final Set<String> known = new HashSet<>(); // keys
  private final PeriodicTask search;
  private boolean limitReported;

  Discovery(NodeContext node, Stores stores, GossipKvStore gossip, Daemon daemon) {
    this.node = node;
    this.stores = stores;
    this.gossip = gossip;
    this.daemon = daemon;
    node.config().rings().forEach((name, ring) -> known.add(ring.storeKey(name)));
    node.config().partitionRings().forEach((name, ring) -> known.add(ring.storeKey(name)));
    search = PeriodicTask.start(node.world(), INTERVAL, 0.1, this::search);
  }

  void stop() {
    search.stop();
  }

  private void search() {
    for (Replica.KeyValue<?> found : gossip.keyValues()) {
      String key = found.key().name();
      if (found.key().codec().quota() == Quota.APPLICATIONS
          || known.contains(key)
          || key.length() > RingConfig.MAX_KEY
          || found.value().isDeleted()) {
        continue;
      }
      if (known.size() >= MAX_FOUND) {
        reportLimit(key);
        return;
      }
      if (found.value() instanceof RingDesc ring) {
        addRing(key, ring);
      } else if (found.value() instanceof PartitionRingDesc partitions) {
        ringOfOwners(partitions).ifPresent(ring -> addPartitionRing(key, ring));
      }
    }
  }

  private void reportLimit(String key) {
    if (!limitReported) {
      limitReported = true;
      String text =
          "There are more than %d rings in gossip: %s and others aren't shown. To see one of them, add it to rings with register: false."
              .formatted(MAX_FOUND, Printable.text(key));
      LOG.log(Level.WARNING, text);
      daemon.reportHiddenRings(text);
    }
  }

  private void addRing(String key, RingDesc found) {
    boolean elects =
        found.instances().stream()
            .anyMatch(one -> one.versions().containsKey(InstanceDesc.LEADER_POLICY));
    String name = name(key, daemon.rings());
    boolean forgets = node.config().autoForgets(name);
    RingConfig options = Defaults.observedRing(key, elects, forgets);
    RingRuntime ring =
        new RingRuntime(
            node, stores.open(name, key, options.kvstore()), options, true, Optional.empty());
    gossip.listenToLiveness(ring.member()::refresh);
    gossip.listenToReturns(back -> ring.member().removedAgain(back.key(), back.id(), back.peer()));
    ring.member().start();
    daemon.add(name, ring);
    known.add(key);
    LOG.log(Level.INFO, "found ring={0} key={1} auto_forget={2}", name, key, forgets);
  }

  private void addPartitionRing(String key, String instances) {
    PartitionRingConfig options = Defaults.observedPartitionRing(key, instances);
    String name = name(key, daemon.partitionRings());
    PartitionRuntime ring =
        new PartitionRuntime(
            node,
            stores.open(name, key, options.kvstore()),
            options,
            Objects.requireNonNull(daemon.rings().get(instances)).member());
    daemon.add(name, ring);
    known.add(key);
    LOG.log(Level.INFO, "found partition_ring={0} key={1} ring={2}", name, key, instances);
  }

  /** The ring that contains an owner; empty until there is one. */
  private Optional<String> ringOfOwners(PartitionRingDesc partitions) {
    Set<String> owners = new HashSet<>();
    partitions.owners().stream().map(OwnerDesc::instance).forEach(owners::add);
    return daemon.rings().entrySet().stream()
        .filter(ring -> owners.stream().anyMatch(ring.getValue().member().ring()::hasInstance))
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /**
   * The key without the usual prefix, so that it can be part of a URL, and isn't used yet. Another
   * prefix stays, because Mimir has two rings whose keys end with {@code /ring}.
   */
  private static String name(String key, Map<String, ?> used) {
    String rest = key.startsWith(USUAL_PREFIX) ? key.substring(USUAL_PREFIX.length()) : key;
    String first = rest.replaceAll("[^A-Za-z0-9._-]", "-");
    String name = first;
    for (int number = 2; used.containsKey(name); number++) {
      name = first + "-" + number;
    }
    return name;
  }
}
