package io.ringdaemon.web.page;

import io.ringdaemon.internal.Build;
import io.ringdaemon.web.Card;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.Uncertainty;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.page.RingPage.EventRow;
import io.ringdaemon.web.page.RingPage.Fact;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The problems of {@link HealthPage}, cards of features and rings, this node, the members and
 * recent events.
 */
public record OverviewPage(
    Frame frame,
    List<Fact> facts,
    List<HealthPage.Problem> problems,
    int otherProblems,
    int otherConsequences,
    List<FeatureCard> features,
    List<RingLine> rings,
    List<MemberRow> members,
    int otherMembers,
    List<EventRow> events) {
  private static final int MAX_PROBLEMS = 5;
  private static final int MAX_CONSEQUENCES_OF_AREA = 4;
  private static final int MAX_CARD_LINES = 5;
  private static final int MAX_MEMBERS = 20;
  private static final int MAX_EVENTS = 15;

  /** A ring in short; {@code leader} is empty if there is none. */
  public record RingLine(String name, String href, Finding verdict, String leader, String up) {}

  /** A feature in short; {@code more} lines are left out. */
  public record FeatureCard(
      String title, String href, Finding verdict, List<Card.Line> lines, int more) {}

  static String render(PageData data, Optional<GossipStatus> gossip) {
    return Templates.render(data, "overview", of(data, gossip));
  }

  static OverviewPage of(PageData data, Optional<GossipStatus> gossip) {
    NodeStatus node = data.node();
    List<MemberRow> members = MembersPage.rows(data);
    List<HealthPage.Problem> problems = HealthPage.problems(data, gossip, data.problems());
    List<HealthPage.Problem> shown =
        problems.stream().limit(MAX_PROBLEMS).map(OverviewPage::shortened).toList();
    Optional<String> doubt = Uncertainty.of(data.snapshot());
    String alarm =
        String.join(
            ", ",
            data.rings().stream()
                .map(status -> data.verdict(status).alarm())
                .filter(text -> !text.isEmpty())
                .limit(2)
                .toList());
    return new OverviewPage(
        Frame.of(data, "/", "Overview", alarm.isEmpty() ? HealthPage.alarm(problems) : alarm),
        List.of(
            new Fact("Name", Wording.shown(node.name())),
            new Fact("HTTP", Wording.shown(node.httpAddress())),
            new Fact("Gossip", Wording.shown(node.gossipAddress())),
            new Fact("Cluster", Wording.shown(node.clusterLabel())),
            new Fact("Uptime", When.of(node.started(), node.now()).age()),
            new Fact("Version", version(node.build()))),
        shown,
        problems.size() - shown.size(),
        consequences(problems) - consequences(shown),
        data.snapshot().features().stream()
            .flatMap(feature -> feature.card().map(it -> card(feature, it.get(), doubt)).stream())
            .toList(),
        Stream.concat(
                data.rings().stream().map(ring -> line(ring, data.verdict(ring).first())),
                data.partitionRings().stream()
                    .map(ring -> line(ring, data.findings(ring).getFirst())))
            .toList(),
        members.stream().limit(MAX_MEMBERS).toList(),
        Math.max(0, members.size() - MAX_MEMBERS),
        data.rings().stream()
            .flatMap(status ->
                RingPage.rows(
                    status.name(),
                    status.events().stream().limit(RingPage.MAX_EVENTS).toList(),
                    node.now())
                    .stream())
            .sorted(Comparator.comparing((EventRow event) -> event.at().machine()).reversed())
            .limit(MAX_EVENTS)
            .toList());
  }

  /** Keeps a few consequences of each area, so that 20 rings don't hide a pool. */
  private static HealthPage.Problem shortened(HealthPage.Problem problem) {
    Map<String, Integer> counts = new HashMap<>();
    List<HealthPage.Problem> kept = new ArrayList<>();
    for (HealthPage.Problem one : problem.consequences()) {
      if (counts.merge(one.part().area(), 1, Integer::sum) <= MAX_CONSEQUENCES_OF_AREA) {
        kept.add(one);
      }
    }
    return new HealthPage.Problem(problem.part(), problem.finding(), kept);
  }

  private static int consequences(List<HealthPage.Problem> problems) {
    return problems.stream().mapToInt(problem -> problem.consequences().size()).sum();
  }

  private static FeatureCard card(Feature.Summary feature, Card card, Optional<String> doubt) {
    Finding worst =
        Collections.max(
            FeaturePage.problemsOr(feature, card.well()), Comparator.comparing(Finding::level));
    return new FeatureCard(
        feature.title(),
        feature.path(),
        worst.isWarning() ? worst : doubt.map(Uncertainty::banner).orElse(worst),
        card.lines().stream()
            .limit(MAX_CARD_LINES)
            .map(it -> doubt.isEmpty() ? it : it.uncertain())
            .toList(),
        Math.max(0, card.lines().size() - MAX_CARD_LINES));
  }

  private static RingLine line(PartitionRingStatus status, Finding verdict) {
    int all = status.ring().partitions().size();
    return new RingLine(
        Wording.shown(status.name()),
        Paths.partitionRing(status.name()),
        verdict,
        "",
        "%,d of %,d partitions active".formatted(status.ring().active().instanceCount(), all));
  }

  private static RingLine line(RingStatus status, Finding verdict) {
    long all = status.ring().instances().size();
    long down = status.ring().instances().stream().filter(Status::isGone).count();
    return new RingLine(
        Wording.shown(status.name()),
        Paths.ring(status.name()),
        verdict,
        status.leaderId().map(Wording::shown).orElse(""),
        Wording.number(all - down) + " of " + Wording.number(all) + " up");
  }

  private static String version(Build build) {
    return build.version() + (build.details().isEmpty() ? "" : ", " + build.details());
  }
}
