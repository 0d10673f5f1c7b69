package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.JoinResult;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.MeshException;
import io.ringdaemon.gossip.mesh.MeshProblem;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.security.Credentials;
import io.ringdaemon.gossip.mesh.security.KeyRing;
import io.ringdaemon.gossip.mesh.security.SecretFileException;
import io.ringdaemon.gossip.mesh.security.TlsCredentials;
import io.ringdaemon.gossip.mesh.security.WatchedFiles;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.AdvertiseAddress;
import io.ringdaemon.gossip.mesh.wire.HostNetwork;
import io.ringdaemon.gossip.mesh.wire.MeshMetrics;
import io.ringdaemon.gossip.mesh.wire.NetworkServices;
import io.ringdaemon.gossip.mesh.wire.TaskRunner;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a mesh that doesn't depend on its protocol: which address to advertise, the list of
 * peers, the search for new and lost ones, credentials, and problems. Its {@link MeshEngine} talks
 * to peers and detects failures.
 *
 * <p><b>Threading:</b> the methods of {@link Mesh} may be called from any thread. Everything else
 * is confined to the loop, unless noted.
 */
public final class PeerMesh implements Mesh {
  private static final int MAX_SAVED_WITHOUT_JITTER = 10;
  private static final Duration GOODBYE_TIMEOUT = Duration.ofMillis(500);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final Duration CREDENTIALS_INTERVAL = Duration.ofSeconds(10);
  private static final Duration RECOGNITION_TIMEOUT = Duration.ofSeconds(2);
  private static final String NOT_SET_UP = "nobody has run \"ring-daemon init\" on this host";
  private static final JoinResult NOT_THERE = JoinResult.failed("no node of that name answers");

  /** After a longer pause of the loop, peers may have removed this node, and its view is old. */
  private static final Duration MAX_PAUSE = Duration.ofMillis(250);

  private static final Logger LOG = LoggerFactory.getLogger(Mesh.class);

  private enum Phase {
    NEW,
    RUNNING,
    LEAVING,
    STOPPED
  }

  private final MeshConfig config;
  private volatile ClusterLabel label;
  private final World world;
  private final NetworkServices services;
  private final MeshMetrics metrics;
  private final TaskRunner tasks;
  private final PeerTable peers;
  private final Problems problems;
  private final RoundTrips roundTrips;
  private final NodeLife id;
  private final MeshEngine engine;
  private final HostNetwork network;
  private final WatchedFiles<Credentials> credentials;
  private final Resolver resolver;
  private final Rejoin rejoin;
  private final JoinRequests joins;
  private final NameConflicts nameConflicts;
  private final SavedPeers savedPeers;
  private final ClusterMembership membership;
  private final FormerPeers former;
  private final HostIdentities identities;
  private final AddressWatch addressWatch;
  private final Map<String, JoinResult> failures = BoundedMap.fifo(LostPeers.MAX); // by address
  private final OlderPeers older = new OlderPeers();
  private final LogLimiter logLimiter = new LogLimiter();
  private final SuspicionsOfSelf suspicionsOfSelf = new SuspicionsOfSelf();
  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile Optional<String> refusal = Optional.empty();
  private boolean hasChanges = true; // a peer or a connection changed
  private List<String> savedNames = List.of();
  private int quietSeconds;
  private long lastCheck;
  private long lastCredentialCheck;
  private @Nullable PeriodicTask checks;
  private @Nullable Listener listener;
  private Phase phase = Phase.NEW;
  private volatile Peer self;

