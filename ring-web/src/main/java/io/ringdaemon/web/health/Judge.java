package io.ringdaemon.web.health;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Silence;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.ProblemList.Problem;
import io.ringdaemon.web.health.ProblemList.Source;
import io.ringdaemon.web.health.StateOfWork.Note;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides how bad each problem is, whether another one explains it, and whether it is silenced. The
 * pages, {@code status}, the metrics and {@code on_problem} all ask it, so they agree.
 *
 * <p>A check sees only its own ring or feature. The level depends on all work, see {@link
 * StateOfWork}, so the whole list is made as soon as one warning must be judged.
 *
 * <p><b>Threading:</b> for one snapshot, on one thread.
 */
public final class Judge {
  /**
   * A warning or worse about one subject: the unit of a message, an alert and a silence.
   *
   * @param finding that of {@code problem}, or its part about this subject
   * @param isExplained whether another problem or a maintenance is its cause, so that it needs no
   *     message or alert
   */
  public record Case(
      Problem problem,
      String subject,
      Finding finding,
      Note note,
      boolean isExplained,
      boolean isSilenced) {
    public ProblemCode code() {
      return finding.code();
    }

    public Level level() {
      return isSilenced ? Level.NOTICE : note.level();
    }
  }

  private record Facts(ProblemList found, StateOfWork work, Set<String> away) {}

  private final Snapshot now;
  private final Optional<GossipStatus> gossip;
  private final Function<RingStatus, Verdict> verdicts;
  private @Nullable Facts facts;

  public Judge(Snapshot now, Optional<GossipStatus> gossip) {
    this(now, gossip, ring -> Verdict.of(ring, now.node()));
  }

  /** For a caller that has the verdicts already. */
  public Judge(
      Snapshot now, Optional<GossipStatus> gossip, Function<RingStatus, Verdict> verdicts) {
    this.now = now;
    this.gossip = gossip;
    this.verdicts = verdicts;
  }

  private Facts facts() {
    if (facts == null) {
      ProblemList found = ProblemList.of(now, gossip, verdicts);
      Set<String> away = found.downHosts();
      away.addAll(planned());
      facts = new Facts(found, new StateOfWork(now, found), away);
    }
    return facts;
  }

  private Set<String> planned() {
    return now.plans().maintenance().keySet();
  }

  /** As the checks have found them, before any judgement. */
  public ProblemList found() {
    return facts().found;
  }

  public StateOfWork work() {
    return facts().work;
  }

  /** The hosts whose absence is a problem, is planned, or is silenced by their name. */
  public Set<String> absentHosts() {
    Set<String> hosts = new TreeSet<>(facts().away);
    now.silences().stream()
        .filter(it -> it.code() == ProblemCode.HOST_DOWN && !it.subject().isEmpty())
        .forEach(it -> hosts.add(it.subject()));
    return hosts;
  }

  /** All problems, with their levels. */
  public ProblemList problems() {
    return found().map(this::judged);
  }

  /**
   * The finding with its level, or as a notice if it is silenced.
   *
   * @param owner the name of the ring, feature or node that has found it
   */
  public Finding judged(String owner, Finding finding) {
    if (!finding.isWarning() || finding.code() == ProblemCode.INFO) {
      return finding;
    }
    Level level = work().noteOn(finding).level();
    if (now.silences().isEmpty()) {
      return finding.atLevel(level);
    }
    List<String> subjects = ProblemList.subjectsOf(finding, owner);
    List<String> silenced =
        subjects.stream().filter(it -> silenceOf(finding, it, level).isPresent()).toList();
    if (silenced.size() < subjects.size()) {
      String partly = silenced.isEmpty() ? "" : "Silenced for " + Wording.names(silenced) + ".";
      return withRemark(finding, partly).atLevel(level);
    }
    String remark =
        subjects.stream()
            .flatMap(it -> silenceOf(finding, it, level).stream())
            .distinct()
            .limit(Wording.MAX_NAMES)
            .map(this::text)
            .collect(Collectors.joining(" "));
    return withRemark(finding, remark).atLevel(Level.NOTICE);
  }

