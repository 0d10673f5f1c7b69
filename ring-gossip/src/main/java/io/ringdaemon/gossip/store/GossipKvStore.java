package io.ringdaemon.gossip.store;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.peers.LogLimiter;
import io.ringdaemon.gossip.replica.Directive;
import io.ringdaemon.gossip.replica.Directive.BroadcastSoon;
import io.ringdaemon.gossip.replica.Directive.Contacted;
import io.ringdaemon.gossip.replica.Directive.Delayed;
import io.ringdaemon.gossip.replica.Directive.NotifyWatchers;
import io.ringdaemon.gossip.replica.Directive.RefusedDates;
import io.ringdaemon.gossip.replica.Directive.Send;
import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.gossip.replica.Message.Updates;
import io.ringdaemon.gossip.replica.Replica;
import io.ringdaemon.gossip.replica.Replica.EventTime;
import io.ringdaemon.gossip.replica.Update;
import io.ringdaemon.gossip.wire.DskitCodec;
import io.ringdaemon.gossip.wire.MessageCodec;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.Watchers;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.ClockReading;
import io.ringdaemon.time.internal.ClockStore;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.TrustedClock;
import io.ringdaemon.time.internal.WorkQueue;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A key-value store replicated by gossip. Passes events to a {@link Replica} and executes its
 * directives over a {@link Mesh}. A compare-and-set never conflicts, because each node changes only
 * its own copy; all other nodes merge the change.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> those of the replica, of the {@link
 * Outbox} and of the mesh's send queues.
 */
public final class GossipKvStore implements KvStore, Mesh.Listener {
  private static final System.Logger LOG = System.getLogger(GossipKvStore.class.getName());
  private static final Duration BROADCAST_DELAY = Duration.ofMillis(10);
  private static final Duration COMPARE_INTERVAL = Duration.ofMillis(500);

  /** Replicas are compared for this long after a change. */
  private static final long COMPARE_AFTER_CHANGE = Duration.ofSeconds(30).toNanos();

  private static final Duration CLOCK_INTERVAL = Duration.ofSeconds(1);

  /** Also before the first purge, which must not rely on a clock that no peer has confirmed. */
  private static final Duration MIN_PURGE_PAUSE = Duration.ofSeconds(50);

  private static final Duration DRAIN_TIMEOUT = Duration.ofMillis(500);
  private static final Duration NEW_PEERS_DELAY = Duration.ofMillis(350);
  private static final int NEW_PEERS_PER_SECOND = 3;
  private static final int MAX_TOMBSTONES = 10_000;
  private static final int MAX_WAITING_ANSWERS = 200;
  private static final int MAX_AWAITED_EXCHANGES = 64;

  /** Watchers that take longer than this get at most a fifth of the loop's time. */
  private static final long SLOW_WATCHER = Duration.ofMillis(2).toNanos();

  private final World world;
  private final Mesh mesh;
  private final TrustedClock clocks;
  private final GossipConfig config;
  private final MessageCodec codec;
  private final List<String> codecIds;
  private final DskitCodec dskit;
  private final Replica replica;
  private final MeshLiveness liveness;
  private final RestartAges restarts = new RestartAges();
  private final MeshCourier courier;
  private final Outbox outbox;
  private final WorkQueue work;
  private final Deque<Directive> answers = new ArrayDeque<>(); // each has a task in the lane GOSSIP
  private final Routing routing;
  private final GossipMetrics metrics;
  private final GossipDelay delay;
  private final ExchangeMonitor monitor;
  private final FirstContact firstContact;
  private final MessageHistory history = new MessageHistory();
  private final Map<String, WatchedKey<?>> watched = new TreeMap<>();
  private final List<Consumer<Peer>> peerListeners = new ArrayList<>();
  private final List<Consumer<String>> nodeListeners = new ArrayList<>();
  private final List<Consumer<Key<?>>> keyListeners = new ArrayList<>();
  private final List<Consumer<BroughtBack>> returnListeners = new ArrayList<>();
  private final RepeatedRemovals removals = new RepeatedRemovals();

  /** Keys whose entries with impossible timestamps will be removed again soon. */
  private final Set<String> scheduledRemovals = new HashSet<>();

