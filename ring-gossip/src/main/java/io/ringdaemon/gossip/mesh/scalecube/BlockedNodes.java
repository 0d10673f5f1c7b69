package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.gossip.mesh.peers.Member;
import io.ringdaemon.gossip.mesh.peers.MeshConfig;
import io.ringdaemon.gossip.mesh.peers.PeerTable;
import io.ringdaemon.gossip.mesh.scalecube.link.Link;
import io.ringdaemon.node.BlockedCalls;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.proto.ProbeReply;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Knows which nodes are {@linkplain BlockedCalls blocked}. Such a node says so in its answers to
 * probes. Whoever learns it asks a few peers to probe that node too, so all know it at once. Each
 * then probes it regularly, until it says otherwise or calls.
 *
 * <p>Confined to the loop, except {@link #current} and {@link #problems}. <b>Bounds:</b> the
 * reachable members.
 */
public final class BlockedNodes {
  private static final long MILLI = 1_000_000;
  private static final Duration CHECK = Duration.ofSeconds(1);

  /** A blocked node gets about so many probes a second at most, from all its peers together. */
  private static final int PROBES_PER_SECOND = 50;

  private static final String ADVICE =
      "Check the firewall and the routes for connections from %s to the gossip ports of the others";

  /** What the engine does for this class. */
  public interface Actions {
    /** Probes a member, through helpers if necessary. */
    void probe(Member member);

    /** Makes a few peers probe a member. */
    void tellPeers(Member member);

    /** {@link #current} has changed. */
    void onChange();
  }

  private final World world;
  private final NodeLife self;
  private final PeerTable peers;
  private final Actions actions;
  private final OwnCalls ownCalls;
  private final Map<String, Member> members = new TreeMap<>(); // that are blocked, by their IDs
  private long checks;
  private volatile BlockedCalls current = BlockedCalls.NONE;

  public BlockedNodes(World world, MeshConfig config, PeerTable peers, Actions actions) {
    this.world = world;
    this.self = new NodeLife(config.nodeName(), config.life());
    this.peers = peers;
    this.actions = actions;
    this.ownCalls = new OwnCalls(config.pingInterval(), now());
  }

  private long now() {
    return world.nanoTime() / MILLI;
  }

  BlockedCalls current() {
    return current;
  }

  boolean isSelfBlocked() {
    return ownCalls.areBlocked(now());
  }

  /** See {@link OwnCalls#areInDoubt}. */
  boolean isSelfInDoubt() {
    return ownCalls.areInDoubt(now());
  }

  boolean isBlocked(String memberId) {
    return members.containsKey(memberId);
  }

  /** A handshake or a frame has arrived. Either shows that the node that made the link can call. */
  void onArrival(Link link, Hello peer) {
    if (!link.outbound()) {
      onReport(peer.getMemberId(), false);
      return;
    }
    ownCalls.onAnswer(now());
    if (!current.callers().isEmpty()) {
      update();
    }
  }

  /**
   * A node has pinged this one. Returns whether it must be called back. One that never was a member
   * doesn't count: it may be new, and have a closed port.
   */
  boolean onPing(Hello caller) {
    Optional<Member> member = peers.member(caller.getMemberId());
    if (member.isEmpty() || !ownCalls.onPing(member.get().peer(), now())) {
      return false;
    }
    update();
    return true;
  }

  void onReply(Hello from, ProbeReply reply) {
    onReport(from.getMemberId(), reply.getBlocked());
    if (reply.hasMemberBlocked()) {
      onReport(reply.getMemberId(), reply.getMemberBlocked());
    }
  }

  private void onReport(String memberId, boolean isBlocked) {
    if (isBlocked == isBlocked(memberId)) {
      return;
    }
    members.remove(memberId);
    peers
        .member(memberId)
        .filter(member -> isBlocked && isReachable(member))
        .ifPresent(
            member -> {
              members.put(memberId, member);
              actions.tellPeers(member);
            });
    update();
  }

  private boolean isReachable(Member member) {
    return peers.reachableAt(member.address()).equals(Optional.of(member));
  }

  /** Must be called every second. */
  void check() {
    ownCalls.onTick(now(), now() + CHECK.toMillis());
    members.values().removeIf(member -> !isReachable(member));
    if (++checks % checksPerProbe() == 0) {
      List.copyOf(members.values()).forEach(actions::probe);
    }
    update();
  }

  /** Dead members count too, because a blocked node has no others. */
  private int checksPerProbe() {
    return 1 + peers.snapshot().size() / PROBES_PER_SECOND;
  }

  private void update() {
    Set<NodeLife> callers = ownCalls.callers(CHECK.multipliedBy(2L + 3L * checksPerProbe()), now());
    Set<NodeLife> nodes =
        callers.isEmpty()
            ? members.values().stream().map(Member::peer).collect(Collectors.toUnmodifiableSet())
            : Set.of(self);
    BlockedCalls next = new BlockedCalls(nodes, callers);
    if (!next.equals(current)) {
      current = next;
      actions.onChange();
    }
  }

  List<String> problems() {
    BlockedCalls now = current;
    if (now.nodes().isEmpty()) {
      return List.of();
    }
    if (!now.callers().isEmpty()) {
      return List.of(
          "this node can't connect to any other, although they reach it. "
              + ADVICE.formatted("here"));
    }
    String names =
        DetourReport.names(
            now.nodes().stream()
                .map(NodeLife::name)
                .collect(Collectors.toCollection(TreeSet::new)));
    return List.of(
        "%s can't connect to any other node, although this one reaches it. %s"
            .formatted(names, ADVICE.formatted("there")));
  }
}
