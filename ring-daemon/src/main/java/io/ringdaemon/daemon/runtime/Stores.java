package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.KvStoreConfig;
import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.etcd.EtcdClusters;
import io.ringdaemon.daemon.etcd.EtcdGuard;
import io.ringdaemon.daemon.local.RealThreads;
import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.gossip.store.GossipKvStore;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.store.Backend;
import io.ringdaemon.store.RemoteKvStore;
import io.ringdaemon.store.Stored;
import io.ringdaemon.store.consul.ConsulBackend;
import io.ringdaemon.store.consul.ConsulConfig;
import io.ringdaemon.store.etcd.EtcdConfig;
import io.ringdaemon.store.etcd.EtcdStore;
import io.ringdaemon.store.multi.MultiKvStore;
import io.ringdaemon.table.StoredMap;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * The stores of a daemon's rings. Rings that are kept at the same place share a store and its
 * connections.
 *
 * <p><b>Threading:</b> one thread, not the loop; what it opens is used on the loop.
 */
public final class Stores {
  private final World world;
  private final Optional<GossipKvStore> gossip;
  private final Metrics metrics;
  private final KvStore memory;
  private final BiFunction<String, List<String>, EtcdGuard> guards;
  private final StoreCredentials credentials;

  /** The mesh whose trusted time counts for all stores; empty if the host's clock does. */
  private final Optional<GossipKvStore> clock;

  /** By the options of a store of that kind. */
  private final Map<Record, Remote> remotes = new LinkedHashMap<>();

  private final Map<KvStoreConfig.Etcd, EtcdGuard> guarded = new HashMap<>();

  private record Remote(Backend backend, RemoteKvStore store) {}

  /** {@code gossip}: there if {@link DaemonConfig#gossips}. */
  public Stores(World world, Optional<GossipKvStore> gossip, Metrics metrics) {
    this(
        world,
        RealThreads.INSTANCE,
        gossip,
        false,
        (ring, endpoints) -> new EtcdGuard(world, EtcdGuard.Saved.NOTHING, endpoints),
        metrics);
  }

  /**
   * For a daemon.
   *
   * @param sharesTime the mesh has the daemons of the stored rings, and compares their clocks
   * @param guards see {@link EtcdClusters#guardFor}
   */
  public Stores(
      World world,
      Threads threads,
      Optional<GossipKvStore> gossip,
      boolean sharesTime,
      BiFunction<String, List<String>, EtcdGuard> guards,
      Metrics metrics) {
    this.credentials = new StoreCredentials(threads);
    this.guards = guards;
    this.clock = gossip.filter(any -> sharesTime);
    this.world = clock.map(GossipKvStore::world).orElse(world);
    this.gossip = gossip;
    this.metrics = metrics;
    this.memory = new InMemoryKvStore(this.world);
  }

  /** Where a ring is kept. Connects to nothing yet. */
  public RingStore open(String ring, String key, KvStoreConfig kvstore) {
    if (kvstore.used().contains(Store.ETCD)) {
      keepInEtcd(ring, key, kvstore.etcd());
    }
    return new RingStore(
        ring,
        key,
        kvstore,
        kvstore.store() == Store.MULTI ? multi(ring, kvstore) : one(ring, kvstore.store(), kvstore),
        world,
        gossip.filter(any -> kvstore.used().contains(Store.MEMBERLIST)),
        switch (kvstore.store()) {
          case ETCD -> Optional.of(etcd(ring, kvstore.etcd()).backend());
          case CONSUL -> Optional.of(consul(kvstore.consul()).backend());
          default -> Optional.empty();
        });
  }

