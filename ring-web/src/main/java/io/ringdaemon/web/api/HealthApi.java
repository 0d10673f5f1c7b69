package io.ringdaemon.web.api;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Service;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.Judge;
import io.ringdaemon.web.health.ProblemList;
import io.ringdaemon.web.health.ProblemList.Part;
import io.ringdaemon.web.health.ProblemList.Source;
import io.ringdaemon.web.health.Verdict;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The {@link ProblemList} as JSON. What belongs to no ring is listed with the node. */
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
      String code,
      String level,
      String subject,
      String what,
      @Nullable String effect,
      @Nullable String action,
      List<String> subjects,
      String source) {}

  private static final int MAX_SUBJECTS = 100;

  private final Service state;

  HealthApi(Service state) {
    this.state = state;
  }

  Response health(Request request) {
    Snapshot now = state.snapshot();
    var judge = new Judge(now, state.gossip());
    List<Part> parts =
        (request.isLimited()
                ? new ProblemList(ownParts(now, request)).map(judge::judged)
                : judge.problems())
            .parts();
    List<Part> ofNode = parts.stream().filter(it -> !isRing(it)).toList();
    return Json.response(
        200,
        new Health(
            status(findings(parts)),
            new Node(now.node().name(), status(findings(ofNode)), problems(ofNode)),
            parts.stream().filter(HealthApi::isRing).map(it -> ring(it, now)).toList()));
  }

  private static boolean isRing(Part part) {
    return part.source() == Source.RING || part.source() == Source.PARTITION_RING;
  }

  private static RingHealth ring(Part part, Snapshot now) {
    String notSaved =
        now.ring(part.name())
            .filter(any -> part.source() == Source.RING)
            .map(it -> it.own().storage())
            .orElse("");
    return new RingHealth(
        part.name(),
        status(part.findings().stream()),
        part.findings().getFirst().what(),
        problems(List.of(part)),
        Json.orNull(notSaved));
  }

  /** What a limited account may see. */
  private List<Part> ownParts(Snapshot now, Request request) {
    List<Finding> own = new ArrayList<>(List.of(leadership(now)));
    state.features().forEach(feature -> own.addAll(feature.findingsFor(request::mayUse)));
    List<Part> parts = new ArrayList<>(List.of(new Part(Source.NODE, now.node().name(), "", own)));
    now.rings().stream()
        .filter(ring -> LimitedRoutes.shows(request, ring.ring()))
        .map(it -> new Part(Source.RING, it.name(), "", Verdict.of(it, now.node()).aboutRing()))
        .forEach(parts::add);
    return parts;
  }

  /** All that a limited account learns of the daemons. */
  private Finding leadership(Snapshot now) {
    boolean isLed =
        state.clusterTrouble().isEmpty()
            && now.rings().stream()
                .filter(RingStatus::needsLeader)
                .allMatch(ring -> ring.leader().isPresent());
    return isLed
        ? Finding.notice(
            ProblemCode.INFO,
            "The cluster has a leader. This account is limited, so only its own things are checked.",
            "",
            "")
        : new Finding(
            ProblemCode.NO_LEADER,
            Level.ALARM,
            "",
            "This daemon sees no leader of its cluster.",
            "No job begins, and workers and leaders of applications stop when their leases end.",
            "If that lasts, tell the cluster's operators.");
  }

  /** The status of a ring: healthy, warning or critical. */
  static String status(RingStatus ring, NodeStatus node, Judge judge) {
    return status(
        Verdict.of(ring, node).aboutRing().stream().map(it -> judge.judged(ring.name(), it)));
  }

  /** The worst level; notices are no reason to worry. */
  private static String status(Stream<Finding> findings) {
    return findings
        .filter(Finding::isWarning)
        .map(Finding::level)
        .max(Comparator.naturalOrder())
        .map(Level::apiWord)
        .orElse("healthy");
  }

  private static Stream<Finding> findings(List<Part> parts) {
    return parts.stream().flatMap(it -> it.findings().stream());
  }

  /** The worst first. */
  private static List<Problem> problems(List<Part> parts) {
    return new ProblemList(parts)
        .problems()
        .sorted(Comparator.comparing(it -> it.finding().level(), Comparator.reverseOrder()))
        .map(it ->
            new Problem(
                it.finding().code().word(),
                it.finding().level().apiWord(),
                it.subject(),
                it.finding().what(),
                Json.orNull(it.finding().effect()),
                Json.orNull(it.finding().actionInTerminal()),
                it.subjects().stream().limit(MAX_SUBJECTS).toList(),
                it.part().source() == Source.FEATURE ? it.part().name() : ""))
        .toList();
  }
}