  public PeerMesh(
      MeshConfig config,
      World world,
      Metrics registry,
      PeerMemory memory,
      NetworkServices services,
      HostNetwork network,
      Function<MeshEngine.Context, MeshEngine> protocol) {
    this.config = config;
    this.world = world;
    this.services = services;
    this.network = network;
    id = new NodeLife(config.nodeName(), config.life());
    peers = new PeerTable(world, id, this::onPeerChanged);
    metrics = new MeshMetrics(registry, peers::snapshot);
    registry.gauge(
        TlsCredentials.EXPIRY_METRIC,
        TlsCredentials.EXPIRY_HELP,
        this::certificateExpiry,
        "use",
        "gossip");
    tasks = new TaskRunner(config.nodeName(), services, metrics);
    credentials =
        new WatchedFiles<>(
            new WatchedFiles.Content<>(config.security().protection(), new Credentials.None(), ""));
    resolver = new Resolver(world, services);
    problems = new Problems(world, config);
    roundTrips = new RoundTrips(world, config.pingInterval());
    former = new FormerPeers(config.seeds());
    identities = new HostIdentities(world);
    engine =
        protocol.apply(
            new MeshEngine.Context(
                config, world, metrics, tasks, peers, problems, roundTrips, new Events()));
    rejoin =
        new Rejoin(
            world,
            config,
            resolver,
            peers,
            problems,
            new Rejoin.Contacts() {
              @Override
              public void seed(String address, Runnable reached) {
                former.onSeed(address);
                invite(address, Wire.Delivery.of(() -> onLoop(reached), loss -> {}));
              }

              @Override
              public void peer(String address, String name) {
                var _ = recall(address, name);
              }

              @Override
              public boolean isWorthCalling(String address) {
                return mayConnect(address);
              }
            });
    joins = new JoinRequests(world, resolver, this::invite);
    nameConflicts = new NameConflicts(peers, engine::probe);
    savedPeers = new SavedPeers(world, services, memory);
    membership = new ClusterMembership(config.clusterLabel());
    label = new ClusterLabel(config.clusterLabel(), !config.security().anyLabel());
    addressWatch = new AddressWatch(world, network, services, tasks, problems);
    self = selfAt(config.bindHost() + ":" + config.bindPort());
  }

  /** Contacts whoever has an address that an operator has chosen. */
  private void invite(String address, Wire.Delivery delivery) {
    identities.invite(address);
    engine.contact(address, delivery);
  }

  /**
   * Contacts a node that has written its address and name into a shared store, once. It may have
   * lost its disk since this node last met it. On the loop.
   */
  public CompletionStage<JoinResult> contact(String address, String name) {
    identities.invite(address);
    return recall(address, name);
  }

  /** Contacts the node at an address only if it has this name: it may be another cluster's now. */
  private CompletionStage<JoinResult> recall(String address, String name) {
    if (former.contains(address, name)) {
      return CompletableFuture.completedFuture(
          JoinResult.failed("it belongs to this node's former cluster"));
    }
    return engine
        .hasName(address, name, RECOGNITION_TIMEOUT)
        .thenApply(same -> {
          if (same && running()) {
            engine.contact(address, Wire.Delivery.IGNORED);
          }
          return same ? JoinResult.ANSWERED : failures.getOrDefault(address, NOT_THERE);
        });
  }

  @Override
  public Peer self() {
    return self;
  }

  @Override
  public List<Peer> peers() {
    return peers.snapshot();
  }

  @Override
  public int reachablePeers() {
    return peers.reachable();
  }

  @Override
  public List<String> olderDaemons() {
    return older.names();
  }

  @Override
  public boolean hasHadPeers() {
    return membership.record().isPresent();
  }

  @Override
  public List<String> savedPeers() {
    return savedNames;
  }

  @Override
  public List<MeshProblem> problems() {
    return Stream.of(
            credentialProblem().map(MeshProblem::failing).stream(),
            problems.current().stream(),
            engine.problems().stream(),
            roundTrips.problem(peers.snapshot()).map(MeshProblem::failing).stream())
        .flatMap(found -> found)
        .toList();
  }

  @Override
  public Optional<String> clusterTrouble() {
    return membership
        .trouble(rejoin.hasSeeds(self.address()), problems.excludedBySeed())
        .or(former::trouble)
        .or(this::awaitedSetup);
  }

  private Optional<String> awaitedSetup() {
    return Optional.of(NOT_SET_UP)
        .filter(any ->
            config.withoutSeeds() == MeshConfig.WithoutSeeds.WAITS
                && !hasHadPeers()
                && savedNames.isEmpty());
  }

  /** The {@link #clusterTrouble} of a node that its seeds refuse. Any thread. */
  public Optional<String> refusal() {
    return refusal;
  }

  private void noteRefusal() {
    refusal = membership.refusal(problems.excludedBySeed());
  }

  /**
   * Completes on the loop, with the reason, if a new mesh would advertise a better address. Peers
   * know a process by its address, so that of this one can't change.
   */
  public CompletionStage<String> addressOutdated() {
    return addressWatch.outdated();
  }