  private static Finding withRemark(Finding finding, String remark) {
    return finding.withText(
        finding.what(), (remark + " " + finding.effect()).strip(), finding.action());
  }

  private String text(Silence silence) {
    String until = When.at(silence.until(), now.node().now());
    String why = silence.reason().isEmpty() ? "" : ": " + silence.reason();
    return Wording.stop("Silenced by %s until %s%s".formatted(silence.by(), until, why));
  }

  /** The problem's own silence, or that of the absent hosts which are its only cause. */
  private Optional<Silence> silenceOf(Finding finding, String subject, Level level) {
    return silenceOf(finding.code(), subject, level).or(() -> silenceOfCause(finding, level));
  }

  private Optional<Silence> silenceOf(ProblemCode code, String subject, Level level) {
    return now.silences().stream()
        .filter(it -> it.names(code, subject, now.node().name()) && it.coversLevel(subject, level))
        .findFirst();
  }

  private Optional<Silence> silenceOfCause(Finding finding, Level level) {
    if (now.silences().isEmpty()) {
      return Optional.empty();
    }
    Finding caused = new MemberFindings(now, Stream.empty()).withCause(finding);
    List<Optional<Silence>> ofHosts =
        caused.hosts().stream().map(it -> silenceOf(ProblemCode.HOST_DOWN, it, level)).toList();
    boolean isCovered =
        !ofHosts.isEmpty()
            && followsAbsence(caused)
            && ofHosts.stream().allMatch(Optional::isPresent);
    return isCovered ? ofHosts.getFirst() : Optional.empty();
  }

  /** In the order of the list. Several may have the same code and subject. */
  public List<Case> cases() {
    boolean stalls =
        found().problems().anyMatch(it -> it.finding().code() == ProblemCode.HOST_STALLING);
    List<Case> cases = new ArrayList<>();
    for (Problem problem : found().problems().filter(it -> it.finding().isWarning()).toList()) {
      Finding finding = problem.finding();
      Note note = work().noteOn(finding);
      boolean isExplained =
          followsAbsence(finding)
              || (stalls && followsStalls(finding))
              || followsMissingLeader(problem);
      List<Finding> parts = finding.reporting().parts();
      List<String> subjects = problem.subjects();
      for (int i = 0; i < subjects.size(); i++) {
        String subject = subjects.get(i);
        cases.add(
            new Case(
                problem,
                subject,
                parts.isEmpty() ? finding : parts.get(i),
                note,
                isExplained || (finding.code() == ProblemCode.HOST_DOWN && isExcused(subject)),
                silenceOf(finding, subject, note.level()).isPresent()));
      }
    }
    return cases;
  }

  /** A host that is cut off may see its own instance as down. */
  private boolean isExcused(String host) {
    return planned().contains(host) || (host.equals(now.node().name()) && work().mayBeCutOff());
  }

  /**
   * What an absent host costs is no problem of its own, unless that is the leader. Work that should
   * have moved by now names no host, so it is one.
   */
  private boolean followsAbsence(Finding finding) {
    return switch (finding.code()) {
      case HOST_DOWN, NO_LEADER -> false;
      case TOO_FEW_REPLICAS -> !planned().isEmpty() && finding.level() == Level.WARNING;
      default -> !finding.hosts().isEmpty() && facts().away.containsAll(finding.hosts());
    };
  }

  /**
   * Hosts that stall are suspected again and again, and miss the leader for a moment. One that
   * really fails is soon down, and a leader that is really missing soon stops work.
   */
  private static boolean followsStalls(Finding finding) {
    return finding.code() == ProblemCode.HOST_SUSPECT
        || (finding.code() == ProblemCode.NO_LEADER && !finding.stopsWork());
  }

  /** Without a leader, all work stops, and this host's copy of the jobs and pools may be old. */
  private boolean followsMissingLeader(Problem problem) {
    ProblemCode code = problem.finding().code();
    Stream<RingStatus> rings = now.rings().stream().filter(RingStatus::needsLeader);
    return problem.part().source() == Source.FEATURE
        && (code == ProblemCode.NO_LEADER || code.isOfWork())
        && (code.isOfWork() ? rings.limit(1) : rings).anyMatch(it -> it.leader().isEmpty());
  }
}