  private final Set<NodeLife> newPeers = new LinkedHashSet<>();
  private final Map<NodeLife, CompletableFuture<Void>> awaitedExchanges =
      BoundedMap.fifo(MAX_AWAITED_EXCHANGES);
  private volatile Collection<Replica.KeyValue<?>> keyValues = List.of();
  private boolean broadcastScheduled;
  private @Nullable PeriodicTask broadcasts; // runs while changes are queued
  private @Nullable PeriodicTask comparisons; // runs for a while after a change
  private long changedAt;
  private boolean newPeersScheduled;
  private long newPeersSecond;
  private int newPeersThisSecond;
  private final LogLimiter logLimiter = new LogLimiter();
  private boolean clockProblemLogged;
  private @Nullable PeriodicTask exchanges;
  private Loop.Timer nextPurge = () -> {};
  private boolean stopped;

  private static final class WatchedKey<V extends Mergeable<V>> {
    private final Key<V> key;
    private final Watchers<V> watchers;
    private long nextNotification;
    private boolean scheduled;

    private WatchedKey(Key<V> key, World world) {
      this.key = key;
      this.watchers = new Watchers<>(world.loop());
    }
  }

  /** Another program brought back an entry that this node had removed. It was removed again. */
  public record BroughtBack(String key, String id, NodeLife peer) {}

  /** An encoded message. Most messages go to several peers but are encoded only once. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Encoded(Message message, byte[] bytes) {}

  public GossipKvStore(
      World world, Mesh mesh, GossipConfig config, Collection<Codec<?>> codecs, Metrics metrics) {
    this(world, mesh, config, codecs, metrics, ClockStore.NONE);
  }

  public GossipKvStore(
      World world,
      Mesh mesh,
      GossipConfig config,
      Collection<Codec<?>> codecs,
      Metrics metrics,
      ClockStore clockStore) {
    this.world = world;
    this.mesh = mesh;
    this.clocks = new TrustedClock(world, clockStore);
    this.changedAt = world.nanoTime();
    this.config = config;
    this.codec = new MessageCodec(codecs);
    this.codecIds = codecs.stream().<String>map(Codec::id).toList();
    this.dskit = new DskitCodec(codecs, config.leftIngestersTimeout());
    this.liveness = new MeshLiveness(world, mesh, clocks, restarts);
    this.replica =
        new Replica(
            new Replica.Retention(config.tombstoneRetention(), MAX_TOMBSTONES),
            codecs,
            liveness::gone);
    this.routing = new Routing(world, mesh, config.gossipNodes(), config.zoneRouting());
    this.metrics = new GossipMetrics(metrics, replica);
    this.delay = new GossipDelay(metrics, world.nanoTime());
    this.outbox = new Outbox(world, mesh, metrics);
    this.work = WorkQueue.of(world.loop());
    this.courier =
        new MeshCourier(
            world, mesh, liveness, (to, message) -> send(to, encoded(message)), metrics);
    this.monitor = new ExchangeMonitor(world, mesh, courier, this::repeatExchange);
    this.firstContact =
        new FirstContact(
            mesh,
            routing,
            monitor,
            replica,
            (key, id) -> execute(replica.withdraw(key, id, clocks.instant())));
  }

  /** Starts the mesh; completes when it is bound. */
  public CompletionStage<Void> start() {
    return mesh.start(this)
        .thenRun(
            () -> {
              monitor.start();
              checkClock();
              exchanges =
                  PeriodicTask.start(
                      world, config.pullPushInterval(), 0.2, this::exchangeWithRandomPeer);
              schedulePurge();
            });
  }

  /**
   * Stops all timers and the mesh, without leaving it first. Completes when the port is free. Any
   * thread.
   */
  public CompletionStage<Void> stop() {
    world.loop().execute(this::stopTimers);
    return mesh.stop();
  }

  private void stopTimers() {
    stopped = true;
    monitor.stop();
    nextPurge.cancel();
    Stream.of(exchanges, broadcasts, comparisons)
        .filter(Objects::nonNull)
        .forEach(PeriodicTask::stop);
  }

  /**
   * The world to use when writing to this store: its clock is the one that timestamps are checked
   * by.
   */
  public World world() {
    return new World(clocks, world.loop(), world.chance());
  }

  /** Which nodes are alive. */
  public Liveness liveness() {
    return liveness;
  }

  /** Sends messages of other components to other nodes. */
  public Courier courier() {
    return courier;
  }

