package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.disk.VoteFile;
import io.ringdaemon.daemon.process.HttpCall;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import io.ringdaemon.vote.Vote;
import io.ringdaemon.vote.VoterList;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Finds the nodes at the addresses of a ring's voters. Host names are looked up every few seconds,
 * off the loop.
 */
final class Voters {
  private static final Duration LOOK_UP = Duration.ofSeconds(2);

  /** Debian gives a host's own name this address. */
  private static final String OWN_NAME = "127.0.1.1";

  private final World world;
  private final Mesh mesh;
  private final Address own;
  private final Map<String, List<String>> resolved = new ConcurrentHashMap<>();

  private Voters(World world, Mesh mesh) {
    this.world = world;
    this.mesh = mesh;
    this.own = Address.canonical(mesh.self().address()).orElseThrow();
  }

  /** Starts this node's part in the votes. On the loop. */
  static Vote start(NodeContext node, RingStore store, List<String> configured, int patience) {
    Gossip gossip = node.gossip().orElseThrow();
    Voters voters = new Voters(node.world(), gossip.mesh());
    VoterList list = new VoterList(configured.stream().map(voters::add).toList());
    Vote vote =
        new Vote(
            store.world(),
            store.key(),
            node.self(),
            list,
            patience,
            voters::nodeAt,
            gossip.store().courier(),
            new VoteFile(node.dataDir(), store.ring() + ".vote"));
    node.metrics()
        .gauge(
            "ring_daemon_voters_missing",
            "Voters that don't answer this node, or don't vote",
            () -> vote.problems().size(),
            "name",
            store.ring());
    return vote;
  }

  /** Returns the form in which all nodes compare the address. */
  private String add(String text) {
    HostPort voter = HostPort.parse(text).orElse(new HostPort(text, own.port()));
    Optional<Address> literal = Address.literal(voter.host(), voter.port());
    if (literal.isEmpty()) {
      lookUp(voter);
    }
    return literal.map(Address::toString).orElse(voter.toString());
  }

  /**
   * While a name has no address, the last ones are used: an outage of DNS must not end the lead.
   */
  private void lookUp(HostPort voter) {
    Thread thread =
        new Thread(
            () -> {
              List<String> found =
                  HttpCall.addresses(voter.host()).stream()
                      .map(
                          ip ->
                              Address.of(
                                      ip.getHostAddress().equals(OWN_NAME) ? own.ip() : ip,
                                      voter.port())
                                  .toString())
                      .toList();
              if (!found.isEmpty()) {
                resolved.put(voter.toString(), found);
              }
              world.loop().after(LOOK_UP, () -> lookUp(voter));
            },
            "voter-address");
    thread.setDaemon(true);
    thread.start();
  }

  /** A name that stands for several nodes is no voter. */
  private Optional<NodeLife> nodeAt(String voter) {
    List<String> addresses = resolved.getOrDefault(voter, List.of(voter));
    List<Peer> found =
        Stream.concat(Stream.of(mesh.self()), mesh.peers().stream())
            .filter(peer -> addresses.contains(peer.address()))
            .toList();
    return found.stream().map(Peer::address).distinct().count() > 1
        ? Optional.empty()
        : found.stream().filter(peer -> peer.state().reachable()).map(Peer::id).findFirst();
  }
}
