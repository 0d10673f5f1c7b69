package io.ringdaemon.gossip.sim;

import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.election.LeaderRecordCodec;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.gossip.store.GossipKvStore;
import io.ringdaemon.gossip.wire.MessageCodec;
import io.ringdaemon.internal.MeshState;
import io.ringdaemon.internal.StoreOption;
import io.ringdaemon.job.JobCodec;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.kv.Key;
import io.ringdaemon.lifecycle.Lifecycler;
import io.ringdaemon.lifecycle.LifecyclerConfig;
import io.ringdaemon.lifecycle.Phase;
import io.ringdaemon.lock.LockContext;
import io.ringdaemon.lock.LockMember;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.lock.LockView;
import io.ringdaemon.lock.SavedLocks;
import io.ringdaemon.lock.internal.StrongTable;
import io.ringdaemon.member.ApplicationRing;
import io.ringdaemon.member.PartitionMember;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.model.ApplicationRingCodec;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.partition.PartitionRingCodec;
import io.ringdaemon.pool.PoolCodec;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.PoolMember;
import io.ringdaemon.registration.Registrar;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.table.NoDisk;
import io.ringdaemon.table.SimStore;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.table.internal.FencedStore;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import io.ringdaemon.vote.FirstVoters;
import io.ringdaemon.vote.StampedList;
import io.ringdaemon.vote.Vote;
import io.ringdaemon.vote.VoterList;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * One life of a node with its part in the ring: a real store, lifecycler and election over the
 * simulated mesh. The faults that befall one node are methods here; those of the network are {@link
 * SimulatedMesh}'s.
 */
public final class SimNode {
  static final Key<RingDesc> RING = new Key<>("collectors/default", RingCodec.INSTANCE);
  static final Key<LockTable> LOCKS =
      new Key<>("collectors/default/locks", LockTableCodec.INSTANCE);
  static final Key<LeaderRecord> LEADER =
      new Key<>("collectors/default/leader", LeaderRecordCodec.INSTANCE);

  /** How long tokens must be undisputed before their instance is ACTIVE. */
  static final Duration OBSERVE_PERIOD = Duration.ofSeconds(1);

  /**
   * What an instance that comes or goes costs for each other one: a view of 1,000 x 512 tokens is
   * built in 15 ms (scripts/bench build). So a store rests between the changes of a large ring.
   */
  private static final Duration VIEW = Duration.ofNanos(15_000);

  /** Stores don't rest in smaller rings. */
  private static final int LARGE = 200;

  private static final MessageCodec CODEC =
      new MessageCodec(List.of(RingCodec.INSTANCE, LeaderRecordCodec.INSTANCE));

  private final Simulation sim;
  private final String name;
  private final Disk disk;
  private final VirtualTime.Node loop;
  private final Mesh mesh;
  private final Gauges gauges = new Gauges();
  private final GossipKvStore store;
  private final Optional<SimStore.Client> client;
  private final TableStore tableStore;
  private final boolean knowsOnlyValues;
  private final long diedWithEpoch;
  private final Optional<Tokens> diedWithTokens;
  private RingMember member;
  private FirstVoters firstVoters;
  private boolean promised;
  private Registrar registrar;
  private final Map<String, ApplicationRing> applications = new HashMap<>();
  private JobMember jobs;
  private final Map<PoolKind, PoolMember> pools = new EnumMap<>(PoolKind.class);
  private RingDesc seen = RingDesc.EMPTY;
  private boolean left;
  private boolean leaving;
  private Supplier<CompletionStage<?>> beforeLeaving = () -> CompletableFuture.completedFuture("");
  final Invariants.Memory memory = new Invariants.Memory();