  /** An immutable snapshot of all keys and values. Any thread. */
  public Collection<Replica.KeyValue<?>> keyValues() {
    return keyValues;
  }

  /** Whether entries of this key were refused lately, for lack of room. Any thread. */
  public boolean isFull(String key) {
    return keyValues.stream().anyMatch(known -> known.full() && known.key().name().equals(key));
  }

  /** The most recent messages. Any thread. */
  public MessageHistory history() {
    return history;
  }

  /** Peers with which values can't be exchanged, one line for each problem. Any thread. */
  public List<String> problems() {
    return monitor.problems();
  }

  /** Changes waiting to be broadcast. Any thread. */
  public int queued() {
    return replica.queued();
  }

  /**
   * The zone that gossip stays in, except for bridges. Empty without zone-aware routing. Any
   * thread.
   */
  public String routedZone() {
    return config.zoneRouting().enabled() ? config.zoneRouting().zone() : "";
  }

  /** How long changes from other nodes took to arrive in the last minutes. Any thread. */
  public Percentiles.Snapshot delay() {
    return delay.recent();
  }

  /** Calls {@code listener} on the loop whenever a peer is new or its state changed. */
  public void listenToPeers(Consumer<Peer> listener) {
    peerListeners.add(listener);
  }

  /**
   * Calls {@code listener} on the loop with the name of a node whose {@link #liveness} or clock
   * changed.
   */
  public void listenToLiveness(Consumer<String> listener) {
    nodeListeners.add(listener);
  }

  /**
   * Calls {@code listener} on the loop with each key that nobody watches: with those known now, and
   * later whenever one changes.
   */
  public void listenToUnwatchedKeys(Consumer<Key<?>> listener) {
    keyListeners.add(listener);
    keyValues.stream()
        .filter(known -> !watched.containsKey(known.key().name()))
        .forEach(known -> listener.accept(known.key()));
  }

  /** Calls {@code listener} on the loop after a removal had to be repeated. */
  public void listenToReturns(Consumer<BroughtBack> listener) {
    returnListeners.add(listener);
  }

  private void livenessChanged(String node) {
    List.copyOf(nodeListeners).forEach(listener -> listener.accept(node));
  }

  @Override
  public <V extends Mergeable<V>> V get(Key<V> key) {
    return replica.get(key);
  }

  @Override
  public <V extends Mergeable<V>> CompletionStage<V> cas(Key<V> key, UnaryOperator<V> update) {
    assert world.loop().inside() : "cas outside the loop";
    V before = replica.get(key);
    List<Directive> todo;
    try {
      todo = new ArrayList<>(replica.onLocalUpdate(key, update.apply(before), clocks.instant()));
    } catch (RuntimeException refused) {
      return CompletableFuture.failedFuture(refused);
    }
    if (!todo.isEmpty()) {
      todo.addAll(replica.beacon(mesh.self().id(), world.nanoTime()));
    }
    V after = replica.get(key);
    Optional<V> change = before.changeTo(after, clocks.instant());
    if (change.isPresent() && change.get().restarts().containsValue(mesh.self().id())) {
      restarts.add(new Message.RestartAge(mesh.self().id(), 0), world.nanoTime());
    }
    execute(todo);
    removeImpossible(key, before, removals.onLocalChange(key, before, after));
    return CompletableFuture.completedFuture(replica.get(key));
  }

  @Override
  public <V extends Mergeable<V>> CompletionStage<V> accept(Key<V> key, V entries) {
    assert world.loop().inside() : "accept outside the loop";
    if (!routing.oneRoundReachesAll()) {
      return KvStore.super.accept(key, entries);
    }
    execute(replica.accept(key, entries, clocks.instant()));
    return CompletableFuture.completedFuture(replica.get(key));
  }

  @Override
  public <V extends Mergeable<V>> void sentTo(Key<V> key, V entries, Collection<NodeLife> nodes) {
    replica.sentTo(key.name(), entries.content(), nodes);
  }

