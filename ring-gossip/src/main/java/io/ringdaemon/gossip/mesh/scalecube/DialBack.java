package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.peers.PeerTable;
import io.ringdaemon.gossip.mesh.peers.Problems;
import io.ringdaemon.gossip.mesh.scalecube.link.Handshake;
import io.ringdaemon.gossip.mesh.scalecube.link.Link;
import io.ringdaemon.gossip.mesh.scalecube.link.Links;
import io.ringdaemon.gossip.mesh.wire.TextCheck;
import io.ringdaemon.proto.DialedBack;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Calls a peer back that is new or was lost, at the address it advertises. If that fails, both
 * sides report it. Behind NAT, in a container, with a closed port or a wrong advertise_addr a node
 * can call others but can't be called, and is taken for dead. Confined to the loop. <b>Bounds:</b>
 * 256 open calls; each address every 10 s, and a minute after a failure.
 */
public final class DialBack {
  private static final int MAX_OPEN = 256;
  private static final String UNREACHABLE_FOR = "unreachable for ";

  /** Peers repeat their reports every minute. */
  private static final long REPORT_VALIDITY = Duration.ofSeconds(150).toNanos();

  private static final long AFTER_CALL = Duration.ofSeconds(10).toNanos();
  private static final long AFTER_FAILURE = Duration.ofMinutes(1).toNanos();

  private record Open(Link caller, Hello peer) {}

  private final World world;
  private final Links links;
  private final Probes probes;
  private final PeerTable peers;
  private final Problems problems;
  private final Map<String, Open> open = new LinkedHashMap<>(); // by address advertised
  private final Map<String, String> reasons = new LinkedHashMap<>(); // by address, while open
  private final Map<String, Long> reports = new HashMap<>(); // when, by address of the peer
  private final Map<String, Long> nextCalls = BoundedMap.lru(Mesh.MAX_MEMBERS); // by address

  public DialBack(World world, Links links, Probes probes, PeerTable peers, Problems problems) {
    this.world = world;
    this.links = links;
    this.probes = probes;
    this.peers = peers;
    this.problems = problems;
  }

  /** A handshake succeeded, on a connection of either side. */
  public void opened(Link link, Hello peer) {
    if (link.outbound()) {
      Open call = open.remove(link.address());
      if (call != null && !call.peer.getMemberId().equals(peer.getMemberId())) {
        report(call, "there answers " + Handshake.id(peer).name() + " instead");
      }
      return;
    }
    onWayFrom(peer.getAddress());
    called(link, peer);
  }

  /** The messages of the peer at {@code address} arrive, so its report no longer counts. */
  void onWayFrom(String address) {
    reports.remove(address);
    problems.solved(UNREACHABLE_FOR + address);
  }

  /** A peer uses a connection that it made. */
  public void called(Link link, Hello peer) {
    String address = peer.getAddress();
    long now = world.nanoTime();
    boolean known =
        peers.reachableAt(address).filter(it -> it.id().equals(peer.getMemberId())).isPresent();
    if (known
        || link.outbound()
        || links.isReversed(address)
        || open.size() >= MAX_OPEN
        || now - nextCalls.getOrDefault(address, now) < 0) {
      return;
    }
    nextCalls.put(address, now + AFTER_CALL);
    open.put(address, new Open(link, peer));
    probes.connect(
        address,
        () -> { // reachable, or a connection was already open
          open.remove(address);
          reasons.remove(address);
        },
        () -> {
          Open call = open.remove(address);
          String why = reasons.remove(address);
          if (call != null) {
            report(call, why == null ? "unreachable" : why);
          }
        });
  }

  /** Reports why a call failed. Must be called before the loss is handled. */
  public void failed(String address, String why) {
    if (open.containsKey(address)) {
      reasons.put(address, why);
    }
  }

  /** A peer reports that it couldn't call us back. */
  public void onDialedBack(Hello peer, DialedBack failure) {
    String why = failure.getWhy();
    if (reports.size() < Mesh.MAX_MEMBERS) {
      reports.put(peer.getAddress(), world.nanoTime());
    }
    problems.report(
        UNREACHABLE_FOR + peer.getAddress(),
        "peer "
            + Handshake.id(peer).name()
            + " at "
            + peer.getAddress()
            + " can't reach us at the address we advertise ("
            + (TextCheck.valid(why) ? why : "?")
            + "): set memberlist.advertise_addr to one that others reach, and open its port");
  }

  /**
   * Why most peers can't reach this node, which advertises {@code ownAddress}; empty if they can.
   */
  public Optional<String> unreachable(String ownAddress) {
    long now = world.nanoTime();
    reports.values().removeIf(at -> now - at > REPORT_VALIDITY);
    reports.keySet().retainAll(peers.reachableAddresses()); // one that has gone tells nothing
    return 2 * reports.size() > peers.reachable()
        ? Optional.of("other nodes can't connect to " + ownAddress)
        : Optional.empty();
  }

  private void report(Open call, String why) {
    nextCalls.put(call.peer.getAddress(), world.nanoTime() + AFTER_FAILURE);
    String address = call.peer.getAddress();
    if (!call.peer.getRelay().isEmpty() || links.isReversed(address)) {
      return; // the path is broken, not the address wrong; Detours reports that
    }
    problems.report(
        Problems.DIAL_BACK + address,
        "peer "
            + Handshake.id(call.peer).name()
            + " called from "
            + call.caller.address()
            + " but can't be reached at the address it advertises, "
            + address
            + " ("
            + why
            + "): open its port, or set memberlist.advertise_addr there");
    if (call.caller.isOpen()) {
      DialedBack failure = DialedBack.newBuilder().setAddress(address).setWhy(why).build();
      links.reply(call.caller, Frame.newBuilder().setDialedBack(failure).build());
    }
  }
}
