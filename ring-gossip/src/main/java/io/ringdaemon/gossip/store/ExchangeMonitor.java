package io.ringdaemon.gossip.store;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Notices peers that answer pings while state exchanges with them don't complete. Pings are small
 * and have a connection of their own, so they pass where values don't: on a path that loses large
 * packets, or after a firewall has forgotten an idle connection.
 *
 * <p>An exchange that isn't complete after {@link #RETRY} is repeated, and both sides use new
 * connections for it. After {@link #MAX_RETRIES} of these, both sides report a problem.
 *
 * <p><b>Threading:</b> confined to the loop, except {@link #problems}. <b>Bounds:</b> {@link
 * #MAX_PEERS} peers in each direction, with one timer each.
 */
final class ExchangeMonitor {
  private static final System.Logger LOG = System.getLogger(GossipKvStore.class.getName());
  private static final String TOPIC = "exchange-failed";
  private static final Duration RETRY = Duration.ofSeconds(5);
  private static final int MAX_RETRIES = 2;
  private static final int MAX_PEERS = 8;

  private static final String CAUSE =
      "Unless a host is overloaded, large packets are lost on the way, or gossip is blocked in one"
          + " direction: compare the MTU of both hosts and of the path, and check firewalls";

  /** The exchanges with a peer since the last one that completed. */
  private static final class Attempts {
    private int timeouts;
    private Loop.Timer timer = () -> {};

    private boolean failing() {
      return timeouts > MAX_RETRIES;
    }
  }

  private final World world;
  private final Mesh mesh;
  private final Courier courier;
  private final Consumer<NodeLife> exchange;
  private final Map<NodeLife, Attempts> open = new TreeMap<>();
  private final Map<NodeLife, Loop.Timer> complaints = new TreeMap<>(); // each ends with its timer
  private volatile List<String> problems = List.of();
  private long lastStart;

  /** {@code exchange} starts a state exchange with a peer. */
  ExchangeMonitor(World world, Mesh mesh, Courier courier, Consumer<NodeLife> exchange) {
    this.world = world;
    this.mesh = mesh;
    this.courier = courier;
    this.exchange = exchange;
    this.lastStart = world.nanoTime();
  }

  void start() {
    courier.receive(TOPIC, (from, body) -> onComplaint(from, body.length > 0));
  }

  void stop() {
    open.values().forEach(attempts -> attempts.timer.cancel());
    complaints.values().forEach(Loop.Timer::cancel);
  }

  /** One line for each direction in which values don't arrive. Any thread. */
  List<String> problems() {
    return problems;
  }

  /** The number of peers whose values don't arrive. */
  int failingPeers() {
    return failing().size();
  }

  /** Whether no exchange was started lately, so that a fault would go unnoticed. */
  boolean idle() {
    return world.nanoTime() - lastStart >= RETRY.toNanos();
  }

  void onStarted(NodeLife peer) {
    lastStart = world.nanoTime();
    if (open.size() < MAX_PEERS && !open.containsKey(peer)) {
      Attempts attempts = new Attempts();
      open.put(peer, attempts);
      await(peer, attempts);
    }
  }

  /** An exchange with the peer is complete, or the peer is gone. */
  void onEnded(NodeLife peer) {
    Attempts attempts = open.remove(peer);
    if (attempts != null) {
      attempts.timer.cancel();
      refresh();
    }
  }

  /** A large ring may take long on a slow network. */
  void onLargeMessage(NodeLife from) {
    if (open.containsKey(from)) {
      onEnded(from);
      onStarted(from);
    }
  }

  /**
   * Many new entries have arrived. Exchanges with all peers wait for them, but only one peer sends
   * them, so the others get more time too.
   */
  void onDownload() {
    open.forEach((peer, attempts) -> {
      attempts.timer.cancel();
      await(peer, attempts);
    });
  }

  private void await(NodeLife peer, Attempts attempts) {
    attempts.timer = world.loop().after(RETRY, () -> onTimeout(peer, attempts));
  }

  private void onTimeout(NodeLife peer, Attempts attempts) {
    PeerState state = listed(peer).map(Peer::state).orElse(PeerState.DEAD);
    if (!state.reachable()) {
      onEnded(peer);
      return;
    }
    await(peer, attempts);
    if (state == PeerState.ALIVE) { // otherwise the mesh explains it
      attempts.timeouts++;
      mesh.reconnect(peer);
      courier.send(peer, TOPIC, new byte[attempts.failing() ? 1 : 0]);
      refresh();
      exchange.accept(peer);
      mesh.testPath(peer); // another peer may be able to relay
    }
  }

  /** The peer misses this node's answers; {@code lasting}: also on new connections. */
  private void onComplaint(NodeLife peer, boolean lasting) {
    mesh.reconnect(peer);
    if (lasting && (complaints.size() < MAX_PEERS || complaints.containsKey(peer))) {
      Loop.Timer end =
          world
              .loop()
              .after(
                  RETRY.multipliedBy(2).plusSeconds(1),
                  () -> {
                    complaints.remove(peer);
                    refresh();
                  });
      Optional.ofNullable(complaints.put(peer, end)).ifPresent(Loop.Timer::cancel);
      refresh();
    }
  }

  private Optional<Peer> listed(NodeLife id) {
    return mesh.peers().stream().filter(peer -> peer.id().equals(id)).findFirst();
  }

  private List<NodeLife> failing() {
    return open.entrySet().stream()
        .filter(entry -> entry.getValue().failing())
        .map(Map.Entry::getKey)
        .toList();
  }

  private void refresh() {
    List<NodeLife> failing = failing();
    List<NodeLife> complaining =
        complaints.keySet().stream().filter(peer -> !failing.contains(peer)).toList();
    List<String> now = new ArrayList<>();
    if (!failing.isEmpty()) {
      now.add(
          "the rings of %s don't arrive here although pings pass, so keys may have two owners. %s"
              .formatted(names(failing), CAUSE));
    }
    if (!complaining.isEmpty()) {
      now.add(
          "its rings don't arrive at %s although pings pass, so keys may have two owners. %s"
              .formatted(names(complaining), CAUSE));
    }
    now.stream()
        .filter(line -> !problems.contains(line))
        .forEach(line -> LOG.log(Level.WARNING, line));
    problems = List.copyOf(now);
  }

  private String names(List<NodeLife> peers) {
    return String.join(
        ", ",
        peers.stream()
            .map(id -> id.name() + listed(id).map(peer -> " (" + peer.address() + ")").orElse(""))
            .toList());
  }
}