  /**
   * Makes other programs drop removed entries with impossible timestamps, which would win over a
   * usual tombstone (docs/dev/reference/memberlist.md, "Rings").
   */
  private <V extends Mergeable<V>> void removeImpossible(Key<V> key, V before, List<String> ids) {
    List<String> impossible = RepeatedRemovals.impossible(before, ids, clocks.instant());
    if (!impossible.isEmpty()) {
      V tombstones = before.removed(impossible, Long.MAX_VALUE);
      Updates removal = new Updates(List.of(new Update<>(key, tombstones)));
      routing.reachable().stream()
          .filter(Mesh::isOtherProgram)
          .forEach(peer -> sendToOther(peer, removal));
    }
  }

  /**
   * Other programs don't remember such a removal. If two of them exchange their values at that
   * moment, the entry returns. So it is removed again until that succeeds, each time after a random
   * delay.
   */
  private <V extends Mergeable<V>> void removeImpossibleSoon(
      Key<V> key, V received, List<String> ids) {
    if (!ids.isEmpty() && scheduledRemovals.add(key.name())) {
      world
          .loop()
          .after(
              Duration.ofMillis(1_000 + world.chance().nextInt(4_000)),
              () -> {
                scheduledRemovals.remove(key.name());
                V held = replica.get(key); // the instance may have registered again
                removeImpossible(key, received, removals.broughtBack(key, received, held));
              });
    }
  }

  /** Removes what another program brought back. */
  private <V extends Mergeable<V>> void removeAgain(NodeLife from, Update<V> update) {
    Key<V> key = update.key();
    V received = update.value();
    V held = replica.get(key);
    Instant now = clocks.instant();
    List<String> all = removals.broughtBack(key, received, held);
    removeImpossibleSoon(key, received, RepeatedRemovals.impossible(received, all, now));
    List<String> ids = RepeatedRemovals.outdated(held, all, now);
    if (!ids.isEmpty()) {
      V tombstones = received.removed(ids, RepeatedRemovals.date(now));
      var unused = cas(key, value -> value.merge(tombstones).value());
      ids.stream()
          .map(id -> new BroughtBack(key.name(), id, from))
          .forEach(event -> returnListeners.forEach(listener -> listener.accept(event)));
    }
  }

  @Override
  public CompletionStage<List<String>> list(String prefix) {
    return CompletableFuture.completedFuture(
        replica.keyValues().stream()
            .filter(keyValue -> !keyValue.value().isDeleted())
            .filter(keyValue -> keyValue.value().content().size() > keyValue.value().tombstones())
            .map(keyValue -> keyValue.key().name())
            .filter(name -> name.startsWith(prefix))
            .sorted()
            .toList());
  }

  @Override
  public CompletionStage<Void> delete(Key<?> key) {
    assert world.loop().inside() : "delete outside the loop";
    execute(replica.onLocalDelete(key, clocks.instant()));
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
    WatchedKey<V> watchedKey = watched(key);
    Watch watch = watchedKey.watchers.add(watcher);
    watcher.accept(replica.get(key));
    return () -> {
      watch.cancel();
      if (watchedKey.watchers.isEmpty() && watched.remove(key.name(), watchedKey)) {
        replica.release(key);
      }
    };
  }

  @SuppressWarnings("unchecked") // a key's name and codec belong together
  private <V extends Mergeable<V>> WatchedKey<V> watched(Key<V> key) {
    replica.use(key);
    return (WatchedKey<V>)
        watched.computeIfAbsent(key.name(), name -> new WatchedKey<>(key, world));
  }

  @Override
  public CompletionStage<Void> firstContact() {
    return firstContact.stage();
  }

  @Override
  public Optional<String> awaitedValues() {
    return firstContact.awaited();
  }

  @Override
  public void provisional(Key<?> key, String id, BooleanSupplier withdraw) {
    firstContact.provisional(key, id, withdraw);
  }

  /**
   * Exchanges state with a peer. Completes when all that is newer there has arrived, which may be
   * never.
   */
  public CompletionStage<Void> exchange(NodeLife peer) {
    CompletableFuture<Void> done =
        awaitedExchanges.computeIfAbsent(peer, any -> new CompletableFuture<>());
    repeatExchange(peer);
    return done;
  }

  private void repeatExchange(NodeLife peer) {
    firstContact.beforeSending();
    execute(replica.exchange(peer, world.nanoTime()));
  }

  @Override
  public Optional<String> clockTrouble() {
    return clocks.trouble();
  }

  /** What else an operator must know about the time. Any thread. */
  public List<String> clockWarnings() {
    return clocks.warnings();
  }

