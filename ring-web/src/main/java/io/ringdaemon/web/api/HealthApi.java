package io.ringdaemon.web.api;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Service;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.PartitionFindings;
import io.ringdaemon.web.health.Verdict;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The problems of this node and its rings, in the words of the pages. */
final class HealthApi {
  private record Health(String status, Node node, List<RingHealth> rings) {}

  private record Node(String name, String status, List<Problem> problems) {}

  private record RingHealth(
      String ring,
      String status,
      String verdict,
      List<Problem> problems,
      @Nullable String notSaved) {}

  private record Problem(
      String level, String what, @Nullable String effect, @Nullable String action) {}

  private final Service state;

  HealthApi(Service state) {
    this.state = state;
  }

  Response health(Request request) {
    Snapshot now = state.snapshot();
    List<Problem> all = new ArrayList<>();
    if (request.isLimited()) {
      all.add(leadership(now));
      state
          .features()
          .forEach(feature -> all.addAll(problems(feature.findingsFor(request::mayUse))));
    } else {
      all.addAll(problems(now.node()));
      all.addAll(problems(now.featureProblems()));
    }
    Node node = new Node(now.node().name(), status(all), List.copyOf(all));
    List<RingHealth> rings = new ArrayList<>();
    for (RingStatus ring : now.rings()) {
      if (!LimitedRoutes.shows(request, ring.ring())) {
        continue;
      }
      List<Finding> findings = Verdict.of(ring, now.node()).aboutRing();
      List<Problem> problems = problems(findings);
      all.addAll(problems);
      rings.add(
          new RingHealth(
              ring.name(),
              status(problems),
              findings.get(0).what(),
              problems,
              Json.orNull(ring.own().storage())));
    }
    for (PartitionRingStatus ring :
        request.isLimited() ? List.<PartitionRingStatus>of() : now.partitionRings()) {
      List<Finding> findings = PartitionFindings.of(ring);
      List<Problem> problems = problems(findings);
      all.addAll(problems);
      rings.add(
          new RingHealth(ring.name(), status(problems), findings.get(0).what(), problems, null));
    }
    return Json.response(200, new Health(status(all), node, rings));
  }

  /** All that a limited account learns of the daemons. */
  private Problem leadership(Snapshot now) {
    boolean isLed =
        state.clusterTrouble().isEmpty()
            && now.rings().stream()
                .filter(HealthApi::needsLeader)
                .allMatch(ring -> ring.leader().isPresent());
    return isLed
        ? new Problem(
            "notice",
            "The cluster has a leader. This account is limited, so only its own things are checked.",
            null,
            null)
        : new Problem(
            "critical",
            "This daemon sees no leader of its cluster.",
            "No job begins, and workers and leaders of applications stop when their leases end.",
            "If that lasts, tell the cluster's operators.");
  }

  /**
   * A witness has no instance. Other rings that this node only observes may be another cluster's.
   */
  private static boolean needsLeader(RingStatus ring) {
    return !ring.ring().options().isOfApplications()
        && ring.leadership().isPresent()
        && (ring.phase().isPresent() || !ring.voters().isEmpty());
  }

  /** The status of a ring: healthy, warning or critical. */
  static String status(RingStatus ring, NodeStatus node) {
    return status(problems(Verdict.of(ring, node).aboutRing()));
  }

  private static List<Problem> problems(List<Finding> findings) {
    return findings.stream()
        .filter(finding -> finding.level() != Level.WELL)
        .map(
            finding ->
                new Problem(
                    level(finding.level()),
                    finding.what(),
                    Json.orNull(finding.effect()),
                    Json.orNull(finding.actionInTerminal())))
        .toList();
  }

  private static List<Problem> problems(NodeStatus node) {
    return Stream.concat(
            node.alerts().stream().map(alert -> new Problem("critical", alert, null, null)),
            node.notReadyBesideAlerts().stream()
                .map(reason -> new Problem("warning", "Not ready: " + reason, null, null)))
        .toList();
  }

  private static String level(Level level) {
    return switch (level) {
      case ALARM -> "critical";
      case WARNING -> "warning";
      default -> "notice";
    };
  }

  /** The worst level; notices are no reason to worry. */
  private static String status(List<Problem> problems) {
    return Stream.of("critical", "warning")
        .filter(level -> problems.stream().anyMatch(problem -> problem.level().equals(level)))
        .findFirst()
        .orElse("healthy");
  }
}
