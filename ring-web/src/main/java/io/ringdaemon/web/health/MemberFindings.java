package io.ringdaemon.web.health;

import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What gossip knows of other nodes, and no ring reports already. */
public final class MemberFindings {
  /** The {@link Finding.Reporting#kind} of the finding that no seed answers. */
  public static final String NO_SEED = "no seed";

  private final Snapshot now;
  private final Set<String> reported = new HashSet<>(); // as down or suspect, by a ring
  private final List<String> dead;

  MemberFindings(Snapshot now, Stream<Finding> ofRings) {
    this.now = now;
    ofRings
        .filter(it -> it.code() == ProblemCode.HOST_DOWN || it.code() == ProblemCode.HOST_SUSPECT)
        .forEach(it -> reported.addAll(it.hosts()));
    Set<String> up = new HashSet<>(named("alive"));
    up.addAll(named("suspect"));
    now
        .rings()
        .stream() // a voter that nobody has met is listed by its address, and reported by its ring
        .flatMap(ring -> ring.voters().stream())
        .forEach(voter -> reported.add(voter.address()));
    this.dead = named("dead").stream().filter(it -> !up.contains(it)).toList();
  }

  private List<String> named(String state) {
    return now.members().stream()
        .filter(it -> it.state().equals(state))
        .map(MemberStatus::name)
        .distinct()
        .toList();
  }

  /** A node whose peers are all down or in maintenance can't reach its seeds either. */
  Finding withCause(Finding own) {
    boolean isAlone = now.members().stream().noneMatch(it -> it.up() && !it.self());
    List<String> away =
        Stream.concat(dead.stream(), now.plans().maintenance().keySet().stream()).toList();
    if (own.code() != ProblemCode.GOSSIP_FAILING || !isAlone) {
      return own;
    }
    List<String> left = named("left");
    return own.isOfKind(NO_SEED) && away.isEmpty() && !left.isEmpty()
        ? own.withText(
            "%s %s shut down, so %s is alone."
                .formatted(
                    Wording.names(left),
                    left.size() == 1 ? "was" : "were",
                    Wording.shown(now.node().name())),
            "No other host can take over from it.",
            "Start the daemon there. If that host is gone for good, take it out of memberlist.join_members.")
        : own.about(away);
  }

  /** A voter that runs at another address needs a change of the list, not a repair. */
  static Finding withNewAddress(Finding finding, RingStatus ring, Snapshot now) {
    if (finding.code() != ProblemCode.VOTER_MISSING) {
      return finding;
    }
    for (VoterStatus voter : ring.voters()) {
      List<MemberStatus> running =
          now.members().stream().filter(it -> it.up() && it.name().equals(voter.node())).toList();
      if (finding.hosts().contains(voter.node())
          && running.size() == 1
          && !running.getFirst().addr().equals(voter.address())) {
        String address = running.getFirst().addr();
        return finding.withText(
            "The voter %s has moved from %s to %s, and can't vote there."
                .formatted(Wording.shown(voter.node()), voter.address(), address),
            finding.effect(),
            "Run this on every host: ring-daemon voters --remove=%s --add=%s"
                .formatted(voter.address(), address));
      }
    }
    return finding;
  }

  List<Finding> findings() {
    List<Finding> findings = new ArrayList<>();
    Map<Boolean, List<String>> down =
        dead.stream()
            .filter(it -> !reported.contains(it))
            .collect(Collectors.partitioningBy(this::hasInstanceOrVote));
    down.forEach((isNeeded, names) -> {
      if (!names.isEmpty()) {
        findings.add(0, down(names, isNeeded));
      }
    });
    List<String> suspects = named("suspect").stream().filter(it -> !reported.contains(it)).toList();
    if (!suspects.isEmpty()) {
      findings.add(
          Finding.notice(
              ProblemCode.HOST_SUSPECT,
              Wording.names(suspects)
                  + (suspects.size() == 1 ? " isn't answering." : " aren't answering."),
              "Gossip decides within seconds whether that is a failure.",
              ""));
    }
    var disagreements = disagreements(now.rings());
    for (MemberStatus member : now.members()) {
      // A member that a ring still shows as running has a finding above.
      for (String other : member.up() ? disagreements.apply(member) : List.<String>of()) {
        findings.add(
            Finding.notice(
                ProblemCode.INFO,
                "Gossip lists %s as up, but %s.".formatted(Wording.shown(member.name()), other),
                "That's normal for a few seconds after a change.",
                "If it lasts, check that daemon's log and clock."));
      }
    }
    return findings;
  }

  private boolean hasInstanceOrVote(String node) {
    return now.members().stream().anyMatch(it -> it.lostInstances() && it.name().equals(node))
        || now.rings().stream()
            .anyMatch(ring ->
                ring.voters().stream().anyMatch(it -> it.node().equals(node))
                    || ring.ring().instances().stream()
                        .anyMatch(it -> it.host().equals(node) && !it.health().restarting()));
  }

  private static Finding down(List<String> names, boolean isNeeded) {
    boolean single = names.size() == 1;
    String what = Wording.names(names) + (single ? " is down." : " are down.");
    return isNeeded
        ? new Finding(
                ProblemCode.HOST_DOWN,
                Level.ALARM,
                names.size() + " down",
                what,
                "Gossip has lost %s instances or votes.".formatted(single ? "its" : "their"),
                "Check the host, its daemon and the network.")
            .about(names)
        : Finding.notice(
            ProblemCode.HOST_DOWN,
            what,
            (single ? "It has" : "They have") + " no instance and no vote, so nothing is missing.",
            "Start the daemon if it is still needed.");
  }

  /** For a node, the rings that list its instances differently than gossip sees the node. */
  public static Function<MemberStatus, List<String>> disagreements(List<RingStatus> rings) {
    Map<NodeLife, List<Placed>> byNode = new HashMap<>();
    for (RingStatus status : rings) {
      for (Instance one : status.ring().instances()) {
        byNode
            .computeIfAbsent(one.desc().origin().node(), any -> new ArrayList<>(1))
            .add(new Placed(status.name(), one));
      }
    }
    return member ->
        byNode
            .getOrDefault(new NodeLife(member.name(), member.life().toEpochMilli()), List.of())
            .stream()
            .filter(it -> it.disagreesWith(member))
            .map(Placed::text)
            .toList();
  }

  private record Placed(String ring, Instance instance) {
    boolean disagreesWith(MemberStatus member) {
      return member.state().equals("alive") == (Status.of(instance) == Status.DOWN)
          && !member.state().equals("suspect")
          && !instance.health().restarting();
    }

    String text() {
      return "ring “%s” lists %s as %s"
          .formatted(Wording.shown(ring), Wording.shown(instance.id()), Status.of(instance).word());
    }
  }
}