  @Override
  public void onEpoch(long epoch) {
    clocks.onEpoch(epoch);
  }

  @Override
  public Optional<String> clusterTrouble() {
    return mesh.clusterTrouble();
  }

  /** Completes when every local change has been sent to a peer, or after half a second. */
  public CompletionStage<Void> drained() {
    CompletableFuture<Void> drained = new CompletableFuture<>();
    broadcast();
    awaitDrained(drained, world.nanoTime() + DRAIN_TIMEOUT.toNanos());
    return drained;
  }

  private void awaitDrained(CompletableFuture<Void> drained, long deadline) {
    if ((!replica.hasUnsent() && answers.isEmpty() && outbox.isEmpty())
        || routing.reachable().isEmpty()
        || world.nanoTime() > deadline) {
      drained.complete(null);
    } else {
      world.loop().after(Duration.ofMillis(20), () -> awaitDrained(drained, deadline));
    }
  }

  @Override
  public void peerChanged(Peer peer) {
    assert world.loop().inside() : "outside the loop";
    routing.changed();
    firstContact.beforeSending();
    if (peer.state() == PeerState.ALIVE) {
      liveness.removeReport(peer.id());
      if (!Mesh.isOtherProgram(peer.id())) {
        newPeers.add(peer.id());
        exchangeWithNewPeers();
      }
      startBroadcasts();
      startComparisons();
    } else if (!peer.state().reachable()) {
      newPeers.remove(peer.id());
      monitor.onEnded(peer.id());
    }
    peerListeners.forEach(listener -> listener.accept(peer));
    livenessChanged(peer.id().name());
    if (!peer.state().reachable()) {
      clocks.gone(peer.id().name()); // after the listeners, which may need its clock offset
    }
  }

  @Override
  public void received(NodeLife from, byte[] bytes) {
    work.lateness().run("a message of gossip", () -> onMessage(from, bytes));
  }

  private void onMessage(NodeLife from, byte[] bytes) {
    assert world.loop().inside() : "outside the loop";
    Message message;
    try {
      message = codec.decode(bytes);
    } catch (MalformedValueException refused) {
      metrics.malformed();
      return;
    }
    Optional<ClockReading> clock = MessageCodec.clock(bytes);
    if (clock.isPresent()
        && liveness.isMember(from) // offsets of other nodes would never be removed
        && clocks.heard(from.name(), clock.get())) {
      livenessChanged(from.name());
    }
    metrics.received(message.kind(), bytes.length);
    if (bytes.length >= Outbox.LARGE_MESSAGE) {
      monitor.onLargeMessage(from);
      replica.onLargeMessage(world.nanoTime());
    }
    if (message instanceof Updates updates) {
      for (Message.RestartAge age : updates.restarts()) { // before the entries that need them
        if (restarts.add(age, world.nanoTime())) {
          livenessChanged(age.process().name());
        }
      }
    }
    boolean handled = firstContact.onMessage(from, message);
    List<Directive> todo =
        message instanceof Message.Direct || !handled
            ? List.of()
            : replica.onMessage(from, message, eventTime());
    List<String> changed = changed(todo);
    history.received(world.now(), from, bytes.length, message, changed);
    if (bytes.length >= Outbox.LARGE_MESSAGE && !changed.isEmpty()) {
      monitor.onDownload();
    }
    if (message instanceof Message.Direct direct) {
      deliver(from, direct);
    }
    if (message instanceof Message.Summary summary) {
      if (!summary.answer()) {
        routing.knowsAllCodecs(from, summary.codecs().containsAll(codecIds));
      }
      liveness.onReport(summary.gone()).forEach(this::livenessChanged);
    }
    if (todo.isEmpty()) {
      return;
    }
    // Compressing megabytes of entries at once would hold up the loop. Digests wait in the same
    // queue, so that they don't overtake entries.
    todo.stream().filter(Send.class::isInstance).forEach(this::answerInTurn);
    execute(todo.stream().filter(it -> !(it instanceof Send)).toList(), this::notifyWatchersLater);
  }

  private void answerInTurn(Directive answer) {
    answers.add(answer);
    Runnable sendOldest = () -> execute(List.of(answers.remove()));
    if (answers.size() > MAX_WAITING_ANSWERS) {
      sendOldest.run();
    } else {
      work.execute(Lane.GOSSIP, sendOldest);
    }
  }

