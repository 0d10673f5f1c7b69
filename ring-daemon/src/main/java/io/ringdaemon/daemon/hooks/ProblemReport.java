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
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A warning or worse, as the hook {@code on_problem} sees it.
 *
 * @param what of the finding, unless that is about several subjects
 * @param isOurs whether this daemon is the one that reports it now
 * @param kinds the ways in which work fails, such as "failing" and "crashing workers"
 */
record ProblemReport(
    String subject, String what, Finding finding, boolean isOurs, Set<String> kinds) {
  /** How many daemons report the problems of a ring while no leader does. */
  private static final int DEPUTIES = 3;

  /** Of one finding. Thousands of failing jobs must leave room for other problems. */
  private static final int MAX_NAMES = ProblemTracker.MAX_PROBLEMS / 10;

  /** Says which reports are about the same problem, although its text changes. */
  record Key(ProblemCode code, String subject) {}

  ProblemReport(String subject, String what, Finding finding, boolean isOurs) {
    this(subject, what, finding, isOurs, kindOf(finding));
  }

  /** The tag without its count. */
  private static Set<String> kindOf(Finding finding) {
    return EndReason.OF_WORK.contains(finding.code())
        ? Set.of(finding.tag().replaceAll("[0-9,]", "").strip())
        : Set.of();
  }

  Key key() {
    return new Key(finding.code(), subject);
  }

  /** One for each key. A host that is down in several rings is reported for the first of them. */
  static Collection<ProblemReport> of(Snapshot now, ProblemList list) {
    Set<String> planned = now.plans().maintenance().keySet();
    Set<String> away = list.downHosts();
    away.addAll(planned);
    boolean isDeputy = isDeputy(now);
    boolean lacksLeader = lacksLeader(now);
    // Hosts that stall are suspected again and again. One that really fails is soon down.
    boolean explainsSuspects =
        list.problems().anyMatch(it -> it.finding().code() == ProblemCode.HOST_STALLING);
    Map<Key, ProblemReport> reports = new LinkedHashMap<>();
    for (Problem problem : list.problems().filter(it -> it.finding().isWarning()).toList()) {
      Finding finding = problem.finding();
      boolean isOurs =
          !isConsequence(finding, away, planned)
              && !(explainsSuspects && finding.code() == ProblemCode.HOST_SUSPECT)
              && !(lacksLeader && repeatsMissingLeader(problem))
              && (finding.code().scope() == ProblemCode.Scope.NODE
                  || ledRing(now, problem).map(RingStatus::selfLeads).orElse(isDeputy));
      for (String subject : problem.subjects().stream().limit(MAX_NAMES).toList()) {
        boolean isHost =
            finding.code() == ProblemCode.HOST_DOWN && finding.hosts().contains(subject);
        String what = isHost && finding.hosts().size() > 1 ? subject + " is down." : finding.what();
        var report =
            new ProblemReport(
                subject, what, finding, isOurs && !(isHost && planned.contains(subject)));
        reports.merge(report.key(), report, ProblemReport::merged);
      }
    }
    return reports.values();
  }

  static boolean lacksLeader(Snapshot now) {
    return now.rings().stream().anyMatch(it -> it.needsLeader() && it.leader().isEmpty());
  }

  /** The more important of two reports with one key. Its text names both. */
  private ProblemReport merged(ProblemReport later) {
    if (!later.isOurs || finding.code() == ProblemCode.HOST_DOWN) {
      return this;
    }
    if (!isOurs) {
      return later;
    }
    String both = what.contains(later.what) ? what : what + " " + later.what;
    boolean isGraver = later.finding.level().compareTo(finding.level()) > 0;
    return new ProblemReport(subject, both, isGraver ? later.finding : finding, true, kinds)
        .withKindsOf(later);
  }

  ProblemReport withKindsOf(ProblemReport other) {
    Set<String> all = new TreeSet<>(kinds);
    all.addAll(other.kinds);
    return new ProblemReport(subject, what, finding, isOurs, all);
  }

  /** A host that is down gets no worse: its level only follows the other hosts. */
  boolean isWorseThan(ProblemReport other) {
    return finding.code() != ProblemCode.HOST_DOWN
        && (finding.level().compareTo(other.finding.level()) > 0
            || !other.kinds.containsAll(kinds));
  }

  /**
   * What an absent host costs needs no message of its own, unless that is the leader. Work that
   * should have moved by now names no host, so it is reported.
   */
  private static boolean isConsequence(Finding finding, Set<String> away, Set<String> planned) {
    return switch (finding.code()) {
      case HOST_DOWN, NO_LEADER -> false;
      case TOO_FEW_REPLICAS -> !planned.isEmpty() && finding.level() == Finding.Level.WARNING;
      default -> !finding.hosts().isEmpty() && away.containsAll(finding.hosts());
    };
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