  @Override
  public Optional<String> unreachable() {
    return engine.unreachable();
  }

  @Override
  public Optional<String> oneWay() {
    return engine.oneWay();
  }

  /** The shared keys in use; empty with TLS or without protection. Any thread. */
  public Optional<KeyRing> keys() {
    return credentials.value() instanceof KeyRing keys ? Optional.of(keys) : Optional.empty();
  }

  private double certificateExpiry() {
    return credentials.value() instanceof TlsCredentials tls
        ? tls.notAfter().getEpochSecond()
        : Double.NaN;
  }

  private Optional<String> credentialProblem() {
    if (!credentials.failure().isEmpty()) {
      return Optional.of(
          credentials.failure() + ": what was read before stays in use, fix the file");
    }
    Instant now = world.now();
    return credentials.value() instanceof TlsCredentials tls && tls.expiresSoon(now)
        ? Optional.of(
            "this node's TLS certificate "
                + (tls.notAfter().isBefore(now)
                    ? "ended at " + tls.notAfter() + ": peers refuse it, renew it"
                    : "ends at " + tls.notAfter() + ": renew it"))
        : Optional.empty();
  }

  @Override
  public void send(NodeLife to, byte[] message) {
    byte[] copy = message.clone();
    onLoop(() ->
        peers
            .reachableAddress(to)
            .filter(address -> running())
            .ifPresentOrElse(
                address -> engine.send(address, copy), () -> metrics.dropped("unreachable")));
  }

  @Override
  public CompletionStage<Boolean> sendBulk(NodeLife to, byte[] message) {
    Optional<String> address = peers.reachableAddress(to).filter(any -> running());
    if (address.isEmpty()) {
      metrics.dropped("unreachable");
      return CompletableFuture.completedFuture(false);
    }
    return engine.sendBulk(address.get(), message);
  }

  /** See {@link RoundTrips#of}. Any thread. */
  public Optional<Duration> roundTrip(Peer peer) {
    return roundTrips.of(peer);
  }

  /** The name of the node through which messages go to this peer; empty if none. Any thread. */
  public Optional<String> relayTo(Peer peer) {
    return peer.state().reachable() ? engine.relayTo(peer.address()) : Optional.empty();
  }

  @Override
  public void testPath(NodeLife peer) {
    if (running()) {
      peers.reachableAddress(peer).ifPresent(engine::testPath);
    }
  }

  @Override
  public void reconnect(NodeLife peer) {
    onLoop(() -> peers.reachableAddress(peer).ifPresent(engine::reconnect));
  }

  @Override
  public CompletionStage<Boolean> probe(NodeLife peer, Duration limit) {
    Duration timeout = Collections.min(List.of(limit, config.pingInterval()));
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    onLoop(() ->
        peers
            .lastAddress(peer)
            .filter(address -> running())
            .ifPresentOrElse(
                address -> engine.probe(peer, address, timeout).thenAccept(answer::complete),
                () -> answer.complete(false)));
    return answer;
  }

  @Override
  public CompletionStage<Map<String, JoinResult>> join(List<String> seeds) {
    CompletableFuture<Map<String, JoinResult>> answered = new CompletableFuture<>();
    List<String> wanted = seeds.stream().distinct().toList();
    onLoop(() -> {
      if (running()) {
        rejoin.joined(wanted.stream().filter(seed -> Seed.parse(seed).isPresent()).toList());
        joins.join(wanted, answered);
      } else {
        Map<String, JoinResult> refused = new LinkedHashMap<>();
        wanted.forEach(
            seed -> refused.put(seed, JoinResult.failed("this node is starting or leaving")));
        answered.complete(refused);
      }
    });
    return answered;
  }

  @Override
  public void forget(NodeLife peer) {
    onLoop(() -> peers.forget(peer));
  }