  SimNode(Simulation sim, String name, Disk disk, Duration skew, Set<String> seeds) {
    this.sim = sim;
    this.name = name;
    this.disk = disk;
    knowsOnlyValues = sim.withOnlyValues.contains(name);
    diedWithEpoch = disk.epoch().orElse(0);
    diedWithTokens = disk.tokens();
    loop = sim.time().node();
    loop.skew(skew);
    disk.mount(loop);
    mesh = sim.network.join(name, loop, seeds, disk);
    store =
        new GossipKvStore(
            loop.world(),
            mesh,
            sim.config().gossip(),
            List.of(
                sim.codec(),
                LeaderRecordCodec.INSTANCE,
                PartitionRingCodec.INSTANCE,
                LockTableCodec.INSTANCE,
                JobCodec.INSTANCE,
                PoolCodec.INSTANCE,
                ApplicationRingCodec.INSTANCE),
            gauges,
            disk.clockStore());
    client = Optional.ofNullable(sim.store).map(it -> it.connect(name, loop));
    tableStore =
        client
            .<TableStore>map(it ->
                new TableStore.Fenced(
                    new FencedStore(loop, it, store.liveness(), it.values()), store.courier()))
            .orElseGet(this::gossiped);
  }

  private TableStore gossiped() {
    return new TableStore.Gossiped(store, store.courier());
  }

  void begin() {
    loop.enter(() -> {
      store.watch(RING, this::buildView);
      member = new RingMember(memberConfig(), surroundings());
      member.lifecycler().ifPresent(lifecycler -> lifecycler.restartGrace(sim.restartGrace));
      store.listenToLiveness(member::refresh);
      registrar =
          new Registrar(
              store.world(),
              mesh.self().id(),
              store,
              store.liveness(),
              16 << 20,
              (ring, event) -> {});
      registrar.listen(ring -> applications.put(ring.ring().name(), ring));
      store.listenToLiveness(registrar::refresh);
      store.listenToUnwatchedKeys(registrar::onKey);
      member.whenLoaded().thenRun(registrar::onClusterKnown);
      store.start().thenRun(member::start);
    });
  }

  private void buildView(RingDesc ring) {
    int size = ring.entries().size();
    if (size >= LARGE && ring.replacedSince(seen).isEmpty()) {
      loop.work(VIEW.multipliedBy(size));
    }
    seen = ring;
  }

  private RingMember.Config memberConfig() {
    SimConfig config = sim.config();
    LifecyclerConfig lifecycle =
        new LifecyclerConfig(
            name,
            name + ":80",
            "",
            new NodeLife(name, life()),
            config.tokens(),
            OBSERVE_PERIOD,
            Duration.ZERO,
            Duration.ofSeconds(2),
            true,
            versions());
    return new RingMember.Config(
        config.options(),
        RING.name(),
        name,
        Optional.of(lifecycle).filter(any -> !sim.witnesses.contains(name)),
        Optional.of(config.election()),
        config.autoForget());
  }

  private Map<Long, Long> versions() {
    Map<Long, Long> versions = new HashMap<>();
    if (client.isPresent() && !knowsOnlyValues) {
      versions.put(MeshState.COMPONENT, MeshState.JOINING);
    }
    if (sim.withJobEntries.contains(name)) {
      versions.putAll(StoreOption.announcement(Set.of(StoreOption.JOBS_AS_ENTRIES)));
    }
    return versions;
  }

  private RingMember.Context surroundings() {
    return new RingMember.Context(
        store.world(),
        store,
        store.liveness(),
        disk.tokenStore(),
        disk.epochStore(),
        mesh::probe,
        store.courier(),
        client.isPresent() ? client.get() : vote().orElse(null),
        gauges,
        event -> {});
  }

  /** Without voters it waits for the first. */
  private Optional<Vote> vote() {
    VoterList configured = new VoterList(sim.voters);
    Optional<StampedList> list =
        sim.voters.isEmpty()
            ? disk.vote().flatMap(FirstVoters::promisedIn)
            : Optional.of(StampedList.configured(configured));
    if (list.isEmpty()) {
      var context =
          new FirstVoters.Context(
              store.world(),
              this::ring,
              this::nodeAt,
              store.courier(),
              disk.voteStore(loop),
              Optional.empty(),
              () -> promised = true);
      firstVoters = new FirstVoters(RING.name(), context, disk.vote());
    }
    return list.map(first ->
        new Vote(
            new Vote.Context(
                store.world(),
                RING.name(),
                mesh.self().id(),
                this::nodeAt,
                store.courier(),
                disk.voteStore(loop),
                sim.patience),
            first,
            configured));
  }

