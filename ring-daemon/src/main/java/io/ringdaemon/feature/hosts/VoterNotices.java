package io.ringdaemon.feature.hosts;

import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.vote.Vote;
import io.ringdaemon.vote.VoterChange;
import io.ringdaemon.vote.VoterList;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What {@code status} says about voters that is no fault, each with the command that helps. */
final class VoterNotices {
  private static final int USUAL_VOTERS = 3;

  private VoterNotices() {}

  /** For a ring without voters. {@code members} includes this node. */
  static Optional<Finding> noVoters(Ring ring, List<Peer> members) {
    List<String> addresses =
        ring.instances().stream()
            .filter(one -> one.desc().versions().containsKey(InstanceDesc.LEADER_POLICY))
            .flatMap(one -> addressOf(one, members).stream())
            .limit(USUAL_VOTERS)
            .toList();
    if (addresses.size() < USUAL_VOTERS) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            ProblemCode.NO_VOTERS,
            Finding.Level.NOTICE,
            "",
            "The ring %s has no voters.".formatted(ring.name()),
            "In a network partition each side has a leader, and runs all jobs and pools.",
            "To prevent that, run on any host: "
                + command(ring.name(), VoterList.EMPTY, new VoterList(addresses))));
  }

  private static Optional<String> addressOf(Instance instance, List<Peer> members) {
    return members.stream()
        .filter(peer -> peer.id().equals(instance.desc().origin().node()))
        .filter(peer -> peer.state().reachable())
        .map(Peer::address)
        .findFirst();
  }

  /** An edit that is still to take effect isn't outdated; the ring reports that one. */
  static Optional<Finding> outdatedFile(String ring, Vote vote) {
    VoterList inUse = vote.inUse();
    if (vote.configured().equals(inUse) || vote.changeObstacle().isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            ProblemCode.CONFIG_NOT_APPLIED,
            Finding.Level.NOTICE,
            "",
            "The voters of the ring %s are %s now, but this host's configuration doesn't say so yet."
                .formatted(ring, inUse),
            "That matters only if this host loses its data_dir.",
            "To update the file, run on this host: " + command(ring, vote.configured(), inUse)));
  }

  private static String command(String ring, VoterList from, VoterList to) {
    VoterChange change = VoterChange.between(from, to);
    return Stream.concat(
            change.remove().addresses().stream().map(address -> "--remove=" + address),
            change.add().addresses().stream().map(address -> "--add=" + address))
        .collect(Collectors.joining(" ", "ring-daemon voters " + ring + " ", ""));
  }
}