  /**
   * Changes the cluster label, and reads certificates and keys again. Connections are kept unless
   * their label no longer fits or their key was removed; peers then connect again. Fails with
   * {@link MeshException} if a file can't be used, and then changes nothing. Whether TLS, shared
   * keys or neither is used can't be changed.
   */
  public CompletionStage<Void> secure(String clusterLabel, MeshConfig.Security security) {
    if (!security.protection().getClass().equals(config.security().protection().getClass())) {
      throw new IllegalArgumentException("TLS or keys can't be turned on or off while running");
    }
    CompletableFuture<Void> done = new CompletableFuture<>();
    try {
      services
          .blocking()
          .execute(() -> {
            try {
              credentials.use(WatchedFiles.read(security.protection()));
              useCredentials();
              world
                  .loop()
                  .execute(() -> {
                    engine.label(clusterLabel, security.anyLabel());
                    membership.rename(clusterLabel);
                    label = new ClusterLabel(clusterLabel, !security.anyLabel());
                    savedPeers.changed();
                    done.complete(null);
                  });
            } catch (RuntimeException e) {
              done.completeExceptionally(new MeshException(String.valueOf(e.getMessage()), e));
            }
          });
    } catch (RejectedExecutionException e) {
      done.completeExceptionally(new MeshException("the mesh is stopping, or too busy", e));
    }
    return done;
  }

  /** As of the last {@link #secure}. Any thread. */
  public ClusterLabel label() {
    return label;
  }

  private void useCredentials() {
    services.use(credentials.value());
    if (!(credentials.value() instanceof Credentials.None)) {
      LOG.info("This node's gossip uses {}.", credentials.value().description());
      credentialProblem().ifPresent(LOG::warn);
    }
  }

  private void checkCredentials() {
    if (credentials.check()) {
      useCredentials();
    }
  }

  @Override
  public CompletionStage<Void> leave() {
    onLoop(() -> {
      if (!running()) {
        end();
        return;
      }
      phase = Phase.LEAVING;
      world.loop().after(GOODBYE_TIMEOUT, this::end);
      engine.sendGoodbyes(peers.reachableAddresses()).thenRun(() -> onLoop(this::end));
    });
    return ended;
  }

  @Override
  public CompletionStage<Void> stop() {
    onLoop(this::end);
    return ended;
  }

  private void end() {
    if (phase == Phase.STOPPED) {
      return;
    }
    boolean begun = phase != Phase.NEW;
    phase = Phase.STOPPED;
    if (checks != null) {
      checks.stop();
    }
    rejoin.stop();
    joins.stop();
    if (begun) {
      engine.stop();
    }
    fail("the mesh was stopped before it had started", new IllegalStateException());
  }

  @Override
  public CompletionStage<Void> start(Listener meshListener) {
    offLoop(() -> {
      try {
        credentials.use(WatchedFiles.read(config.security().protection()));
        services.use(credentials.value());
        credentialProblem().ifPresent(LOG::warn);
        resolve(config.bindHost(), host -> bind(host, meshListener));
      } catch (SecretFileException e) {
        fail(String.valueOf(e.getMessage()), e);
      }
    });
    return started;
  }

  private void bind(InetAddress host, Listener meshListener) {
    engine
        .bind(Address.of(host, 1).ip().getHostAddress(), config.bindPort())
        .whenComplete((port, e) -> {
          if (e == null) {
            advertise(host, port, meshListener);
          } else {
            fail(e instanceof MeshException ? String.valueOf(e.getMessage()) : cannotListen(e), e);
          }
        });
  }

  private void advertise(InetAddress bound, int port, Listener meshListener) {
    int shown = config.advertisePort() == 0 ? port : config.advertisePort();
    if (!config.advertiseHost().isEmpty()) {
      offLoop(() ->
          resolve(
              config.advertiseHost(),
              ip -> {
                addressWatch.watchConfigured(config.advertiseHost(), ip, config.followsName());
                begin(Address.of(ip, shown), meshListener);
              }));
    } else if (AdvertiseAddress.needed(bound)) {
      onLoop(() ->
          resolver
              .resolve(config.seeds())
              .thenAccept(
                  seeds -> offLoop(() -> advertiseByRoute(bound, shown, seeds, meshListener))));
    } else {
      offLoop(() -> {
        addressWatch.watchBound(bound);
        begin(Address.of(bound, shown), meshListener);
      });
    }
  }