  private Optional<NodeLife> nodeAt(String voter) {
    return Stream.concat(Stream.of(mesh.self()), mesh.peers().stream())
        .filter(peer -> peer.id().name().equals(voter) && peer.state().reachable())
        .map(Peer::id)
        .findFirst();
  }

  FirstVoters firstVoters() {
    return firstVoters;
  }

  /** Whether it has saved first voters in this life, and so must restart. */
  boolean hasPromised() {
    return promised;
  }

  /** Takes part in a partition ring, whose owners are the nodes' instances. On its loop. */
  PartitionMember partitions(PartitionMember.Ownership ownership) {
    PartitionMember partitions =
        new PartitionMember(
            store.world(),
            "partitions",
            store,
            "collectors/partitions",
            Optional.of(ownership),
            member,
            store.courier(),
            gauges,
            event -> {});
    partitions.start();
    beforeLeaving = partitions::leave;
    return partitions;
  }

  /** Takes part in the ring's locks. On its loop. */
  LockMember locks(Consumer<LockView.Step> listener) {
    return locks(Optional.empty(), listener);
  }

  /** Keeps the voters' copy of the locks. On the loop. */
  StrongTable<LockTable> strongLocks(boolean option) {
    return new StrongTable<>(
        store.world(), mesh.self().id(), member, store.courier(), LOCKS, disk.lockDisk(), option);
  }

  LockMember locks(Optional<StrongTable<LockTable>> strong, Consumer<LockView.Step> listener) {
    return new LockMember(
        new LockContext(
            store.world(),
            gossiped(),
            LOCKS,
            new NodeLife(name, life()),
            16 << 20,
            new NoDisk<>(LockTable.EMPTY),
            SavedLocks.NONE,
            strong),
        member,
        gauges,
        listener);
  }

  /** Takes part in the ring's jobs. */
  JobMember jobs() {
    if (jobs == null) {
      loop.enter(() ->
          jobs =
              new JobMember(
                  store.world(),
                  knowsOnlyValues ? values() : tableStore,
                  mesh.self().id(),
                  member,
                  disk.jobDisk()));
    }
    return jobs;
  }

  private TableStore values() {
    var values = client.orElseThrow().values();
    return new TableStore.Values(values, values);
  }

  /** Takes part in the ring's pools. */
  PoolMember pools() {
    return pools(PoolKind.POOL);
  }

  PoolMember pools(PoolKind kind) {
    if (!pools.containsKey(kind)) {
      loop.enter(() ->
          pools.put(
              kind,
              new PoolMember(
                  kind, store.world(), tableStore, mesh.self().id(), member, disk::poolDisk)));
    }
    return pools.get(kind);
  }

  Registrar registrar() {
    return registrar;
  }

  /** Empty unless it follows a ring of applications with this name. */
  Optional<ApplicationRing> applications(String ring) {
    return Optional.ofNullable(applications.get(ring)).filter(it -> !it.stopped());
  }

  public String name() {
    return name;
  }

  /** When this life began, in milliseconds by its clock. */
  long life() {
    return mesh.self().id().life();
  }

  public VirtualTime.Node loop() {
    return loop;
  }

  public Disk disk() {
    return disk;
  }

  public Gauges gauges() {
    return gauges;
  }

  public GossipKvStore store() {
    return store;
  }

  public RingMember member() {
    return member;
  }

  /** Neither killed nor gone; it may be frozen, or leaving. */
  public boolean running() {
    return !loop.dead() && !left;
  }

  /** Running, and not asked to leave. */
  public boolean staying() {
    return running() && !leaving;
  }

  public Ring ring() {
    return member.ring();
  }

  public RingDesc desc() {
    return store.get(RING);
  }

  public Leadership leadership() {
    return member.leadership().orElseThrow();
  }

  /** Whether it leaves the lead to others because of its stalls, for up to ten minutes. */
  boolean holdsBack() {
    long stallLevel = 0x7374616cL; // docs/dev/formats.md
    return ring()
        .instance(name())
        .filter(it -> it.desc().versions().getOrDefault(stallLevel, 0L) == 2)
        .isPresent();
  }

