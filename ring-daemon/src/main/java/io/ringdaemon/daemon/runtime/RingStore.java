package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.config.KvStoreConfig;
import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.node.Gossip;
import io.ringdaemon.daemon.node.PlainProblems;
import io.ringdaemon.gossip.store.GossipKvStore;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.store.Backend;
import io.ringdaemon.store.RemoteKvStore;
import io.ringdaemon.store.StoreLock;
import io.ringdaemon.store.consul.ConsulBackend;
import io.ringdaemon.store.consul.ConsulLock;
import io.ringdaemon.store.etcd.EtcdStore;
import io.ringdaemon.store.multi.MultiKvStore;
import io.ringdaemon.table.StoredEntries;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.table.internal.FencedStore;
import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.table.internal.ValueStore;
import io.ringdaemon.time.World;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Where a ring is kept.
 *
 * <p><b>Threading:</b> used on the loop, unless a method says otherwise.
 *
 * @param key under which it is stored
 * @param local the world of stores other than gossip
 * @param gossip there if gossip keeps the ring, alone or beside another store
 * @param locking the store whose lock its leader must hold, if there is one
 */
public record RingStore(
    String ring,
    String key,
    KvStoreConfig kvstore,
    KvStore store,
    World local,
    Optional<GossipKvStore> gossip,
    Optional<Backend> locking) {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.store");

  /** Before the key of a ring: where its candidates queue, outside every ring's prefix. */
  public static final String LOCKS = "ring-daemon/leader/";

  private static final String FULL =
      "This ring refuses new instances: it has 20,000, or all rings together take too much memory."
          + " Find out who registers so many, and forget them.";

  /** The ring's key in the gossip store, if it is kept there. Any thread. */
  Optional<String> gossipKey() {
    return gossip.map(any -> key);
  }

  /** The world for who writes the ring: where it is gossiped, the peers' clocks count too. */
  public World world() {
    return gossip.map(GossipKvStore::world).orElse(local);
  }

  /** The lock that its leader must hold; null where the store has none, and while it has two. */
  public @Nullable StoreLock lock(String candidate) {
    String at = LOCKS + key + "/";
    Backend backend = locking.orElse(null);
    if (backend instanceof EtcdStore etcd) {
      return etcd.lock(local, at, candidate);
    }
    return backend instanceof ConsulBackend consul
        ? new ConsulLock(local, consul, at + "lock", candidate)
        : null;
  }

  /** Where its tables are: in gossip, or else each in one value of the store. */
  public TableStore tables() {
    if (kvstore.store() == Store.MEMBERLIST) {
      return new TableStore.Gossiped(store, gossip.orElseThrow().courier());
    }
    return new TableStore.Values(
        store, store instanceof RemoteKvStore remote ? remote : ValueStore.IN_MEMORY);
  }

  /** The tables in etcd or Consul that only the holder of the ring's {@link #lock} changes. */
  TableStore fenced(StoreLock lock, GossipKvStore peers) {
    return new TableStore.Fenced(
        new FencedStore(local.loop(), backend(lock), peers.liveness(), (RemoteKvStore) store),
        peers.courier());
  }

  private TableBackend backend(StoreLock lock) {
    RemoteKvStore remote = (RemoteKvStore) store;
    return remote.tables(
        lock, this::reportRestore, what -> remote.damageNote(key).add(what, local.now()));
  }

  /** A table as one value; empty unless it has moved to {@code entries} in etcd or Consul. */
  public <V extends EntryMap<?, V>> CompletionStage<Optional<V>> folded(
      RingValue<V> table, RingValue<V> entries) {
    StoreLock unheld = lock("reader"); // only writes need it
    return unheld == null
        ? CompletableFuture.completedFuture(Optional.empty())
        : StoredEntries.read(backend(unheld), table.key(key), entries.key(key));
  }

  /** Whether the ring's jobs have left their one value, as far as this node has read it. */
  public boolean hasSealedJobs() {
    return remotes().stream().anyMatch(remote -> remote.isSealed(RingValue.JOBS.key(key)));
  }

  /** The etcd or Consul that has the ring; both while it moves from one to the other. */
  List<RemoteKvStore> remotes() {
    return (store instanceof MultiKvStore multi ? multi.stores() : List.of(store))
        .stream().filter(RemoteKvStore.class::isInstance).map(RemoteKvStore.class::cast).toList();
  }

  /**
   * What is known of the nodes behind the ring's entries. {@code peers}: this daemon's gossip, for
   * any ring.
   */
  Liveness liveness(Optional<Gossip> peers, boolean healthFromMesh) {
    if (gossip.isEmpty()) {
      return peers
          .<Liveness>map(it -> new InStore(it.store().liveness(), healthFromMesh))
          .orElse(Liveness.unknown());
    }
    Liveness mesh = gossip.get().liveness();
    return store instanceof MultiKvStore multi ? new BesideAnother(mesh, multi) : mesh;
  }

  /** Only heartbeats count while they arrive. */
  private record InStore(Liveness mesh, boolean healthFromMesh) implements Liveness {
    @Override
    public Optional<Liveness> healthMesh() {
      return Optional.of(mesh).filter(any -> healthFromMesh);
    }

    @Override
    public Report of(NodeLife node) {
      return Report.UNKNOWN;
    }

    @Override
    public Report ofLatestProcess(String node) {
      return mesh.ofLatestProcess(node);
    }

    @Override
    public boolean isLostByGossip(NodeLife node) {
      State state = node.known() ? mesh.of(node).state() : State.UNKNOWN;
      return state == State.DEAD || state == State.LEFT;
    }
  }

  /**
   * A ring that is moved between gossip and another store. Its instances write heartbeats; while
   * gossip is primary these don't count, for nodes that only gossip write none.
   */
  private record BesideAnother(Liveness mesh, MultiKvStore stores) implements Liveness {
    @Override
    public Report of(NodeLife node) {
      return mesh.of(node);
    }

    @Override
    public boolean replacesHeartbeats() {
      return stores.settings().primary().equals(Store.MEMBERLIST.word());
    }

    @Override
    public boolean full() {
      return mesh.full();
    }

    @Override
    public boolean reachesMost() {
      return mesh.reachesMost();
    }

    @Override
    public long heardOtherProgramsAt(long nanos) {
      return mesh.heardOtherProgramsAt(nanos);
    }

    @Override
    public int nodesBefore() {
      return mesh.nodesBefore();
    }

    @Override
    public Optional<Duration> restartAge(NodeLife process) {
      return mesh.restartAge(process);
    }

    @Override
    public List<NodeLife> savedPeers() {
      return mesh.savedPeers();
    }

    @Override
    public List<String> olderDaemons() {
      return mesh.olderDaemons();
    }

    @Override
    public boolean hasHadPeers() {
      return mesh.hasHadPeers();
    }

    @Override
    public OptionalLong clockAhead(String node) {
      return mesh.clockAhead(node);
    }

    @Override
    public OptionalLong timeAhead(String node) {
      return mesh.timeAhead(node);
    }
  }

  /** See {@link RemoteKvStore#allowReadOnly}. */
  void onlyObserve() {
    remotes().forEach(remote -> remote.allowReadOnly(key));
  }

  /** Two stores mirror only what is watched, and this node may run neither locks nor jobs. */
  void mirrorTables() {
    if (store instanceof MultiKvStore) {
      RingValue.TABLES.forEach(table -> mirror(table.key(key)));
    }
  }

  /** A write that changes nothing has the value mirrored now, and not at the next comparison. */
  private <V extends Mergeable<V>> void mirror(Key<V> table) {
    store.watch(table, value -> local.loop().execute(() -> store.cas(table, held -> held)));
  }

  /** Why the ring's view may not be the present one. Any thread. */
  public Optional<StoreTrouble> trouble() {
    return store.trouble(key);
  }

  /** What keeps the store from having the ring, with the age of what is shown. Any thread. */
  Optional<Finding> problem() {
    boolean full = gossip.filter(it -> it.isFull(key)).isPresent();
    return full
        ? Optional.of(
            PlainProblems.critical(ProblemCode.TABLE_FULL, FULL, "New hosts can't join.", ""))
        : trouble()
            .or(this::troubleOfOtherValues)
            .map(it -> PlainProblems.ofStore(it.sentence(local.now())));
  }

  /** A write of the leader, jobs or locks can fail although heartbeats are written. */
  private Optional<StoreTrouble> troubleOfOtherValues() {
    return RingValue.ALL.stream()
        .flatMap(value -> store.trouble(value.key(key).name()).stream())
        .filter(trouble -> trouble.lastContact().isPresent())
        .findFirst();
  }

  /**
   * Adds to the warning about a restore of the ring's store, on all hosts. Does nothing unless the
   * ring is in etcd or Consul alone.
   *
   * @param what went back, in at most 200 characters; it is shown in a list after "What went back:"
   */
  public void reportRestore(String what) {
    if (store instanceof RemoteKvStore remote) {
      remote.restoreNote(key).add(what, local.now());
    }
  }

  /**
   * Takes what may change while running from a configuration read anew: which store of a {@code
   * multi} is primary, and whether it mirrors.
   */
  void reload(KvStoreConfig next) {
    if (store instanceof MultiKvStore multi
        && next.store() == Store.MULTI
        && !multi.settings().equals(Stores.settings(next))) {
      if (!multi.has(next.multi().primary()) || !multi.has(next.multi().secondary())) {
        LOG.log(
            Level.WARNING,
            "A ring keeps its stores, because only a restart adds one. ring={0}",
            ring);
        return;
      }
      var _ =
          multi
              .use(Stores.settings(next))
              .exceptionally(failure -> {
                LOG.log(Level.WARNING, "A ring keeps its stores: {1}. ring={0}", ring, failure);
                return null;
              });
    }
  }
}