  private void advertiseByRoute(
      InetAddress bound, int port, Map<String, Resolver.Resolved> seeds, Listener meshListener) {
    AdvertiseAddress.choose(bound, Resolver.addresses(seeds), network)
        .ifPresentOrElse(
            chosen -> {
              Address address = Address.of(chosen.ip(), port);
              LOG.info(
                  "This node advertises {}: {}. node={}", address, chosen.why(), config.nodeName());
              addressWatch.watchChosen(bound, chosen);
              begin(address, meshListener);
            },
            () ->
                fail(
                    "listening on all addresses ("
                        + config.bindHost()
                        + "), but this host has no address that peers could connect to; set"
                        + " memberlist.advertise_addr",
                    new IllegalStateException()));
  }

  private void begin(Address address, Listener meshListener) {
    if (!address.dialable()) {
      fail("peers can't connect to " + address, new IllegalArgumentException());
      return;
    }
    savedPeers.load(loaded -> {
      if (phase != Phase.NEW) {
        return; // stopped meanwhile
      }
      phase = Phase.RUNNING;
      listener = meshListener;
      self = selfAt(address.toString());
      former.load(loaded); // before the first call is answered
      identities.load(loaded.identities());
      engine.introduce(address);
      engine.label(config.clusterLabel(), config.security().anyLabel());
      lastCheck = world.nanoTime();
      checks = PeriodicTask.startOnBeat(world.loop(), CHECK_INTERVAL, this::checkEverySecond);
      findPeers(loaded);
      LOG.debug("The mesh has started. node={} life={} address={}", id.name(), id.life(), address);
      started.complete(null);
    });
  }

  private void findPeers(PeerMemory.Saved loaded) {
    membership.load(loaded.cluster());
    savedNames =
        loaded.names().values().stream()
            .filter(name -> !name.isEmpty() && !name.equals(id.name()))
            .distinct()
            .sorted()
            .limit(LostPeers.MAX)
            .toList();
    int saved = loaded.addresses().size();
    // Short, because the ring doesn't wait: a node that stays alone for too long leads alone.
    long maxMillis = Math.min(1_000, 20L * saved);
    boolean manyAddresses = saved > MAX_SAVED_WITHOUT_JITTER;
    Duration jitter =
        manyAddresses ? Duration.ofMillis(world.chance().nextLong(maxMillis)) : Duration.ZERO;
    world
        .loop()
        .after(
            jitter,
            () -> {
              rejoin.start(loaded);
              resolver.resolve(config.seeds()).thenAccept(this::startEngine);
            });
  }

  private void startEngine(Map<String, Resolver.Resolved> found) {
    problems.onResolved(found);
    Set<String> seeds = new LinkedHashSet<>();
    found.values().forEach(resolved -> seeds.addAll(resolved.addresses()));
    seeds.remove(self.address());
    seeds.forEach(former::onSeed);
    List<String> sampled = Resolver.sample(seeds, Resolver.SAMPLE, world.chance());
    if (running()) {
      sampled.forEach(identities::invite);
      engine.start(sampled);
    }
  }

  /** While nothing changes, most checks run only every five seconds. */
  private void checkEverySecond() {
    long now = world.nanoTime();
    Duration pause = Duration.ofNanos(now - lastCheck).minus(CHECK_INTERVAL);
    lastCheck = now;
    if (pause.compareTo(MAX_PAUSE) > 0) {
      LOG.warn(
          "This node was paused for {} ms, and contacts its peers again. node={}",
          pause.toMillis(),
          id.name());
      rejoin.onPause();
    }
    engine.check();
    rejoin.callAbsent();
    older.check(now).forEach(address -> engine.contact(address, Wire.Delivery.IGNORED));
    if (!hasChanges && ++quietSeconds % 5 != 0) {
      return;
    }
    hasChanges = false;
    peers.showDuplicates();
    roundTrips.retain(peers.snapshot());
    peers.refresh();
    if (now - lastCredentialCheck >= CREDENTIALS_INTERVAL.toNanos() - CHECK_INTERVAL.toNanos() / 2
        && !(credentials.value() instanceof Credentials.None)) {
      lastCredentialCheck = now;
      tasks.offLoop(this::checkCredentials);
    }
    if (!rejoin.hasSeeds(self.address())) {
      former.stayed();
    }
    noteRefusal();
    addressWatch.check(!peers.alone() && !engine.missesCalls(), rejoin.seedAddresses());
    problems.refresh(peers, self.address(), rejoin.interval(), clusterTrouble().isEmpty());
    savedPeers.save(this::toSave);
  }