  private void deliver(NodeLife from, Message.Direct direct) {
    try {
      courier.deliver(from, direct);
    } catch (MalformedValueException refused) {
      metrics.malformed();
    }
  }

  @Override
  public void receivedFromOthers(NodeLife from, byte[] message) {
    try {
      work.lateness()
          .run("a message of dskit", () -> merge(from, dskit.decode(message), message.length));
    } catch (MalformedValueException refused) {
      metrics.malformed();
    }
  }

  @Override
  public Supplier<byte[]> sharedState() {
    Collection<Replica.KeyValue<?>> all = replica.keyValues();
    Instant now = clocks.instant();
    return () -> dskit.encode(all, now);
  }

  @Override
  public void receivedState(NodeLife from, byte[] state, boolean first) {
    Updates received = dskit.decodeState(state, refused -> unreadable(from, refused));
    firstContact.onState(received);
    merge(
        from,
        first
            ? new Updates(
                received.updates().stream().<Update<?>>map(this::withForgottenRemovals).toList())
            : received,
        state.length);
    if (routing.randomReachablePeer().isEmpty()) { // ring-daemons know more, such as who leads
      completeFirstContact();
    }
  }

  private void unreadable(NodeLife from, MalformedValueException refused) {
    metrics.malformed();
    if (logLimiter.allows("unreadable " + from.name(), world.nanoTime())) {
      LOG.log(
          Level.WARNING,
          "Can''t read a value from {0}, so changes to it are missing here: {1}",
          from.name(),
          refused.getMessage());
    }
  }

  /**
   * Other programs forget removals after some minutes. If this node had no contact for longer, what
   * is missing in their values was removed. Otherwise this node would bring it back.
   */
  private <V extends Mergeable<V>> Update<V> withForgottenRemovals(Update<V> received) {
    if (isDeletion(received)) {
      return received;
    }
    V held = replica.get(received.key());
    Set<String> missing = new LinkedHashSet<>(held.writtenByOthers());
    received.value().content().forEach(missing::remove);
    Map<Long, List<String>> byTimestamp = new TreeMap<>();
    held.only(List.copyOf(missing))
        .eachEntry(
            (id, timestamp, hash) ->
                byTimestamp.computeIfAbsent(timestamp, any -> new ArrayList<>()).add(id));
    byTimestamp.keySet().removeIf(at -> !RepeatedRemovals.mayBeForgotten(at, clocks.instant()));
    V value = received.value();
    for (Map.Entry<Long, List<String>> removed : byTimestamp.entrySet()) {
      value = value.merge(held.removed(removed.getValue(), removed.getKey())).value();
    }
    return new Update<>(received.key(), value);
  }

  /** Other programs don't know which keys were deleted here, and write them anew. */
  private <V extends Mergeable<V>> Update<V> inGeneration(Update<V> update) {
    return isDeletion(update) ? update : replica.inGeneration(update);
  }

  private static boolean isDeletion(Update<?> update) {
    return update.generation() > 0;
  }

  /** Values from another program. */
  private void merge(NodeLife from, Updates received, int bytes) {
    Updates updates =
        new Updates(received.updates().stream().<Update<?>>map(this::inGeneration).toList());
    metrics.received(updates.kind(), bytes);
    List<Directive> todo = replica.onMessage(from, updates, eventTime());
    List<String> changed = changed(todo);
    if (!changed.isEmpty()) {
      liveness.hearsOtherProgram();
    }
    history.received(world.now(), from, bytes, updates, changed);
    execute(todo, this::notifyWatchersLater);
    updates.updates().forEach(update -> removeAgain(from, update));
  }

  private static List<String> changed(List<Directive> todo) {
    Set<String> keys = new LinkedHashSet<>();
    for (Directive directive : todo) {
      if (directive instanceof NotifyWatchers notify) {
        keys.add(notify.key());
      }
    }
    return List.copyOf(keys);
  }