  /** Whether it would say now that it leads. */
  public boolean leads() {
    return leadership().selfLeads(loop.nanoTime());
  }

  public Phase phase() {
    return member.lifecycler().map(Lifecycler::phase).orElseGet(Phase.Pending::new);
  }

  public boolean sees(String id) {
    return ring().instance(id).isPresent();
  }

  /** Its view of an instance, which must be there. */
  public Instance view(String id) {
    return ring().instance(id).orElseThrow(() -> new AssertionError(name + " does not see " + id));
  }

  int listedPeers() {
    return mesh.peers().size();
  }

  /** Tokens on the disk when this life began. */
  Optional<Tokens> diedWithTokens() {
    return diedWithTokens;
  }

  /** The epoch on the disk when this life began. */
  long diedWithEpoch() {
    return diedWithEpoch;
  }

  /** kill -9. */
  public void kill() {
    sim.absences().away(name);
    loop.kill();
    mesh.stop();
  }

  /** SIGTERM: leaves the ring, then the mesh; {@link #running} is false when it has ended. */
  public void leave() {
    end(() ->
        registrar
            .depart(Duration.ZERO)
            .thenCompose(done -> beforeLeaving.get())
            .thenCompose(done -> member.leave()));
  }

  /** SIGUSR1: the same, but it announces a restart. */
  public void announceRestart() {
    end(() -> member.restart().runAfterBoth(registrar.depart(sim.restartGrace), () -> {}));
  }

  /** It announces a restart, and then neither ends nor leaves the mesh. */
  public void announceRestartAndHang() {
    end(() -> member.restart().thenCompose(done -> new CompletableFuture<>()));
  }

  private void end(Supplier<CompletionStage<Void>> departure) {
    leaving = true;
    sim.absences().removedOnPurpose(name);
    loop.execute(() ->
        departure
            .get()
            .thenRun(() -> sim.absences().away(name))
            .thenCompose(done -> store.drained())
            .thenCompose(done -> mesh.leave())
            .thenRun(() -> {
              left = true;
              loop.kill();
            }));
  }

  /** SIGSTOP, and SIGCONT after {@code duration}. */
  public void freeze(Duration duration) {
    standStill(duration, loop::freeze);
  }

  /** Its host is suspended, and resumed after {@code duration}. */
  public void suspend(Duration duration) {
    standStill(duration, loop::suspend);
  }

  private void standStill(Duration duration, Consumer<Duration> how) {
    sim.absences().away(name);
    how.accept(duration);
    sim.mesh().changed((MeshEnd) mesh);
    sim.time().after(duration.plusNanos(1), this::woke);
  }

  private void woke() {
    if (running() && !loop.frozen()) {
      sim.absences().back(name);
      sim.mesh().changed((MeshEnd) mesh);
    }
  }

  /** Sets the clock of its host; lives after this one have it too. */
  public void skew(Duration skew) {
    sim.skew(name, skew);
    loop.skew(skew);
  }

  /** What its clock shows. */
  Instant clock() {
    return sim.time().now().plus(loop.skew());
  }

  /** Forgets instances, as somebody asking this node would. */
  public void forget(String... ids) {
    sim.steadyLead().disturbed();
    List.of(ids).forEach(sim.absences()::removedOnPurpose);
    loop.execute(() -> member.forget(List.of(ids), true, "test"));
  }

  /** Changes its instance's read-only flag, if it has registered. */
  public void readOnly(boolean on) {
    loop.execute(() -> member.lifecycler().orElseThrow().readOnly(on, ring -> true));
  }

  /** Sends all others what no store of ours would, as a hostile member might. */
  public void say(Message message) {
    byte[] bytes = CODEC.encode(message, sim.time().now());
    loop.execute(() -> mesh.peers().forEach(peer -> mesh.send(peer.id(), bytes)));
  }

  /** Changes the ring behind everybody's back. */
  public void write(UnaryOperator<RingDesc> change) {
    sim.steadyLead().disturbed();
    loop.execute(() -> store.cas(RING, change));
  }

  @Override
  public String toString() {
    return name;
  }
}
