package io.ringdaemon.daemon.peers;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.peers.RunningDaemon.Fitness;
import io.ringdaemon.daemon.peers.StoredAddresses.Entry;
import io.ringdaemon.election.Obstacle;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.peers.PeerMesh;
import io.ringdaemon.gossip.store.GossipKvStore;
import io.ringdaemon.internal.MeshState;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.store.RemoteKvStore;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.World;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Connects the daemons of one ring in etcd or Consul by gossip ({@code
 * memberlist.join_through_store}). It publishes this node's address in {@link StoredAddresses},
 * calls those that {@link Dialer} chooses, and applies {@link MeshJoin} and {@link CutOffRule}.
 *
 * <p><b>Threading:</b> confined to the loop, unless a method says otherwise. <b>Bounds:</b> one
 * timer.
 */
public final class StorePeers {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration IDLE_TICK = Duration.ofSeconds(1);
  private static final Duration BUSY_TICK = Duration.ofMillis(200);
  private static final Duration EXCHANGE_PAUSE = Duration.ofSeconds(1);
  private static final Duration WARN_AFTER = Duration.ofSeconds(20);

  /** The mesh's list of peers can be this old. */
  private static final Duration CONTACT_DELAY = Duration.ofSeconds(5);

  private static final int MISSED_PINGS = 6;

  private static final Obstacle CUT_OFF =
      new Obstacle(Obstacle.Kind.CUT_OFF, "doesn't reach most other daemons by gossip");

  /** What this daemon has for all its rings. */
  public record Node(
      World world, NodeLife self, DaemonConfig config, PeerMesh mesh, GossipKvStore gossip) {}

  private final World world;
  private final Node node;
  private final String self;
  private final KvStore store;
  private final RingMember member;
  private final Optional<Entry> own;
  private final List<StoredAddresses> addresses;
  private final RunningDaemons daemons;
  private final Dialer dialer;
  private final LostStoreReports lostStore;

  /** Why the last call of each address has failed; empty if it was answered. */
  private final Map<String, String> calls = BoundedMap.fifo(Mesh.MAX_MEMBERS);

  private Optional<CutOffRule> cutOff = Optional.empty(); // there once the ring has been read
  private long waitingSince;
  private long nextExchange;
  private long keysFineAt; // or when the whole store last had trouble
  private boolean synced;
  private boolean stopped;
  private volatile Optional<String> joining = Optional.of("waiting for the store");
  private volatile List<Finding> findings = List.of();

  /** {@code remotes}: the etcd or Consul behind {@code store}; both while the ring moves. */
  public StorePeers(Node node, KvStore store, List<RemoteKvStore> remotes, RingMember member) {
    this.world = node.world();
    this.node = node;
    this.self = node.self().name();
    this.store = store;
    this.member = member;
    long now = world.nanoTime();
    this.own = ownEntry();
    this.addresses =
        remotes.stream().map(it -> new StoredAddresses(it, member.config().key(), now)).toList();
    this.daemons = new RunningDaemons(self, it -> node.gossip().liveness().of(it).state());
    this.dialer = new Dialer(world.chance(), now);
    this.lostStore = new LostStoreReports(node, addresses, member.config().key());
    own.ifPresent(any -> lostStore.listen());
    this.waitingSince = now;
    this.nextExchange = now;
    this.keysFineAt = now;
    // A daemon that returns from a restart is ACTIVE with its first write, before the next tick.
    member.listen(() -> {
      if (cutOff.isEmpty()) {
        world.loop().execute(this::check);
      }
    });
    world.loop().execute(this::tick);
  }

  /**
   * A daemon with a ring of its own writes nothing into one that it only observes. That ring may
   * belong to another program, and be observed by other clusters too.
   */
  private Optional<Entry> ownEntry() {
    String address = node.mesh().self().address();
    if (member.lifecycler().isPresent()) {
      return Optional.of(new Entry(address, member.config().selfId()));
    }
    boolean registersElsewhere =
        node.config().rings().values().stream()
            .anyMatch(ring -> ring.register() && ring.kvstore().usesEtcdOrConsul());
    return registersElsewhere ? Optional.empty() : Optional.of(new Entry(address, ""));
  }

  /** What this daemon waits for before it serves applications; empty for good. Any thread. */
  public Optional<String> joining() {
    return joining;
  }

  /** Any thread. */
  List<Finding> findings() {
    return findings;
  }

  public void stop() {
    stopped = true;
    lostStore.stop();
  }

  private Optional<StoreTrouble> trouble() {
    return store.trouble(member.config().key());
  }

  private void tick() {
    boolean busy = true;
    try {
      busy = check();
    } finally {
      if (!stopped) {
        world.loop().after(busy ? BUSY_TICK : IDLE_TICK, this::tick);
      }
    }
  }

