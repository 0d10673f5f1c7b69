package io.ringdaemon.gossip.store;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.replica.Directive;
import io.ringdaemon.gossip.replica.Replica;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when this node compares its values with a peer's, which repairs what broadcasts have
 * missed: when a peer is new, twice a second for a while after a change, and otherwise at long
 * intervals.
 *
 * <p>Confined to the loop. <b>Bounds:</b> as many new peers as the mesh has.
 */
final class ExchangeSchedule {
  private static final Duration COMPARE_INTERVAL = Duration.ofMillis(500);

  /** Replicas are compared for this long after a change. */
  private static final long COMPARE_AFTER_CHANGE = Duration.ofSeconds(30).toNanos();

  private static final Duration NEW_PEERS_DELAY = Duration.ofMillis(350);
  private static final int NEW_PEERS_PER_SECOND = 3;

  // With about this many of its new peers a node exchanges state, if not with all.
  private static final int SAMPLE_IN_LARGE_CLUSTERS = 8;
  private static final int SAMPLE_AT_START = 3;

  private static final long START = Duration.ofMinutes(1).toNanos();

  private final World world;
  private final Mesh mesh;
  private final Routing routing;
  private final Replica replica;
  private final ExchangeMonitor monitor;
  private final FirstContact firstContact;
  private final Consumer<List<Directive>> execute;
  private final long startedAt;
  private final Set<NodeLife> newPeers = new LinkedHashSet<>();
  private @Nullable PeriodicTask exchanges;
  private @Nullable PeriodicTask comparisons; // runs for a while after a change
  private long changedAt;
  private boolean newPeersScheduled;
  private long newPeersSecond;
  private int newPeersThisSecond;
  private boolean stopped;

  ExchangeSchedule(
      World world,
      Mesh mesh,
      Routing routing,
      Replica replica,
      ExchangeMonitor monitor,
      FirstContact firstContact,
      Consumer<List<Directive>> execute) {
    this.world = world;
    this.mesh = mesh;
    this.routing = routing;
    this.replica = replica;
    this.monitor = monitor;
    this.firstContact = firstContact;
    this.execute = execute;
    this.startedAt = world.nanoTime();
    this.changedAt = startedAt;
  }

  void start(Duration interval) {
    exchanges = PeriodicTask.start(world, interval, 0.2, this::exchangeWithRandomPeer);
  }

  void stop() {
    stopped = true;
    Stream.of(exchanges, comparisons).filter(Objects::nonNull).forEach(PeriodicTask::stop);
  }

  /** A peer is new, or has returned. */
  void onAlive(NodeLife peer) {
    if (!Mesh.isOtherProgram(peer)) {
      newPeers.add(peer);
      exchangeWithNewPeers();
    }
  }

  void onGone(NodeLife peer) {
    newPeers.remove(peer);
  }

  void onValueChanged() {
    changedAt = world.nanoTime();
    startComparisons();
  }

  /**
   * Draws whether to exchange state with a new peer. Without a sample, all nodes of a large cluster
   * would call each newcomer, and nodes that start together would all call each other. A node that
   * has no values yet keeps asking peers anyway.
   */
  private boolean isInSample() {
    int peers = mesh.reachablePeers();
    if (peers > Routing.FEW && world.nanoTime() - startedAt < START) {
      return world.chance().nextInt(peers) < SAMPLE_AT_START;
    }
    return peers <= Mesh.MAX_SMALL_CLUSTER
        || world.chance().nextInt(peers) < SAMPLE_IN_LARGE_CLUSTERS;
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
      if (isInSample() && (routing.gossipsWith(next) || !firstContact.isDone())) {
        newPeersThisSecond++;
        exchange(next);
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

  /** They end by themselves once nothing changes, or no peer is left. */
  void startComparisons() {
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
      routing.peerToCompareWith().ifPresent(peer -> execute.accept(replica.compare(peer)));
    } else {
      routing
          .peerForFirstValues()
          .filter(peer -> !replica.isBehind(peer, world.nanoTime()))
          .ifPresent(this::exchange);
    }
  }

  private void exchangeWithRandomPeer() {
    routing.changed();
    routing.randomPeer().ifPresent(this::exchange);
  }

  private void exchange(NodeLife peer) {
    execute.accept(replica.exchange(peer, world.nanoTime()));
  }
}
