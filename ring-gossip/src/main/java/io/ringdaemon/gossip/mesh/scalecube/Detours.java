package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.peers.PeerTable;
import io.ringdaemon.gossip.mesh.scalecube.link.Link;
import io.ringdaemon.gossip.mesh.scalecube.link.Links;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Decides when the connections to a member go through a peer, the <i>relay</i>.
 *
 * <pre>
 *   direct ──two connections fail, and the member has just answered a relay──▶ detour
 *   detour ──a direct connection opens, or one through the relay fails───────▶ direct
 * </pre>
 *
 * Only a failure to connect counts. A member that accepts connections and then says nothing is slow
 * or frozen, and no detour would help.
 *
 * <p>Confined to the loop, except {@link #report}. <b>Bounds:</b> one entry for each of {@link
 * Mesh#MAX_MEMBERS} addresses.
 */
final class Detours {
  /** One failure can be a lost packet. */
  private static final int FAILURES = 2;

  /** For this long, an answer through a peer shows that the member is alive. */
  private static final long FRESH = Duration.ofSeconds(5).toNanos();

  /** How often the direct path is tried while it is broken. */
  private static final long TRIAL_INTERVAL = Duration.ofSeconds(5).toNanos();

  /** What this node knows of an address that it couldn't connect to. Times are the loop's. */
  private static final class Path {
    private int failures; // of direct connections, since the last one that opened
    private long triedAt;
    private long searchedAt;
    private boolean answersPeers; // since the first of those failures, and of its relay
    private String relay = ""; // the peer that it answered at answeredAt, if that peer can relay
    private long answeredAt;
  }

  private final World world;
  private final Links links;
  private final PeerTable peers;
  private final Consumer<String> askPeers;
  private final Map<String, Path> paths = BoundedMap.lru(Mesh.MAX_MEMBERS); // by address

  /** The connections that have come through a relay, each with its caller and that relay. */
  private final Map<Link, Caller> callers = new HashMap<>();

  private record Caller(String address, String relay) {}

  private volatile DetourReport report = DetourReport.NONE;

  /** {@code askPeers} makes peers probe an address. */
  Detours(World world, Links links, PeerTable peers, Consumer<String> askPeers) {
    this.world = world;
    this.links = links;
    this.peers = peers;
    this.askPeers = askPeers;
  }

  /** As of the last {@link #check}. */
  DetourReport report() {
    return report;
  }

  /** The member at {@code address} has answered a probe that {@code helper} sent for this node. */
  void onAnswerThrough(String address, String helper, boolean canRelay) {
    Path path = pathTo(address);
    path.answersPeers |= path.failures > 0;
    if (canRelay && !hasRelay(path)) {
      path.relay = helper;
      path.answeredAt = world.nanoTime();
      if (path.failures > 0 && links.relayTo(address).isEmpty()) {
        tryDirectly(address, path);
      }
    }
  }

  /** Whether the member at {@code address} answers peers, but gets no messages from this node. */
  boolean isOutOfReach(String address) {
    Path path = paths.get(address);
    return path != null
        && path.answersPeers
        && path.failures >= FAILURES
        && links.relayTo(address).isEmpty();
  }

  private Path pathTo(String address) {
    Path path = paths.get(address);
    if (path == null) {
      path = new Path();
      path.searchedAt = world.nanoTime() - FRESH;
      paths.put(address, path);
    }
    return path;
  }

  private boolean hasRelay(Path path) {
    return !path.relay.isEmpty() && world.nanoTime() - path.answeredAt < FRESH;
  }

  private void tryDirectly(String address, Path path) {
    path.triedAt = world.nanoTime();
    links.prepare(address, Link.Lane.TRIAL);
  }

  /** A connection of this node couldn't be made. */
  void onConnectFailed(Link link) {
    String address = link.address();
    Path path = pathTo(address);
    if (link.relay().isPresent()) {
      path.relay = "";
      path.answersPeers = false;
      links.route(address, Optional.empty());
      return;
    }
    path.failures++;
    if (links.relayTo(address).isPresent()) {
      return;
    }
    if (!hasRelay(path)) {
      search(link, path);
    } else if (path.failures < FAILURES) {
      tryDirectly(address, path);
    } else {
      path.answersPeers = true;
      links.route(address, Optional.of(path.relay));
    }
  }

  /**
   * A failed ping asks peers by itself, but a large cluster pings few members. A failed probe for a
   * peer must ask nobody, or the news of one dead host would make all nodes call it.
   */
  private void search(Link failed, Path path) {
    boolean hadMessages = failed.lane() == Link.Lane.GOSSIP || failed.lane() == Link.Lane.BULK;
    if (hadMessages && world.nanoTime() - path.searchedAt >= FRESH) {
      path.searchedAt = world.nanoTime();
      askPeers.accept(failed.address());
    }
  }

  /** A connection that this node made is open. */
  void onOpened(Link link) {
    if (link.relay().isEmpty()) {
      forget(link.address());
    }
    if (link.lane() == Link.Lane.TRIAL) {
      links.drop(link.address(), Link.Lane.TRIAL);
    }
  }

  /** The member at {@code address} has connected to this node through {@code relay}. */
  void onCalledThrough(Link link, String address, String relay) {
    callers.put(link, new Caller(address, relay));
  }

  void onClosed(Link link) {
    callers.remove(link);
  }

  /** The direct path to this address works, or its member is gone. */
  void forget(String address) {
    paths.remove(address);
    links.route(address, Optional.empty());
  }

  /** Tries the broken paths again, and renews the report. Must be called every second. */
  void check() {
    Map<String, String> relays = new TreeMap<>(); // names of relays, by the address of the member
    Map<String, Set<String>> sent = new TreeMap<>();
    Set<String> unreached = new TreeSet<>();
    for (Map.Entry<String, Path> entry : List.copyOf(paths.entrySet())) {
      String address = entry.getKey();
      Path path = entry.getValue();
      if (!path.answersPeers || !isAlive(address)) {
        continue;
      }
      if (world.nanoTime() - path.triedAt >= TRIAL_INTERVAL) {
        tryDirectly(address, path);
      }
      Optional<String> relay = links.relayTo(address).flatMap(this::nameAt);
      relay.ifPresent(name -> relays.put(address, name));
      if (path.failures > FAILURES) { // a path that is mended by its first trial needs no warning
        relay
            .map(name -> sent.computeIfAbsent(name, any -> new TreeSet<>()))
            .orElse(unreached)
            .add(nameAt(address).orElseThrow());
      }
    }
    report = new DetourReport(relays, sent, received(relays.keySet()), unreached);
  }

  /** By relay, the members that need one to reach this node, although it needs none for them. */
  private Map<String, Set<String>> received(Set<String> detoured) {
    Map<String, Set<String>> received = new TreeMap<>();
    callers.forEach(
        (link, caller) -> {
          Optional<String> relay = nameAt(caller.relay);
          boolean lasts = world.nanoTime() - link.began() > 2 * TRIAL_INTERVAL;
          if (lasts && relay.isPresent() && !detoured.contains(caller.address)) {
            nameAt(caller.address)
                .ifPresent(
                    it -> received.computeIfAbsent(relay.get(), any -> new TreeSet<>()).add(it));
          }
        });
    return received;
  }

  private boolean isAlive(String address) {
    return peers.reachableAt(address).flatMap(it -> peers.helloIfAlive(it.id())).isPresent();
  }

  private Optional<String> nameAt(String address) {
    return peers.reachableAt(address).map(member -> member.peer().name());
  }
}