  /**
   * A map with a key for each entry, in etcd or Consul. On the loop.
   *
   * @param memory that it may take, in bytes
   */
  public <T> StoredMap<T> map(KvStoreConfig kvstore, StoredMap.ValueCodec<T> codec, long memory) {
    if (kvstore.store() == Store.ETCD) {
      keepInEtcd("", kvstore.prefix(), kvstore.etcd());
    }
    Remote remote =
        kvstore.store() == Store.ETCD ? etcd("", kvstore.etcd()) : consul(kvstore.consul());
    return remote.store().map(kvstore.prefix(), codec, memory);
  }

  public StoreCredentials credentials() {
    return credentials;
  }

  /** The connections to etcd that are open so far. */
  public List<EtcdStore> etcds() {
    return remotes.values().stream()
        .map(Remote::backend)
        .filter(EtcdStore.class::isInstance)
        .map(EtcdStore.class::cast)
        .toList();
  }

  private KvStore one(String ring, Store store, KvStoreConfig kvstore) {
    return switch (store) {
      case MEMBERLIST -> gossip.orElseThrow();
      case INMEMORY -> memory;
      case ETCD -> etcd(ring, kvstore.etcd()).store();
      case CONSUL -> consul(kvstore.consul()).store();
      case MULTI -> throw new IllegalStateException("no store of kind " + store);
    };
  }

  private KvStore multi(String ring, KvStoreConfig kvstore) {
    Map<String, KvStore> both = new LinkedHashMap<>();
    kvstore.used().forEach(store -> both.put(store.word(), one(ring, store, kvstore)));
    return new MultiKvStore(world, both, settings(kvstore), metrics);
  }

  static MultiKvStore.Settings settings(KvStoreConfig kvstore) {
    KvStoreConfig.Multi multi = kvstore.multi();
    return new MultiKvStore.Settings(multi.primary(), multi.mirrorEnabled(), multi.mirrorTimeout());
  }

  private void keepInEtcd(String ring, String key, KvStoreConfig.Etcd options) {
    Backend backend = etcd(ring, options).backend();
    // Any key would show the revision. This one doesn't exist, and the daemon may read it.
    guard(ring, options).keep(key, () -> backend.read(key + "/revision").thenApply(Stored::asOf));
  }

  private EtcdGuard guard(String ring, KvStoreConfig.Etcd options) {
    return guarded.computeIfAbsent(options, same -> guards.apply(ring, options.endpoints()));
  }

  /** {@code ring}: that needs it; empty for a map. */
  private Remote etcd(String ring, KvStoreConfig.Etcd options) {
    return remotes.computeIfAbsent(
        options,
        same -> {
          EtcdConfig config = StoreOptions.etcd(options);
          Backend backend = EtcdStore.open(config, guard(ring, options).trust());
          credentials.watch(
              backend, options.passwordFile(), options::secret, config.password(), config.tls());
          return remote(
              backend, options.maxRetries(), RemoteKvStore.Settings.DEFAULTS.conflictPause());
        });
  }

  private Remote consul(KvStoreConfig.Consul options) {
    return remotes.computeIfAbsent(
        options,
        same -> {
          ConsulConfig config = StoreOptions.consul(options);
          Backend backend = new ConsulBackend(world, config);
          credentials.watch(
              backend, options.aclTokenFile(), options::secret, config.token(), config.tls());
          return remote(
              backend, RemoteKvStore.Settings.DEFAULTS.maxAttempts(), options.casRetryDelay());
        });
  }

  private Remote remote(Backend backend, int maxAttempts, Duration conflictPause) {
    Duration silence = RemoteKvStore.Settings.DEFAULTS.maxSilence();
    var settings = new RemoteKvStore.Settings(maxAttempts, silence, conflictPause);
    RemoteKvStore store = new RemoteKvStore(world, backend, settings, metrics);
    clock.ifPresent(store::useClockOf);
    return new Remote(backend, store);
  }

  /** Ends watches and connections. Blocks for a moment. */
  public void stop() {
    credentials.stop();
    world.loop().execute(() -> remotes.values().forEach(one -> one.store().stop()));
    remotes.values().forEach(one -> one.backend().close());
  }
}