  /** Exchanges state with new peers, at most {@link #NEW_PEERS_PER_SECOND}. */
  private void exchangeWithNewPeers() {
    if (world.nanoTime() - newPeersSecond > Duration.ofSeconds(1).toNanos()) {
      newPeersSecond = world.nanoTime();
      newPeersThisSecond = 0;
    }
    while (!newPeers.isEmpty() && newPeersThisSecond < NEW_PEERS_PER_SECOND) {
      NodeLife next = newPeers.iterator().next();
      newPeers.remove(next);
      if (NewPeerSample.includes(mesh.reachablePeers(), world.chance())
          && (routing.gossipsWith(next) || !firstContact.isDone())) {
        newPeersThisSecond++;
        execute(replica.exchange(next, world.nanoTime()));
      }
    }
    if (!newPeers.isEmpty() && !newPeersScheduled) {
      newPeersScheduled = true;
      world
          .loop()
          .after(
              NEW_PEERS_DELAY,
              () -> {
                newPeersScheduled = false;
                exchangeWithNewPeers();
              });
    }
  }

  private void startComparisons() {
    if (comparisons == null && !stopped) {
      comparisons =
          PeriodicTask.startWithRandomDelay(
              world, COMPARE_INTERVAL, 0.3, this::compareWithRandomPeer);
    }
  }

  /** Until the first state exchange is complete, exchanges state with any reachable peer. */
  private void compareWithRandomPeer() {
    routing.changed(); // a peer's zone may have changed
    boolean contacted = firstContact.isDone();
    boolean settled = contacted && world.nanoTime() - changedAt >= COMPARE_AFTER_CHANGE;
    if (comparisons != null && (settled || routing.reachable().isEmpty())) {
      comparisons.stop();
      comparisons = null;
    } else if (contacted && monitor.idle()) { // a digest has no answer, so its loss isn't noticed
      exchangeWithRandomPeer();
    } else if (contacted) {
      routing.peerToCompareWith().ifPresent(peer -> execute(replica.compare(peer)));
    } else {
      routing
          .randomReachablePeer()
          .filter(peer -> !replica.isBehind(peer, world.nanoTime()))
          .ifPresent(peer -> execute(replica.exchange(peer, world.nanoTime())));
    }
  }

  private void exchangeWithRandomPeer() {
    routing.changed();
    routing.randomPeer().ifPresent(peer -> execute(replica.exchange(peer, world.nanoTime())));
  }

  private EventTime eventTime() {
    return new EventTime(clocks.instant(), world.nanoTime());
  }

  /**
   * All nodes purge in the first second of each minute, and so drop the same tombstones. Otherwise
   * their replicas would always differ, and each comparison would list thousands of entries.
   */
  private void schedulePurge() {
    Instant now = clocks.instant();
    Instant minute = now.plus(MIN_PURGE_PAUSE).truncatedTo(ChronoUnit.MINUTES).plusSeconds(60);
    // The margin covers a timer that is early by the wall clock.
    nextPurge = world.loop().after(Duration.between(now, minute).plusMillis(100), this::purge);
  }

  private void purge() {
    schedulePurge();
    execute(replica.purge(clocks.instant()));
    keyValues = replica.keyValues();
  }

  private void startBroadcasts() {
    if (broadcasts == null && !stopped && replica.queued() > 0) {
      broadcasts =
          PeriodicTask.startWithRandomDelay(world, config.gossipInterval(), 0.1, this::broadcast);
    }
  }

  private void broadcastSoon() {
    if (!broadcastScheduled) {
      broadcastScheduled = true;
      world.loop().after(BROADCAST_DELAY, this::broadcast);
      startBroadcasts();
    }
  }

  private void broadcast() {
    broadcastScheduled = false;
    execute(replica.broadcast(routing.receivers(), routing.peerCount(), world.nanoTime()));
    if (broadcasts != null && (replica.queued() == 0 || routing.reachable().isEmpty())) {
      broadcasts.stop();
      broadcasts = null;
    }
  }

  private void execute(List<Directive> directives) {
    execute(directives, this::notifyWatchers);
  }