  /** Returns whether something is amiss, so that the next check should follow soon. */
  private boolean check() {
    if (stopped) {
      return false;
    }
    long now = world.nanoTime();
    boolean read = trouble().filter(it -> it.lastContact().isEmpty()).isEmpty();
    if (read && cutOff.isEmpty()) {
      cutOff = Optional.of(new CutOffRule(self, now));
      waitingSince = now;
    }
    lostStore.update(trouble().isEmpty(), now);
    Map<String, Entry> entries = new TreeMap<>();
    addresses.forEach(it -> entries.putAll(it.entries()));
    List<RunningDaemon> running =
        daemons.update(member.storedRing().instances(), id -> nodeOf(id, entries), now);
    Set<String> reached = names(true);
    List<Dialer.Target> targets = targets(entries, running, reached);
    dialer.due(targets, joining.isEmpty() ? reached.size() : 0, now).forEach(this::call);
    if (joining.isPresent()) {
      join(read, running, targets, now);
    }
    if (read) {
      keepAddresses(entries, running, reached, now);
    }
    cutOff.ifPresent(rule -> apply(rule, running, now));
    report(entries, now);
    return joining.isPresent()
        || running.stream().anyMatch(it -> !it.reached() || it.state() != MeshState.CONNECTED);
  }

  /** The process behind an instance, by its key. Its start is 0 until gossip has met it. */
  private Optional<NodeLife> nodeOf(String instance, Map<String, Entry> entries) {
    return entries.entrySet().stream()
        .filter(it -> it.getValue().instance().equals(instance))
        .map(it -> latestProcess(it.getKey()))
        .max(Comparator.comparingLong(NodeLife::life));
  }

  private NodeLife latestProcess(String name) {
    return node.mesh().peers().stream()
        .map(Peer::id)
        .filter(id -> id.name().equals(name))
        .max(Comparator.naturalOrder())
        .orElse(new NodeLife(name, 0));
  }

  /** The peers that are reachable, or else those that have left. */
  private Set<String> names(boolean reachable) {
    return node.mesh().peers().stream()
        .filter(it -> reachable ? it.state().reachable() : it.state() == PeerState.LEFT)
        .filter(it -> !Mesh.isOtherProgram(it.id()))
        .map(it -> it.id().name())
        .collect(Collectors.toSet());
  }

  private List<Dialer.Target> targets(
      Map<String, Entry> entries, List<RunningDaemon> running, Set<String> reached) {
    Set<String> runs = running.stream().map(it -> it.node().name()).collect(Collectors.toSet());
    List<Dialer.Target> targets = new ArrayList<>();
    entries.forEach((name, entry) -> {
      boolean mayRun = runs.contains(name) || entry.instance().isEmpty();
      if (mayRun && !reached.contains(name) && !name.equals(self)) {
        targets.add(new Dialer.Target(name, entry.address(), runs.contains(name)));
      }
    });
    return targets;
  }

  private void call(Dialer.Target target) {
    var _ =
        node.mesh()
            .contact(target.address(), target.node())
            .thenAccept(result -> calls.put(target.address(), result.reason()));
  }

  private void join(
      boolean read, List<RunningDaemon> running, List<Dialer.Target> targets, long now) {
    List<RunningDaemon> sources =
        running.stream().filter(it -> it.reached() && it.hasJoined()).toList();
    if (!sources.isEmpty() && now - nextExchange >= 0) { // also for news of who is dead
      nextExchange = now + EXCHANGE_PAUSE.toNanos();
      NodeLife source = sources.get(world.chance().nextInt(sources.size())).node();
      var _ = node.gossip().exchange(source).thenRun(() -> synced = true);
    }
    List<String> observers =
        targets.stream()
            .filter(it -> !it.runs() && calls.getOrDefault(it.address(), "").isEmpty())
            .map(Dialer.Target::node)
            .toList();
    joining =
        new MeshJoin(
                read,
                isAnnounced(),
                synced,
                node.gossip().firstContact().toCompletableFuture().isDone(),
                running,
                observers,
                Duration.ofNanos(now - waitingSince))
            .obstacle();
    if (joining.isEmpty()) {
      LOG.log(
          Level.INFO,
          "This daemon has joined the mesh. ring={0} peers={1}",
          member.ring().name(),
          names(true).size());
    }
  }

  private boolean isAnnounced() {
    boolean inRing =
        member.lifecycler().isEmpty()
            || member
                .ring()
                .instance(member.config().selfId())
                .filter(it -> it.desc().origin().node().equals(node.self()))
                .isPresent();
    return inRing
        && addresses.stream()
            .allMatch(it ->
                it.trouble().isEmpty()
                    && own.map(entry -> entry.equals(it.entries().get(self))).orElse(true));
  }

