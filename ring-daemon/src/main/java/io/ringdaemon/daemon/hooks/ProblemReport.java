package io.ringdaemon.daemon.hooks;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.ProblemList;
import io.ringdaemon.web.health.ProblemList.Problem;
import io.ringdaemon.web.health.ProblemList.Source;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A warning or worse, as the hook {@code on_problem} sees it.
 *
 * @param what of the finding, unless that is about several subjects
 * @param isOurs whether this daemon is the one that reports it now
 */
record ProblemReport(String subject, String what, Finding finding, boolean isOurs) {
  /** How many daemons report the problems of a ring while no leader does. */
  private static final int DEPUTIES = 3;

  /** Of one finding. Thousands of failing jobs must leave room for other problems. */
  private static final int MAX_NAMES = ProblemTracker.MAX_PROBLEMS / 10;

  /** Says which reports are about the same problem, although its text changes. */
  record Key(ProblemCode code, String subject) {}

  Key key() {
    return new Key(finding.code(), subject);
  }

  /** One for each key. A host that is down in several rings is reported for the first of them. */
  static Collection<ProblemReport> of(Snapshot now, ProblemList list) {
    Set<String> down = list.downHosts();
    boolean isDeputy = isDeputy(now);
    boolean lacksLeader =
        now.rings().stream().anyMatch(it -> it.needsLeader() && it.leader().isEmpty());
    Map<Key, ProblemReport> reports = new LinkedHashMap<>();
    for (Problem problem : list.problems().filter(it -> it.finding().isWarning()).toList()) {
      Finding finding = problem.finding();
      boolean isOurs =
          !isConsequence(finding, down)
              && !(lacksLeader && repeatsMissingLeader(problem))
              && (finding.code().scope() == ProblemCode.Scope.NODE
                  || ledRing(now, problem).map(RingStatus::selfLeads).orElse(isDeputy));
      split(problem, isOurs)
          .forEach(it -> reports.merge(it.key(), it, ProblemReport::moreImportant));
    }
    return reports.values();
  }

  private ProblemReport moreImportant(ProblemReport later) {
    boolean counts = later.isOurs && finding.code() != ProblemCode.HOST_DOWN;
    return counts && (!isOurs || later.isWorseThan(this)) ? later : this;
  }

  /** A host that is down gets no worse: its level only follows the other hosts. */
  boolean isWorseThan(ProblemReport other) {
    return finding.code() != ProblemCode.HOST_DOWN
        && finding.level().compareTo(other.finding.level()) > 0;
  }

  /**
   * Each host that is down and each listed name is a problem of its own. Otherwise the first would
   * hide all later ones.
   */
  private static List<ProblemReport> split(Problem problem, boolean isOurs) {
    Finding finding = problem.finding();
    if (!finding.names().isEmpty()) {
      return finding.names().stream()
          .limit(MAX_NAMES)
          .map(name -> new ProblemReport(name, finding.what(), finding, isOurs))
          .toList();
    }
    if (finding.code() != ProblemCode.HOST_DOWN || finding.hosts().isEmpty()) {
      return List.of(new ProblemReport(problem.subject(), finding.what(), finding, isOurs));
    }
    List<ProblemReport> hosts = new ArrayList<>();
    for (String host : finding.hosts().stream().sorted().toList()) {
      String subject = host.isEmpty() ? problem.subject() : host;
      boolean isOneOfMany = !host.isEmpty() && finding.hosts().size() > 1;
      hosts.add(
          new ProblemReport(
              subject, isOneOfMany ? host + " is down." : finding.what(), finding, isOurs));
    }
    return hosts;
  }

  /** What a dead host costs needs no message of its own, unless that is the leader. */
  private static boolean isConsequence(Finding finding, Set<String> down) {
    return finding.code() != ProblemCode.HOST_DOWN
        && finding.code() != ProblemCode.NO_LEADER
        && !finding.hosts().isEmpty()
        && down.containsAll(finding.hosts());
  }

  private static boolean repeatsMissingLeader(Problem problem) {
    return problem.finding().code() == ProblemCode.NO_LEADER
        && problem.part().source() == Source.FEATURE;
  }

  /**
   * The ring whose leader reports the problem; empty if it has no leader, or one without hooks. All
   * daemons see the problems of features and of applications, so the leader of the first ring
   * reports those.
   */
  private static Optional<RingStatus> ledRing(Snapshot now, Problem problem) {
    Source source = problem.part().source();
    return now.ring(problem.part().name())
        .filter(ring -> source == Source.RING && !ring.ring().options().isOfApplications())
        .or(() -> now.rings().stream().filter(RingStatus::needsLeader).findFirst())
        .filter(ring -> source != Source.PARTITION_RING && hasLeaderWithHooks(ring));
  }

  private static boolean hasLeaderWithHooks(RingStatus ring) {
    return ring.selfLeads()
        || ring.leaderId()
            .flatMap(ring.ring()::instance)
            .filter(ProblemReport::hasHooks)
            .isPresent();
  }

  private static boolean hasHooks(Instance daemon) {
    return daemon.desc().versions().containsKey(InstanceDesc.PROBLEM_HOOKS);
  }

  /** Only instances tell which daemons have hooks, so a daemon without one counts as none. */
  private static boolean isDeputy(Snapshot now) {
    return now.rings().stream()
            .flatMap(ring -> ring.ring().instances().stream())
            .filter(it -> hasHooks(it) && !it.health().down())
            .map(Instance::host)
            .filter(host -> host.compareTo(now.node().name()) < 0)
            .distinct()
            .count()
        < DEPUTIES;
  }
}