  private void execute(List<Directive> directives, Consumer<WatchedKey<?>> notifier) {
    Encoded last = null;
    boolean contacted = false;
    for (Directive directive : directives) {
      if (directive instanceof Send send) {
        last = last != null && last.message == send.message() ? last : encoded(send.message());
        send(send.to(), last);
        if (send.message() instanceof Message.Summary summary && !summary.answer()) {
          monitor.onStarted(send.to());
        }
      } else if (directive instanceof BroadcastSoon) {
        broadcastSoon();
      } else if (directive instanceof Contacted complete) {
        contacted |= firstContact.counts(complete.peer());
        monitor.onEnded(complete.peer());
        Optional.ofNullable(awaitedExchanges.remove(complete.peer()))
            .ifPresent(it -> it.complete(null));
      } else if (directive instanceof Delayed delayed) {
        delay.record(delayed.delay(), world.nanoTime());
      } else if (directive instanceof RefusedDates refused) {
        logRefused(refused);
      } else if (!(directive
          instanceof NotifyWatchers)) { // watchers are notified below, once per key
        throw new IllegalStateException("unexpected directive: " + directive);
      }
    }
    List<String> changed = changed(directives);
    if (!changed.isEmpty()) {
      changedAt = world.nanoTime();
      startComparisons();
      keyValues = replica.keyValues();
    }
    for (String name : changed) {
      WatchedKey<?> watchedKey = watched.get(name);
      if (watchedKey != null) {
        notifier.accept(watchedKey);
      } else {
        replica.key(name).ifPresent(key -> keyListeners.forEach(listener -> listener.accept(key)));
      }
    }
    if (contacted) {
      completeFirstContact();
    }
  }

  /**
   * Watchers get all values first. Otherwise their views would count as loaded, but lack entries.
   */
  private void completeFirstContact() {
    if (!firstContact.isDone()) {
      watched.values().stream().filter(key -> key.scheduled).toList().forEach(this::notifyWatchers);
      firstContact.complete();
    }
  }

  /** Notifies watchers of changes from peers, less often if they are slow, as with large rings. */
  private void notifyWatchersLater(WatchedKey<?> watchedKey) {
    long delayNanos = watchedKey.nextNotification - world.nanoTime();
    if (watchedKey.scheduled) {
      return;
    }
    if (delayNanos <= 0) {
      notifyWatchers(watchedKey);
      return;
    }
    watchedKey.scheduled = true;
    world.loop().after(Duration.ofNanos(delayNanos), () -> notifyWatchers(watchedKey));
  }

  private void checkClock() {
    if (stopped) {
      return;
    }
    world.loop().after(CLOCK_INTERVAL, this::checkClock);
    if (clocks.tick(mesh.hasHadPeers()) && firstContact.isDone()) {
      routing.reachable().forEach(peer -> execute(replica.compare(peer))); // it carries the clock
    }
    Optional<String> problem =
        clocks
            .trouble()
            .map(text -> "This node " + text + ": it uses their time and does not lead")
            .or(() -> clocks.warnings().stream().findFirst());
    if (problem.isPresent() != clockProblemLogged) {
      clockProblemLogged = problem.isPresent();
      LOG.log(
          clockProblemLogged ? Level.WARNING : Level.INFO,
          problem.orElse("This node uses its host's clock again"));
    }
  }

  private void logRefused(RefusedDates refused) {
    if (logLimiter.allows("timestamps", world.nanoTime())) {
      LOG.log(
          Level.WARNING,
          "Refused {1} entries of {2} from {0}: timestamps over a day ahead, first \"{3}\"",
          refused.peer(),
          refused.ids().size(),
          refused.key(),
          refused.ids().get(0));
    }
  }

  private Encoded encoded(Message message) {
    Message whole =
        message instanceof Updates updates ? restarts.addedTo(updates, world.nanoTime()) : message;
    return new Encoded(message, codec.encode(whole, clocks.reading()));
  }

  private void send(NodeLife to, Encoded message) {
    if (Mesh.isOtherProgram(to)) {
      if (message.message instanceof Updates updates) {
        sendToOther(to, updates);
      }
      return;
    }
    if (outbox.send(to, message.message, message.bytes)) {
      int bytes = message.bytes.length;
      metrics.sent(message.message.kind(), bytes, routing.inOtherZone(to));
      history.sent(world.now(), to, bytes, message.message);
    }
  }

  private void sendToOther(NodeLife to, Updates updates) {
    dskit.encode(updates).forEach(bytes -> mesh.send(to, bytes));
  }

  private <V extends Mergeable<V>> void notifyWatchers(WatchedKey<V> watchedKey) {
    watchedKey.scheduled = false;
    long before = world.nanoTime();
    watchedKey.watchers.tell(replica.get(watchedKey.key));
    long after = world.nanoTime();
    watchedKey.nextNotification =
        after - before < SLOW_WATCHER ? after : after + 4 * (after - before);
  }
}
