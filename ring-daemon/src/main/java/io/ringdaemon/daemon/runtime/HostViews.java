package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.config.Version;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.HostRow.State;
import io.ringdaemon.daemon.runtime.HostTable.Absence;
import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.peers.PeerMesh;
import io.ringdaemon.internal.Build;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.RingStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Describes the hosts for pages, the API and messages: the nodes of the mesh as they are now, and
 * the absent hosts as the {@link HostList} last had them. Any thread.
 *
 * @param withInstances the hosts that have an instance in any ring
 * @param down those that a ring counts as down
 */
record HostViews(
    NodeContext node, List<Absence> absent, Set<String> withInstances, Set<String> down) {
  /** This node first, and then by name. Empty without gossip. */
  List<MemberStatus> members(List<RingStatus> rings, Set<String> inMaintenance) {
    if (node.gossip().isEmpty()) {
      return List.of();
    }
    PeerMesh mesh = node.gossip().get().mesh();
    List<MemberStatus> members = new ArrayList<>();
    members.add(member(mesh, mesh.self(), true, node.world().now(), Version.build()));
    mesh.peers()
        .forEach(it ->
            members.add(member(mesh, it, false, it.lastContact(), Build.parse(it.release()))));
    Map<String, MemberStatus> missing = missing(rings, inMaintenance);
    if (!missing.isEmpty()) {
      members.forEach(it -> missing.remove(it.name()));
      members.addAll(missing.values());
      members.subList(1, members.size()).sort(Comparator.comparing(MemberStatus::name));
    }
    return List.copyOf(members);
  }

  /** A voter or a host in maintenance stays, even if it has left or was forgotten. */
  private Map<String, MemberStatus> missing(List<RingStatus> rings, Set<String> inMaintenance) {
    Map<String, MemberStatus> missing = new TreeMap<>();
    Set<String> kept = new HashSet<>(inMaintenance);
    inMaintenance.forEach(it -> missing.put(it, member(HostRow.of(it), "dead")));
    for (VoterStatus voter : rings.stream().flatMap(it -> it.voters().stream()).toList()) {
      kept.add(voter.node());
      if (voter.node().isEmpty() && !voter.problem().isEmpty()) { // no daemon has ever met it
        HostRow row = HostRow.of(voter.address()).withAddresses(voter.address(), "");
        missing.put(voter.address(), member(row, "dead"));
      }
    }
    missing.remove(node.gossip().orElseThrow().mesh().self().address());
    for (Absence one : absent) {
      String name = one.row().name();
      if (!one.row().isTombstone() || kept.contains(name) || withInstances.contains(name)) {
        missing.put(name, member(one.row(), state(one)));
      }
    }
    return missing;
  }

  private String state(Absence one) {
    if (one.row().state() == State.LEFT) {
      return "left";
    }
    boolean isSure =
        one.row().state() == State.FORGOTTEN
            || down.contains(one.row().name())
            || one.age().compareTo(HostTable.SEARCH) >= 0;
    return isSure ? "dead" : MemberStatus.UNHEARD;
  }

  private MemberStatus member(HostRow row, String state) {
    return new MemberStatus(
        row.name(),
        Instant.EPOCH,
        row.address(),
        state,
        "",
        Instant.ofEpochMilli(row.since() > 0 ? row.since() : node.self().life()),
        Instant.ofEpochMilli(row.since()),
        row.httpAddress(),
        Build.parse(""),
        false,
        Optional.empty(),
        Optional.empty(),
        row.served() && !row.isTombstone() && !withInstances.contains(row.name()));
  }

  private static MemberStatus member(
      PeerMesh mesh, Peer peer, boolean self, Instant lastContact, Build build) {
    return new MemberStatus(
        peer.id().name(),
        Instant.ofEpochMilli(peer.id().life()),
        peer.address(),
        peer.state().name().toLowerCase(Locale.ROOT),
        peer.zone(),
        peer.since(),
        lastContact,
        peer.httpAddress(),
        build,
        self,
        mesh.roundTrip(peer),
        mesh.relayTo(peer),
        false);
  }
}