  private PeerMemory.Saved toSave() {
    PeerMemory.Saved saved = former.toSave(rejoin.toSave(membership.record()));
    return saved.withIdentities(identities.toSave(saved.addresses()));
  }

  /** A node of another cluster would report each attempt, or join the two clusters. */
  private boolean mayConnect(String address) {
    return running()
        && !address.equals(self.address())
        && !former.contains(address, "")
        && failures.getOrDefault(address, NOT_THERE).kind() != JoinResult.Kind.EXCLUDED;
  }

  /** Whether the mesh has started and isn't leaving. */
  private boolean running() {
    return phase == Phase.RUNNING;
  }

  private void onPeerChanged(Peer peer) {
    hasChanges = true;
    LOG.debug(
        "A peer has changed. peer={} life={} address={} to={}",
        peer.id().name(),
        peer.id().life(),
        peer.address(),
        peer.state());
    savedPeers.changed();
    Listener meshListener = listener;
    if (meshListener != null) {
      tasks.run(() -> meshListener.peerChanged(peer));
    }
  }

  private Peer selfAt(String address) {
    Instant now = world.now();
    return new Peer(
        id,
        address,
        PeerState.ALIVE,
        now,
        now,
        config.zone(),
        config.httpAddress(),
        config.release());
  }

  private void onLoop(Runnable task) {
    if (world.loop().inside()) {
      task.run();
    } else {
      world.loop().execute(task);
    }
  }

  private void offLoop(Runnable task) {
    try {
      services.blocking().execute(task);
    } catch (RejectedExecutionException e) {
      fail("the mesh has been stopped", e);
    }
  }

  private void resolve(String host, Consumer<InetAddress> then) {
    try {
      then.accept(services.lookup(host)[0]);
    } catch (UnknownHostException e) {
      fail("unknown host " + host + ": give an address of this machine", e);
    }
  }

  private String cannotListen(Throwable cause) {
    return "cannot listen on "
        + config.bindHost()
        + ":"
        + config.bindPort()
        + " ("
        + cause.getMessage()
        + "): choose a free port and an address of this host with --bind, or with"
        + " memberlist.bind_addr and bind_port";
  }

  /** Closes the network. The message is for {@link #start}, unless that has completed. */
  private void fail(String message, Throwable cause) {
    services.close().thenRun(() -> ended.complete(null));
    started.completeExceptionally(new MeshException(message, cause));
  }

  /** What the engine asks and reports. */
  public final class Events {
    private Events() {}

    /** See {@link Mesh#self}. */
    public Peer self() {
      return self;
    }

    /** Whether the mesh has started and isn't leaving. */
    public boolean running() {
      return PeerMesh.this.running();
    }

    /** Whether to accept what the node at this address sends unasked; its name may be empty. */
    public boolean admits(String address, String name) {
      boolean ignored = former.contains(address, name);
      if (ignored && logLimiter.allows(address, world.nanoTime())) {
        LOG.info("A peer is ignored: it belongs to this node's former cluster. peer={}", address);
      }
      return !ignored;
    }

    /** See {@link HostIdentities}. */
    public long identity() {
      return identities.own();
    }

    /** See {@link HostIdentities#expectedAt}. */
    public long expectedAt(String address) {
      return identities.expectedAt(address);
    }

    /** See {@link HostIdentities#isSavedPeer}. */
    public boolean isSavedPeer(Hello peer) {
      return identities.isSavedPeer(peer.getIdentity());
    }

    /** Whether a call is for this host, and not for an earlier one at its address. */
    public boolean isCalledHost(Hello caller) {
      boolean hasNoCluster =
          !hasHadPeers()
              && !rejoin.hasSeeds(self.address())
              && config.withoutSeeds() != MeshConfig.WithoutSeeds.ASKS_STORE;
      boolean isCalled = identities.accepts(caller, hasNoCluster);
      if (!isCalled && logLimiter.allows(caller.getAddress(), world.nanoTime())) {
        LOG.info(
            "A call is ignored: it is for an earlier host at this address. peer={}",
            caller.getAddress());
      }
      return isCalled;
    }

