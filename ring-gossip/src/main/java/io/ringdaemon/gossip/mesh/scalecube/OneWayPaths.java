package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.gossip.mesh.MeshProblem;
import io.ringdaemon.gossip.mesh.peers.PeerTable;
import io.ringdaemon.gossip.mesh.scalecube.link.Link;
import io.ringdaemon.gossip.mesh.scalecube.link.Links;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.proto.DialedBack;
import io.ringdaemon.proto.DialedBack.Cause;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Knows which node is behind a one-way firewall. A node tells each peer whose path it has
 * {@linkplain Detours reversed} what {@link OwnCalls} has found, every second. This node is
 * <i>one-way</i> if it can call nobody, or if most peers that can call others can't call it.
 *
 * <p>Confined to the loop, except {@link #whyOneWay} and {@link #problems}. <b>Bounds:</b> one
 * report for each member.
 */
final class OneWayPaths {
  /** Long enough for a peer that stalls to repeat its report. */
  private static final Duration REPORT_VALIDITY = Duration.ofSeconds(10);

  private static final String ADVICE =
      "Check the firewall and the routes for connections from %s to the gossip ports of the others";

  private record Report(Cause cause, long at) {}

  private final World world;
  private final Links links;
  private final PeerTable peers;
  private final Detours detours;
  private final OwnCalls ownCalls;
  private final Map<String, Report> reports = new HashMap<>(); // by the sender's address
  private volatile Optional<String> whyOneWay = Optional.empty();
  private volatile List<MeshProblem> problems = List.of();

  OneWayPaths(World world, Links links, PeerTable peers, Detours detours, OwnCalls ownCalls) {
    this.world = world;
    this.links = links;
    this.peers = peers;
    this.detours = detours;
    this.ownCalls = ownCalls;
  }

  Optional<String> whyOneWay() {
    return whyOneWay;
  }

  List<MeshProblem> problems() {
    return problems;
  }

  /** See {@link Detours.Actions#onReversed}. */
  void onReversed(String address) {
    if (ownCalls.onOneWayPath(world.nanoTime())) {
      links.callers().forEach(detours::test);
    }
    tell(address, ownCalls.cause(world.nanoTime()));
  }

  private void tell(String address, Cause cause) {
    DialedBack.Builder report =
        DialedBack.newBuilder().setAddress(address).setWhy("no connection").setCause(cause);
    Frame frame = Frame.newBuilder().setDialedBack(report).build();
    links.send(address, Link.Lane.INBOUND, frame, Wire.Delivery.IGNORED);
  }

  /** The peer at {@code address} can't call this node, and uses its connections. */
  void onReport(String address, Cause cause) {
    if (peers.reachableAt(address).isPresent()) {
      reports.put(address, new Report(cause, world.nanoTime()));
    }
  }

  /** The peer at {@code address} has connected to this node. */
  void onCall(String address) {
    reports.remove(address);
  }

  /** Whether any peer can't call this node, whoever's fault that is. */
  boolean hasReports() {
    return !reports.isEmpty();
  }

  /** Must be called every second. */
  void check(String ownAddress) {
    long now = world.nanoTime();
    reports.values().removeIf(it -> now - it.at > REPORT_VALIDITY.toNanos());
    reports.keySet().removeIf(address -> peers.reachableAt(address).isEmpty());
    Cause cause = ownCalls.cause(now);
    List<String> reversed = detours.reversed();
    for (String address : reversed) {
      tell(address, cause);
      if (cause == Cause.UNDECIDED) {
        detours.test(address);
      }
    }
    judge(cause, names(reversed), ownAddress);
  }

  private void judge(Cause cause, Set<String> uncalled, String ownAddress) {
    boolean isBlocked = cause == Cause.SENDER && !uncalled.isEmpty();
    Set<String> blocked = reporters(Cause.SENDER);
    Set<String> lockedOut = reporters(Cause.RECEIVER);
    List<MeshProblem> found = new ArrayList<>();
    if (isBlocked) {
      found.add(
          MeshProblem.failing(
              "this node can't connect to any other, although they reach it. "
                  + ADVICE.formatted("here")));
    } else if (cause == Cause.RECEIVER && !uncalled.isEmpty()) {
      found.add(
          MeshProblem.detour(
              "this node can't connect to %s, so its messages use the connections from there"
                  .formatted(DetourReport.names(uncalled))));
    }
    if (!blocked.isEmpty()) {
      found.add(
          MeshProblem.failing(
              "%s can't connect to any other node, although this one reaches it. %s"
                  .formatted(DetourReport.names(blocked), ADVICE.formatted("there"))));
    }
    if (!lockedOut.isEmpty()) {
      found.add(
          MeshProblem.failing(
              "%s can't connect to this node at %s. Open that port, or set memberlist.advertise_addr to an address that others reach"
                  .formatted(DetourReport.names(lockedOut), ownAddress)));
    }
    problems = List.copyOf(found);
    if (isBlocked) {
      whyOneWay = Optional.of("its node can't connect to any other");
    } else if (!lockedOut.isEmpty() && 2 * lockedOut.size() > witnesses(blocked)) {
      whyOneWay = Optional.of("other nodes can't connect to " + ownAddress);
    } else {
      whyOneWay = Optional.empty();
    }
  }

  /** How many peers could report a closed port. One that this node does not reach cannot. */
  private int witnesses(Set<String> blocked) {
    DetourReport broken = detours.report();
    return peers.reachable() - blocked.size() - broken.relays().size() - broken.unreached().size();
  }

  private Set<String> reporters(Cause cause) {
    return names(
        reports.entrySet().stream()
            .filter(it -> it.getValue().cause == cause)
            .map(Map.Entry::getKey)
            .toList());
  }

  private Set<String> names(Collection<String> addresses) {
    return addresses.stream()
        .flatMap(address -> peers.reachableAt(address).stream())
        .map(member -> member.peer().name())
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
