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
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when the connections to a member go through a peer, the <i>relay</i>. Without a relay, a
 * path that works in one direction is <i>reversed</i>: messages use the member's own connections.
 *
 * <pre>
 *   direct ──two connections fail, and the member has just answered a relay──▶ detour
 *   direct ──a {@linkplain PathTests test} finds that the path delivers nothing──▶ detour
 *   direct ──two connections fail, and it has just answered on its own─────▶ detour, reversed
 *   detour ──its relay fails, and the member answers another one─────────────▶ detour
 *   detour ──several direct connections in a row open────────────────────────▶ direct
 * </pre>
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

  /**
   * A path that loses packets lets a connection through now and then, but hardly so many in a row.
   */
  private static final int GOOD_TRIALS = 8;

  /** After the loss of its relay, a member counts as unreached only after this time. */
  private static final long RELAY_GAP = Duration.ofSeconds(5).toNanos();

  private static final Logger LOG = LoggerFactory.getLogger(Detours.class);

  /** What this node knows of an address that it couldn't connect to. Times are the loop's. */
  private static final class Path {
    private int failures; // of direct connections, since the path last worked
    private int goodTrials; // in a row, during a detour
    private OptionalLong relayLostAt = OptionalLong.empty();
    private long triedAt;
    private long searchedAt;
    private boolean answersPeers; // since the first of those failures, and of its relay
    private String relay = ""; // the peer that it answered at answeredAt, if that peer can relay
    private long answeredAt;
    private OptionalLong answeredInReverseAt = OptionalLong.empty();
  }

  /** What the engine does for this class. */
  interface Actions {
    /** Makes peers probe an address. */
    void askPeers(String address);

    /** Probes the node at an address on a connection that it has made, if it may join that way. */
    void askInReverse(String address, Runnable answered);

    /** The path to an address is reversed, and its calls have just begun to fail. */
    void onReversed(String address);
  }

  private final World world;
  private final Links links;
  private final PeerTable peers;
  private final Actions actions;
  private final Map<String, Path> paths = BoundedMap.lru(Mesh.MAX_MEMBERS); // by address

  /** The connections that have come through a relay, each with its caller and that relay. */
  private final Map<Link, Caller> callers = new HashMap<>();

  private record Caller(String address, String relay) {}

  private volatile DetourReport report = DetourReport.NONE;

  Detours(World world, Links links, PeerTable peers, Actions actions) {
    this.world = world;
    this.links = links;
    this.peers = peers;
    this.actions = actions;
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
      if (links.isReversed(address)) {
        begin(address, helper); // helpers are asked only if the reversed path has failed too
      } else if (path.failures > 0 && links.relayTo(address).isEmpty()) {
        if (path.relayLostAt.isPresent()) {
          begin(address, helper);
        } else {
          tryDirectly(address, path);
        }
      }
    }
  }

  /** From now on, the connections to the member at {@code address} go through {@code relay}. */
  void begin(String address, String relay) {
    Path path = pathTo(address);
    path.failures = Math.max(path.failures, FAILURES);
    path.answersPeers = true;
    path.goodTrials = 0;
    if (!links.relayTo(address).equals(Optional.of(relay))) {
      LOG.info(
          "The path to a peer is broken, so its messages take a detour. peer={} relay={}",
          nameAt(address).orElse(address),
          relay.equals(address) ? "none" : nameAt(relay).orElse(relay));
    }
    links.route(address, Optional.of(relay));
  }

  /** Whether the member at {@code address} answers peers, but gets no messages from this node. */
  boolean isOutOfReach(String address) {
    Path path = paths.get(address);
    return path != null
        && path.answersPeers
        && path.failures >= FAILURES
        && links.relayTo(address).isEmpty();
  }

  /** Whether this node reaches the member at {@code address} only through other peers. */
  boolean needsRelay(String address) {
    Path path = paths.get(address);
    return path != null
        && path.failures >= FAILURES
        && !links.isReversed(address)
        && (path.answersPeers || hasJustLostRelay(path));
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

  private boolean hasJustLostRelay(Path path) {
    return path.relayLostAt.stream().anyMatch(at -> world.nanoTime() - at < RELAY_GAP);
  }

  /** Opens a connection to see whether that works. If it doesn't, a detour may begin. */
  void test(String address) {
    tryDirectly(address, pathTo(address));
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
      // If all relays fail, asking again at once would never end.
      if (!hasJustLostRelay(path)) {
        path.relayLostAt = OptionalLong.of(world.nanoTime());
        actions.askPeers(address);
      }
      return;
    }
    boolean hadRecovered = path.goodTrials > 0;
    path.failures++;
    path.goodTrials = 0;
    if (links.relayTo(address).isPresent()) {
      if (hadRecovered && links.isReversed(address)) {
        actions.onReversed(address);
      }
      return;
    }
    if (!hasRelay(path)) {
      search(link, path);
      considerReversal(link, path);
    } else if (path.failures < FAILURES) {
      tryDirectly(address, path);
    } else {
      begin(address, path.relay);
    }
  }

  /** A call that began after the answer must fail too, or the peer may just have been down. */
  private void considerReversal(Link failed, Path path) {
    String address = failed.address();
    if (!hasAnsweredInReverse(path)) {
      actions.askInReverse(
          address,
          () -> {
            if (!hasAnsweredInReverse(path)) {
              path.answeredInReverseAt = OptionalLong.of(world.nanoTime());
              tryDirectly(address, path);
            }
          });
    } else if (failed.began() - path.answeredInReverseAt.orElseThrow() < 0) {
      tryDirectly(address, path);
    } else {
      begin(address, address);
      actions.onReversed(address);
    }
  }

  private boolean hasAnsweredInReverse(Path path) {
    return path.answeredInReverseAt.stream().anyMatch(at -> world.nanoTime() - at < FRESH);
  }

  /** The addresses whose paths are reversed, unless a direct connection has just opened. */
  List<String> reversed() {
    return paths.entrySet().stream()
        .filter(it -> links.isReversed(it.getKey()) && it.getValue().goodTrials == 0)
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * A failed ping asks peers by itself, but a large cluster pings few members. A failed probe for a
   * peer must ask nobody, or the news of one dead host would make all nodes call it.
   */
  private void search(Link failed, Path path) {
    boolean hadMessages = failed.lane() == Link.Lane.GOSSIP || failed.lane() == Link.Lane.BULK;
    if (hadMessages && world.nanoTime() - path.searchedAt >= FRESH) {
      path.searchedAt = world.nanoTime();
      actions.askPeers(failed.address());
    }
  }

  /** A connection that this node made is open. */
  void onOpened(Link link) {
    String address = link.address();
    if (link.relay().isEmpty() && links.relayTo(address).isEmpty()) {
      forget(address);
    } else if (link.relay().isEmpty() && ++pathTo(address).goodTrials >= GOOD_TRIALS) {
      LOG.info(
          "The path to a peer works again, so its detour ends. peer={}",
          nameAt(address).orElse(address));
      forget(address);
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
      if (links.isReversed(address)
          && peers.reachableAt(address).isEmpty()
          && links.callerAt(address).isEmpty()) {
        forget(address); // it has gone without ever becoming a member
      }
      if (!path.answersPeers || !isAlive(address)) {
        continue;
      }
      if (path.goodTrials > 0 || world.nanoTime() - path.triedAt >= TRIAL_INTERVAL) {
        tryDirectly(address, path);
      }
      if (links.isReversed(address)) {
        continue; // OneWayPaths reports it
      }
      Optional<String> relay = links.relayTo(address).flatMap(this::nameAt);
      relay.ifPresent(name -> relays.put(address, name));
      boolean changesRelay = relay.isEmpty() && hasJustLostRelay(path);
      // A path that is mended by its first trial needs no warning.
      if (path.failures > FAILURES && !changesRelay) {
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
    callers.forEach((link, caller) -> {
      Optional<String> relay = nameAt(caller.relay);
      boolean lasts = world.nanoTime() - link.began() > 3 * TRIAL_INTERVAL;
      if (lasts && relay.isPresent() && !detoured.contains(caller.address)) {
        nameAt(caller.address)
            .ifPresent(it -> received.computeIfAbsent(relay.get(), any -> new TreeSet<>()).add(it));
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