    /** A peer that was reached at {@code address} has introduced itself. */
    public void onHello(Hello peer, String address) {
      if (identities.onIntroduced(peer.getAddress(), peer.getIdentity()) && hasHadPeers()) {
        savedPeers.changed();
      }
      hasChanges = true;
      former.onContact(peer.getAddress(), peer.getName());
      peers.onHello(peer);
      older.onAccepted(peer.getAddress());
      failures.remove(address);
      problems.answered(address);
    }

    /** See {@link Mesh#hasHadPeers}. */
    public boolean hasHadPeers() {
      return PeerMesh.this.hasHadPeers();
    }

    /** No connection to an address could be made. */
    public void onUnreachable(String address, String why) {
      hasChanges = true;
      problems.unreachable(address, why);
      onFailedCall(address, JoinResult.failed(why));
    }

    /** See {@link Problems#refused}. */
    public void onRefused(String address, String why, boolean excluded) {
      hasChanges = true;
      problems.refused(address, why, excluded);
      noteRefusal();
      onFailedCall(
          address,
          excluded ? new JoinResult(JoinResult.Kind.EXCLUDED, why) : JoinResult.failed(why));
    }

    /**
     * This node has refused a daemon because its release is too old. That doesn't exclude this node
     * from its cluster, even if the daemon is its only seed.
     */
    public void onOlderDaemon(Hello peer, String why) {
      older.onRefused(peer.getAddress(), peer.getName(), world.nanoTime());
      onRefused(peer.getAddress(), why, /* excluded= */ false);
    }

    private void onFailedCall(String address, JoinResult why) {
      failures.put(address, why);
      joins.failed(address, why);
    }

    /** Peers suspected this node, although it is alive. */
    public void onSuspected() {
      if (suspicionsOfSelf.add(world.nanoTime())) {
        problems.report(
            Problems.DIAL_BACK + self.address(),
            "peers suspect this node again and again: they can't connect to "
                + self.address()
                + ", so this node may miss what they send. Set memberlist.advertise_addr to an"
                + " address that they reach, and open its port");
      }
    }

    /** Open connections stopped working, but new ones work. This host may have a new address. */
    public void onConnectionsBroken() {
      addressWatch.doubt();
    }

    /** An address leads to this node. */
    public void onConnectedToSelf(String address) {
      rejoin.addOwnAddress(address);
      onFailedCall(address, JoinResult.failed("that is this node itself"));
    }

    /** A member answers. Returns other members at the same address, which are now DEAD. */
    public List<Member> onAdded(Member member) {
      membership.met();
      noteRefusal();
      former.onMet();
      identities.onMet();
      identities.onIntroduced(member.address(), peers.identityOf(member.id()));
      nameConflicts.onContact(member);
      List<Member> replaced = peers.onContact(member);
      rejoin.onSettled(member.address());
      problems.answered(member.address());
      savedPeers.changed();
      return replaced;
    }

    /** A member has failed. */
    public void onFailed(Member member) {
      peers.onGone(member.id(), PeerState.DEAD);
      if (peers.left(member.id())) {
        rejoin.onSettled(member.address());
      } else if (peers.reachableAt(member.address()).isEmpty()) {
        rejoin.lost(member);
      }
    }

    /** A member said that it leaves. */
    public void onLeft(String memberId, String address) {
      peers.onGone(memberId, PeerState.LEFT);
      rejoin.onSettled(address);
      savedPeers.changed();
    }

    /** Passes a message of the application on. */
    public void deliver(NodeLife from, byte[] message) {
      Listener meshListener = listener;
      if (meshListener != null && running()) {
        tasks.run(() -> meshListener.received(from, message));
      }
    }

    /** Passes a message of another program on. */
    public void deliverFromOthers(NodeLife from, byte[] message) {
      Listener meshListener = listener;
      if (meshListener != null && running()) {
        tasks.run(() -> meshListener.receivedFromOthers(from, message));
      }
    }

    /** See {@link Listener#sharedState}. */
    public Supplier<byte[]> sharedState() {
      Listener meshListener = listener;
      return meshListener == null ? () -> new byte[0] : meshListener.sharedState();
    }

    /** Passes the state of another program on; see {@link Listener#receivedState}. */
    public void deliverState(NodeLife from, byte[] state, boolean first) {
      Listener meshListener = listener;
      if (meshListener != null && running() && state.length > 0) {
        tasks.run(() -> meshListener.receivedState(from, state, first));
      }
    }
  }
}