  /** Of the daemons that reach each other, the one with the lowest name removes keys. */
  private void keepAddresses(
      Map<String, Entry> entries, List<RunningDaemon> running, Set<String> reached, long now) {
    if (own.isEmpty()) {
      return;
    }
    Set<String> present = new HashSet<>(reached);
    present.add(self);
    running.forEach(it -> present.add(it.node().name()));
    boolean mayRemove =
        joining.isEmpty()
            && trouble().isEmpty()
            && reached.stream().noneMatch(it -> it.compareTo(self) < 0 && entries.containsKey(it));
    Set<String> left = names(false);
    for (StoredAddresses stored : addresses) {
      stored.publish(
          self, lostStore.hasLostStore() ? own.get().withoutStore(node.self()) : own.get(), now);
      stored.removeGone(present, left, mayRemove, now);
    }
  }

  private void apply(CutOffRule rule, List<RunningDaemon> running, long now) {
    Fitness fitness =
        member
            .storedRing()
            .instance(member.config().selfId())
            .map(Fitness::of)
            .orElse(Fitness.NONE);
    rule.update(running, fitness, joining.isEmpty(), isDeaf(), now);
    member
        .election()
        .ifPresent(it -> it.abstain(Optional.of(CUT_OFF).filter(any -> rule.givesWay())));
    member.lifecycler().ifPresent(it -> it.publish(MeshState.COMPONENT, rule.announcement()));
  }

  /**
   * A node pings one peer at a time. So in a large cluster it notices that all are silent long
   * before it suspects most of them.
   */
  private boolean isDeaf() {
    Duration pings = node.config().memberlist().pingInterval().multipliedBy(MISSED_PINGS);
    Instant lately = world.now().minus(pings).minus(CONTACT_DELAY);
    return node.mesh().unreachable().or(node.mesh()::oneWay).isPresent()
        || node.mesh().peers().stream().noneMatch(it -> it.lastContact().isAfter(lately));
  }

  private void report(Map<String, Entry> entries, long now) {
    List<Finding> found = new ArrayList<>();
    List<StoreTrouble> keys = addresses.stream().flatMap(it -> it.trouble().stream()).toList();
    if (keys.isEmpty() || trouble().isPresent()) {
      keysFineAt = now;
    } else if (now - keysFineAt >= WARN_AFTER.toNanos()) {
      keys.forEach(it -> found.add(unusableKeys(it)));
    }
    if (trouble().isEmpty()) { // otherwise the ring reports it, and its view is old
      lostStore.warning(member.ring().name(), entries).ifPresent(found::add);
      List<String> apart = daemons.outOfReach(now);
      if (!apart.isEmpty()) {
        found.add(outOfReach(apart, entries));
      } else if (now - waitingSince >= WARN_AFTER.toNanos()) {
        joining.map(this::stillJoining).ifPresent(found::add);
      }
    }
    if (found.size() > findings.size()) {
      found.forEach(it -> LOG.log(Level.WARNING, "{0} {1}", it.what(), it.action()));
    }
    findings = List.copyOf(found);
  }

  private Finding outOfReach(List<String> nodes, Map<String, Entry> entries) {
    String first = nodes.getFirst();
    Optional<String> address = Optional.ofNullable(entries.get(first)).map(Entry::address);
    String cause =
        address.map(it -> "is at " + it + lastFailure(it)).orElse("has no address in the store");
    boolean loopback =
        address.flatMap(HostPort::parse).filter(it -> HostPort.isLoopback(it.host())).isPresent();
    return new Finding(
        ProblemCode.GOSSIP_FAILING,
        Finding.Level.WARNING,
        "no gossip",
        "Gossip doesn't reach %s, although the ring %s shows %s running. %s %s."
            .formatted(
                Wording.names(nodes),
                member.ring().name(),
                nodes.size() == 1 ? "it" : "them",
                Wording.shown(first),
                cause),
        joining.isPresent()
            ? "This daemon refuses registrations, pools and elections until then."
            : "Registrations don't pass between them, and workers may not reach the leader.",
        "Open the gossip port between the hosts, and give all the same keys and cluster_label."
            + (loopback
                ? " Other hosts can't reach a loopback address: set memberlist.bind_addr."
                : ""));
  }

  private String lastFailure(String address) {
    String why = calls.getOrDefault(address, "");
    return why.isEmpty() ? "" : " (" + Printable.text(why) + ")";
  }

  private Finding stillJoining(String why) {
    return new Finding(
        ProblemCode.GOSSIP_FAILING,
        Finding.Level.WARNING,
        "no gossip",
        "This daemon hasn't joined the others of the ring %s: it is %s."
            .formatted(member.ring().name(), why),
        "It refuses registrations, pools and elections until then.",
        "If they have crashed, start or forget them, or wait for heartbeat_timeout.");
  }

  private static Finding unusableKeys(StoreTrouble trouble) {
    return new Finding(
        ProblemCode.STORE_UNAVAILABLE,
        Finding.Level.WARNING,
        "no addresses",
        Wording.stop("Gossip addresses can't be used: " + Printable.text(trouble.text())),
        "Daemons that start may not find each other.",
        "Check the right to read and write these keys. Delete a damaged one: its daemon writes it again.");
  }
}
