package io.ringdaemon.web.page;

import io.ringdaemon.web.Card;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.PartitionFindings;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** All problems that this node knows of, with effect and remedy, and what it found healthy. */
public record HealthPage(
    Frame frame, Finding worst, List<Problem> consequences, int wrong, List<Part> parts) {
  /** Seconds that changes may take to arrive before that counts as a problem. */
  private static final double SLOW_GOSSIP = 2;

  private static final String MEMBERS = "Members";

  /** A part of the system and what was found there. */
  public record Part(String name, String href, List<Finding> findings) {}

  static String render(PageData data, Optional<GossipStatus> gossip) {
    return Templates.render(data, "health", of(data, gossip));
  }

  /** A finding, where it was found, and what it has caused elsewhere. */
  public record Problem(Part part, Finding finding, List<Problem> consequences) {
    /** The page that says most about it. */
    public String href() {
      return finding.details().href().isEmpty() ? part.href : finding.details().href();
    }
  }

  static HealthPage of(PageData data, Optional<GossipStatus> gossip) {
    List<Part> parts = parts(data, gossip);
    List<Problem> problems = problems(data, parts);
    Outage outage = Outage.of(data);
    return new HealthPage(
        Frame.of(data, "/health", "Health", alarm(problems)),
        problems.isEmpty() ? well("No problems found.") : named(problems.get(0)),
        problems.isEmpty() ? List.of() : problems.get(0).consequences,
        problems.size(),
        parts.stream()
            .map(
                part ->
                    new Part(
                        part.name,
                        part.href,
                        part.findings.stream().filter(it -> !outage.explains(it)).toList()))
            .filter(part -> !part.findings.isEmpty())
            .toList());
  }

  static List<Part> parts(PageData data, Optional<GossipStatus> gossip) {
    List<Part> parts = new ArrayList<>();
    parts.add(new Part("This node", "/", node(data.node())));
    for (RingStatus status : data.rings()) {
      parts.add(
          new Part(
              "Ring " + Wording.shown(status.name()),
              Paths.ring(status.name()),
              data.verdict(status).aboutRing()));
    }
    for (PartitionRingStatus status : data.partitionRings()) {
      parts.add(
          new Part(
              "Partition ring " + Wording.shown(status.name()),
              Paths.partitionRing(status.name()),
              PartitionFindings.of(status)));
    }
    data.snapshot().features().stream()
        .filter(feature -> !feature.problems().isEmpty())
        .forEach(
            feature -> parts.add(new Part(feature.title(), feature.path(), feature.problems())));
    parts.add(new Part(MEMBERS, "/memberlist", members(data)));
    gossip.ifPresent(status -> parts.add(new Part("Gossip", "/memberlist", gossip(status))));
    return parts;
  }

  /** The warnings and worse. Hosts that are down come first, as one problem; then the worst. */
  static List<Problem> problems(PageData data, List<Part> parts) {
    Outage outage = Outage.of(data);
    List<Problem> problems = new ArrayList<>();
    List<Problem> consequences = new ArrayList<>();
    parts.stream()
        .flatMap(HealthPage::each)
        .filter(problem -> problem.finding.level().compareTo(Level.WARNING) >= 0)
        .sorted(Comparator.comparing((Problem problem) -> problem.finding.level()).reversed())
        .forEach(it -> (outage.explains(it.finding) ? consequences : problems).add(it));
    if (outage.hosts().isEmpty()) {
      return problems;
    }
    consequences.removeIf(it -> it.part.name.equals(MEMBERS)); // it says the same as the outage
    data.snapshot().features().stream()
        .flatMap(feature -> feature.card().stream())
        .flatMap(card -> card.get().takeovers().stream())
        .filter(outage::explains)
        .forEach(takeover -> consequences.add(problem(takeover, data.now())));
    Part members = new Part(MEMBERS, "/memberlist", List.of());
    problems.add(0, new Problem(members, outage.finding(data.now()), consequences));
    return problems;
  }

  private static Problem problem(Card.Takeover takeover, Instant now) {
    String what =
        "%s at %s.".formatted(Wording.sentence(takeover.text()), When.at(takeover.at(), now));
    return new Problem(
        new Part(takeover.name(), takeover.href(), List.of()),
        new Finding(Level.NOTICE, "", what, "", ""),
        List.of());
  }

  private static Stream<Problem> each(Part part) {
    return part.findings.stream().map(finding -> new Problem(part, finding, List.of()));
  }

  static String alarm(List<Problem> problems) {
    return problems.isEmpty() ? "" : Wording.count(problems.size(), "problem", "problems");
  }

  private static Finding named(Problem problem) {
    Finding finding = problem.finding;
    String what = problem.part.name + ": " + finding.what();
    return new Finding(finding.level(), "", what, finding.effect(), finding.action());
  }

  private static Finding well(String what) {
    return new Finding(Level.WELL, "", what, "", "");
  }

  private static List<Finding> node(NodeStatus node) {
    List<Finding> findings = new ArrayList<>();
    for (String alert : node.alerts()) {
      findings.add(new Finding(Level.ALARM, "", Wording.stop(Wording.sentence(alert)), "", ""));
    }
    for (String reason : node.notReadyBesideAlerts()) {
      findings.add(
          new Finding(
              Level.WARNING,
              "",
              "Not ready: " + Wording.stop(Wording.sentence(reason)),
              "/ready returns 503, so load balancers and orchestrators are waiting for this node.",
              "After a start this clears within seconds. Otherwise, fix the cause above."));
    }
    if (findings.isEmpty()) {
      findings.add(well("Ready. Up for " + When.of(node.started(), node.now()).age() + "."));
    }
    return findings;
  }

  private static List<Finding> members(PageData data) {
    List<MemberRow> members = MembersPage.rows(data);
    List<Finding> findings = new ArrayList<>();
    if (members.isEmpty()) {
      findings.add(well("No ring on this node uses gossip."));
      return findings;
    }
    findings.add(
        MembersPage.verdict(members)
            .about(
                data.members().stream()
                    .filter(member -> member.state().equals("dead"))
                    .map(MemberStatus::name)
                    .toList()));
    for (MemberRow member : members) {
      for (String other : member.disagreements()) {
        findings.add(
            new Finding(
                Level.WARNING,
                "",
                "Gossip lists %s as %s, but %s.".formatted(member.name(), member.state(), other),
                "That's normal for a few seconds after a change.",
                "If it lasts, check that daemon's log and clock."));
      }
    }
    return findings;
  }

  private static List<Finding> gossip(GossipStatus gossip) {
    if (gossip.delays() == 0) {
      return List.of(well("No recent changes from other nodes."));
    }
    Optional<Finding> slow =
        gossip.delayP99() <= SLOW_GOSSIP
            ? Optional.empty()
            : Optional.of(
                new Finding(
                    Level.WARNING,
                    "",
                    String.format(
                        Locale.ROOT,
                        "Gossip is slow: 1%% of changes took more than %.1f s to arrive.",
                        gossip.delayP99()),
                    "This node notices changes and failures late.",
                    "Look for an overloaded node or link on the Members page."));
    return List.of(slow.orElseGet(() -> well(GossipBox.of(gossip, Instant.EPOCH).delay())));
  }
}
