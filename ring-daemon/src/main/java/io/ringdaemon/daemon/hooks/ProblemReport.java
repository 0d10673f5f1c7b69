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
import io.ringdaemon.web.health.StateOfWork;
import io.ringdaemon.web.health.StateOfWork.Note;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A warning or worse, as the hook {@code on_problem} sees it.
 *
 * @param finding as {@code status} shows it
 * @param text as a message says it
 * @param isOurs whether this daemon is the one that reports it now
 * @param kinds the ways in which work fails, such as "failing" and "crashing workers"
 * @param hosts those that have the problem, if it can only be seen while they are up
 */
record ProblemReport(
    String subject,
    Finding finding,
    Text text,
    boolean isOurs,
    Set<String> kinds,
    Set<String> hosts) {
  /** How many daemons report the problems of a ring while no leader does. */
  private static final int DEPUTIES = 3;

  private static final int MAX_HOSTS = 20;

  /** Says which reports are about the same problem, although its text changes. */
  record Key(ProblemCode code, String subject) {}

  /** The level and the effect follow from {@link StateOfWork}. */
  record Text(Finding.Level level, String what, String effect, String action) {
    static Text of(Finding finding) {
      return new Text(
          finding.level(), finding.what(), finding.effect(), finding.actionInTerminal());
    }

    /** See {@link StateOfWork#undoOfDrain}. */
    Text withUndo(String undo) {
      return level == Finding.Level.ALARM
          ? new Text(level, what, effect, sentences(undo, action))
          : this;
    }
  }

  /** In the finding's own words. */
  ProblemReport(String subject, Finding finding, boolean isOurs) {
    this(subject, finding, Text.of(finding), isOurs);
  }

  private ProblemReport(String subject, Finding finding, Text text, boolean isOurs) {
    this(subject, finding, text, isOurs, kindsOf(finding), hostsOf(finding));
  }

  private static Set<String> kindsOf(Finding finding) {
    String kind = finding.reporting().kind();
    return finding.code().isOfWork() && !kind.isEmpty() ? Set.of(kind) : Set.of();
  }

  private static Set<String> hostsOf(Finding finding) {
    return switch (finding.code()) {
      case HOST_DRAINED, HOST_SUSPECT, HOST_STALLING, INSTANCE_FAILING, CLOCK_WRONG ->
          limited(finding.hosts().stream().filter(it -> !it.isEmpty()));
      default -> Set.of();
    };
  }

  private static Set<String> limited(Stream<String> hosts) {
    return hosts.distinct().limit(MAX_HOSTS).collect(Collectors.toCollection(TreeSet::new));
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
    boolean stalls =
        list.problems().anyMatch(it -> it.finding().code() == ProblemCode.HOST_STALLING);
    var work = new StateOfWork(now, list);
    String undo = work.undoOfDrain();
    Map<Key, ProblemReport> reports = new LinkedHashMap<>();
    for (Problem problem : list.problems().filter(it -> it.finding().isWarning()).toList()) {
      Finding finding = problem.finding();
      Optional<RingStatus> led = ledRing(now, problem);
      boolean isOurs =
          !isConsequence(finding, away, planned)
              && !(stalls && followsStalls(finding))
              && !(lacksLeader && repeatsMissingLeader(problem, led))
              && (finding.code().scope() == ProblemCode.Scope.NODE
                  || led.map(RingStatus::selfLeads).orElse(isDeputy));
      Note note = work.noteOn(finding);
      List<ProblemReport> found = new ArrayList<>();
      if (finding.code() == ProblemCode.HOST_DOWN) {
        String self = work.mayBeCutOff() ? now.node().name() : "";
        for (String subject : problem.subjects()) {
          boolean isExcused = planned.contains(subject) || subject.equals(self);
          Text text = ofDown(subject, finding, note, self).withUndo(undo);
          found.add(new ProblemReport(subject, finding, text, isOurs && !isExcused));
        }
      } else {
        List<Finding> parts = finding.reporting().parts();
        for (Finding part :
            parts.isEmpty() ? List.of(finding.withSubject(problem.subject())) : parts) {
          Text text =
              new Text(
                  note.level(),
                  part.what(),
                  sentences(note.work(), part.effect()),
                  part.actionInTerminal());
          found.add(new ProblemReport(part.subject(), part, text.withUndo(undo), isOurs));
        }
      }
      found.forEach(it -> reports.merge(it.key(), it, ProblemReport::merged));
    }
    return reports.values();
  }

  /**
   * The finding's effect already says what has become of the work.
   *
   * @param cutOff this host, if it may be the one that is cut off; otherwise empty
   */
  private static Text ofDown(String subject, Finding down, Note note, String cutOff) {
    boolean isHost = down.hosts().contains(subject);
    if (isHost && !cutOff.isEmpty()) {
      String what = "%s doesn't hear from %s.".formatted(cutOff, subject);
      return new Text(note.level(), what, note.work(), down.actionInTerminal());
    }
    String what = isHost && down.hosts().size() > 1 ? subject + " is down." : down.what();
    return new Text(note.level(), what, down.effect(), down.actionInTerminal());
  }

  static String sentences(String... texts) {
    return Stream.of(texts).filter(it -> !it.isEmpty()).collect(Collectors.joining(" "));
  }

  /**
   * Hosts that stall are suspected again and again, and miss the leader for a moment. One that
   * really fails is soon down, and a leader that is really missing soon stops work.
   */
  private static boolean followsStalls(Finding finding) {
    return finding.code() == ProblemCode.HOST_SUSPECT
        || (finding.code() == ProblemCode.NO_LEADER && !finding.stopsWork());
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
    String what =
        text.what.contains(later.text.what) ? text.what : sentences(text.what, later.text.what);
    ProblemReport graver = later.severity().compareTo(severity()) > 0 ? later : this;
    Text both = new Text(graver.text.level, what, graver.text.effect, graver.text.action);
    return new ProblemReport(subject, graver.finding, both, true, kinds, hosts)
        .withKindsOf(later)
        .withHostsOf(later);
  }

  ProblemReport withKindsOf(ProblemReport other) {
    Set<String> all = new TreeSet<>(kinds);
    all.addAll(other.kinds);
    return new ProblemReport(subject, finding, text, isOurs, all, hosts);
  }

  ProblemReport withHostsOf(ProblemReport other) {
    Set<String> all = limited(Stream.concat(other.hosts.stream(), hosts.stream()));
    return new ProblemReport(subject, finding, text, isOurs, kinds, all);
  }

  /**
   * An end has the level of its start, because receivers route by it. While hosts return, the last
   * of them look down even to a host that was cut off, so those keep their first words.
   */
  ProblemReport asEndOf(ProblemReport start) {
    Text words = finding.code() == ProblemCode.HOST_DOWN ? start.text : text;
    Text end = new Text(start.text.level, words.what, words.effect, words.action);
    return new ProblemReport(subject, finding, end, isOurs, kinds, hosts);
  }

  /** Unlike the level of its message, this doesn't change with other problems. */
  Finding.Level severity() {
    return finding.stopsWork() ? Finding.Level.ALARM : finding.level();
  }

  /** A host that is down gets no worse: its level only follows the other hosts. */
  boolean isGraverThan(ProblemReport other) {
    return finding.code() != ProblemCode.HOST_DOWN && severity().compareTo(other.severity()) > 0;
  }

  boolean failsInAnotherWayThan(ProblemReport other) {
    return !other.kinds.containsAll(kinds);
  }

  /** Whether work that had stopped then runs now, although it still has the problem. */
  boolean runsAgainAfter(ProblemReport other) {
    return finding.code().isOfWork() && other.isGraverThan(this);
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

  /** Without a leader, all work stops, and this host's copy of the jobs and pools may be old. */
  private static boolean repeatsMissingLeader(Problem problem, Optional<RingStatus> led) {
    ProblemCode code = problem.finding().code();
    return problem.part().source() == Source.FEATURE
        && (code == ProblemCode.NO_LEADER || (code.isOfWork() && led.isEmpty()));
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
