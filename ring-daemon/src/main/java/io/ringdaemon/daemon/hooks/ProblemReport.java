package io.ringdaemon.daemon.hooks;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.Judge;
import io.ringdaemon.web.health.ProblemList.Problem;
import io.ringdaemon.web.health.ProblemList.Source;
import io.ringdaemon.web.health.StateOfWork;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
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

  /** The level and the effect come from the {@link Judge}. */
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

  /** One for each key. A host that is down in several rings is reported for the worst of them. */
  static Collection<ProblemReport> of(Snapshot now, Judge judge) {
    boolean isDeputy = isDeputy(now);
    String undo = judge.work().undoOfDrain();
    String cutOff = judge.work().mayBeCutOff() ? now.node().name() : "";
    Map<Key, ProblemReport> reports = new LinkedHashMap<>();
    Set<Map.Entry<Key, String>> told = new HashSet<>(); // so that no message says anything twice
    for (Judge.Case one : judge.cases()) {
      boolean isOurs =
          !one.isExplained()
              && (one.code().scope() == ProblemCode.Scope.NODE
                  || ledRing(now, one.problem()).map(RingStatus::selfLeads).orElse(isDeputy));
      Finding finding = one.finding();
      Text text =
          one.code() == ProblemCode.HOST_DOWN
              ? ofDown(one, cutOff)
              : new Text(
                  one.level(),
                  finding.what(),
                  sentences(one.note().work(), finding.effect()),
                  finding.actionInTerminal());
      var report = new ProblemReport(one.subject(), finding, text.withUndo(undo), isOurs);
      boolean isRepetition = isOurs && !told.add(Map.entry(report.key(), text.what));
      reports.merge(report.key(), report, (first, later) -> first.merged(later, isRepetition));
    }
    return reports.values();
  }

  /** Of all that is reported, only a silenced problem is a notice. */
  boolean isSilenced() {
    return text.level == Finding.Level.NOTICE;
  }

  /**
   * The finding's effect already says what has become of the work.
   *
   * @param cutOff this host, if it may be the one that is cut off; otherwise empty
   */
  private static Text ofDown(Judge.Case one, String cutOff) {
    String subject = one.subject();
    Finding down = one.finding();
    boolean isHost = down.hosts().contains(subject);
    if (isHost && !cutOff.isEmpty()) {
      String what = "%s doesn't hear from %s.".formatted(cutOff, subject);
      return new Text(one.level(), what, one.note().work(), down.actionInTerminal());
    }
    String what = isHost && down.hosts().size() > 1 ? subject + " is down." : down.what();
    return new Text(one.level(), what, down.effect(), down.actionInTerminal());
  }

  static String sentences(String... texts) {
    return Stream.of(texts).filter(it -> !it.isEmpty()).collect(Collectors.joining(" "));
  }

  static boolean lacksLeader(Snapshot now) {
    return now.rings().stream().anyMatch(it -> it.needsLeader() && it.leader().isEmpty());
  }

  /**
   * The more important of two reports with one key. Its text names both, unless the later is a
   * repetition.
   */
  private ProblemReport merged(ProblemReport later, boolean isRepetition) {
    if (finding.code() == ProblemCode.HOST_DOWN) {
      Text worst = later.text.level.compareTo(text.level) > 0 ? later.text : text;
      return new ProblemReport(subject, finding, worst, isOurs, kinds, hosts);
    }
    if (!later.isOurs) {
      return this;
    }
    if (!isOurs) {
      return later;
    }
    String what = isRepetition ? text.what : sentences(text.what, later.text.what);
    ProblemReport graver = later.severity().compareTo(severity()) > 0 ? later : this;
    Text both =
        new Text(
            Collections.max(List.of(text.level, later.text.level)),
            what,
            graver.text.effect,
            graver.text.action);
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
