package io.ringdaemon.web.page;

import io.ringdaemon.web.Card;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.health.ProblemList;
import io.ringdaemon.web.health.Uncertainty;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/** All problems that this node knows of, with effect and remedy, and what it found healthy. */
public record HealthPage(
    Frame frame,
    Finding worst,
    String silence,
    List<Problem> consequences,
    int wrong,
    List<Part> parts) {
  private static final String RINGS = "Rings";
  private static final String MEMBERS = "Members";

  /**
   * A part of the system and what was found there.
   *
   * @param area all rings, or a feature
   * @param owner see {@link ProblemList#subjectsOf}
   */
  public record Part(String area, String name, String owner, String href, List<Finding> findings) {
    Part(String name, String owner, String href, List<Finding> findings) {
      this(name, name, owner, href, findings);
    }
  }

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
    ProblemList list = data.problems();
    List<Part> parts = list.parts().stream().map(it -> shown(it, data, gossip)).toList();
    List<Problem> problems = problems(data, gossip, list);
    Outage outage = Outage.of(data, list);
    return new HealthPage(
        Frame.of(data, "/health", "Health", alarm(problems)),
        problems.isEmpty() ? withoutProblems(data) : named(problems.getFirst()),
        problems.isEmpty()
            ? ""
            : SilenceForm.href(problems.getFirst().finding, problems.getFirst().part.owner),
        problems.isEmpty() ? List.of() : problems.getFirst().consequences,
        problems.size(),
        parts.stream()
            .map(part ->
                new Part(
                    part.area,
                    part.name,
                    part.owner,
                    part.href,
                    part.findings.stream()
                        .filter(it -> !outage.explains(it))
                        .map(it -> isInBanner(part, it, problems) ? brief(it) : it)
                        .toList()))
            .filter(part -> !part.findings.isEmpty())
            .toList());
  }

  private static boolean isInBanner(Part part, Finding finding, List<Problem> problems) {
    return !problems.isEmpty()
        && problems.getFirst().part.name.equals(part.name)
        && problems.getFirst().finding.equals(finding);
  }

  /**
   * Without the sentences that the banner has. It keeps the command and the link, which that lacks.
   */
  private static Finding brief(Finding it) {
    return new Finding(
        it.code(),
        it.level(),
        it.subject(),
        it.tag(),
        it.headline(),
        "See the top of this page.",
        "",
        it.forget(),
        it.command(),
        it.hosts(),
        it.reporting(),
        it.details());
  }

  /**
   * Where the list has nothing about the node, the members or gossip, the page says what is well.
   */
  private static Part shown(ProblemList.Part part, PageData data, Optional<GossipStatus> gossip) {
    String name = Wording.shown(part.name());
    List<Finding> found =
        part.findings().stream()
            .filter(it -> it.level() != Level.WELL || data.node().incomplete().isEmpty())
            .toList();
    return switch (part.source()) {
      case NODE -> {
        String age = When.of(data.node().started(), data.now()).age();
        yield new Part(
            "This node",
            part.name(),
            "/",
            orWell(found, Optional.of("Ready. Up for " + age + ".")));
      }
      case RING -> new Part(RINGS, "Ring " + name, part.name(), Paths.ring(part.name()), found);
      case PARTITION_RING ->
          new Part(
              RINGS,
              "Partition ring " + name,
              part.name(),
              Paths.partitionRing(part.name()),
              found);
      case FEATURE -> new Part(part.name(), part.name(), part.path(), found);
      case MEMBERS -> new Part(MEMBERS, part.name(), "/memberlist", orWell(found, members(data)));
      case GOSSIP ->
          new Part(
              "Gossip", part.name(), "/memberlist", orWell(found, gossip.map(HealthPage::delay)));
    };
  }

  private static List<Finding> orWell(List<Finding> found, Optional<String> text) {
    return found.isEmpty() ? text.map(HealthPage::well).stream().toList() : found;
  }

  /** Empty if a ring reports a member. */
  private static Optional<String> members(PageData data) {
    return data.members().isEmpty()
        ? Optional.of("No ring on this node uses gossip.")
        : Optional.of(MembersPage.verdict(data, MembersPage.rows(data), Level.NOTICE))
            .filter(it -> it.level() == Level.WELL)
            .map(Finding::what);
  }

  private static String delay(GossipStatus gossip) {
    return gossip.delays() == 0
        ? "No recent changes from other nodes."
        : GossipBox.of(gossip, Instant.EPOCH).delay();
  }

  /**
   * The warnings and worse. The worst first. Hosts that are down are one problem, and the first of
   * its level.
   */
  static List<Problem> problems(PageData data, Optional<GossipStatus> gossip, ProblemList list) {
    Outage outage = Outage.of(data, list);
    List<Problem> problems = new ArrayList<>();
    List<Problem> consequences = new ArrayList<>();
    list.parts().stream()
        .flatMap(part -> each(shown(part, data, gossip)).filter(it -> !repeats(outage, part, it)))
        .filter(problem -> problem.finding.isWarning())
        .sorted(Comparator.comparing((Problem problem) -> problem.finding.level()).reversed())
        .forEach(it -> (outage.explains(it.finding) ? consequences : problems).add(it));
    if (outage.hosts().isEmpty()) {
      return problems;
    }
    for (Feature.Summary feature : data.snapshot().features()) {
      feature.card().stream()
          .flatMap(card -> card.get().takeovers().stream())
          .filter(outage::explains)
          .forEach(takeover -> consequences.add(problem(feature.title(), takeover, data.now())));
    }
    Part members = new Part(MEMBERS, "", "/memberlist", List.of());
    Level level =
        consequences.stream()
            .map(it -> it.finding.level())
            .reduce(outage.level(), BinaryOperator.maxBy(Comparator.naturalOrder()));
    problems.addFirst(
        new Problem(members, outage.finding(data.now()).atLevel(level), consequences));
    problems.sort(Comparator.comparing((Problem problem) -> problem.finding.level()).reversed());
    return problems;
  }

  /** What gossip knows of a host that is down says the same as the outage. */
  private static boolean repeats(Outage outage, ProblemList.Part part, Problem problem) {
    return part.source() == ProblemList.Source.MEMBERS && outage.explains(problem.finding);
  }

  private static Problem problem(String area, Card.Takeover takeover, Instant now) {
    String what =
        "%s at %s.".formatted(Wording.sentence(takeover.text()), When.at(takeover.at(), now));
    return new Problem(
        new Part(area, takeover.name(), "", takeover.href(), List.of()),
        Finding.banner(Level.NOTICE, "", what, "", ""),
        List.of());
  }

  private static Stream<Problem> each(Part part) {
    return part.findings.stream().map(finding -> new Problem(part, finding, List.of()));
  }

  static String alarm(List<Problem> problems) {
    return problems.isEmpty() ? "" : Wording.count(problems.size(), "problem", "problems");
  }

  private static Finding withoutProblems(PageData data) {
    return Uncertainty.of(data.snapshot())
        .map(Uncertainty::banner)
        .orElse(well("No problems found."));
  }

  private static Finding named(Problem problem) {
    Finding finding = problem.finding;
    String what = problem.part.name + ": " + finding.what();
    return new Finding(
            finding.code(), finding.level(), "", what, finding.effect(), finding.action())
        .ofKind(finding.reporting().kind());
  }

  private static Finding well(String what) {
    return Finding.banner(Level.WELL, "", what, "", "");
  }
}
