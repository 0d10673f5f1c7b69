package io.ringdaemon.web.health;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.HostPlans;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.ProblemList.Problem;
import io.ringdaemon.web.health.ProblemList.Source;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Whether the users' work goes on, as far as this host can tell. A message about a problem says so,
 * and is critical if that problem has stopped work or may have.
 */
public final class StateOfWork {
  /** These problems are about work, so their own text and level say what has become of it. */
  private static final Set<ProblemCode> SELF_EXPLAINING =
      EnumSet.of(
          ProblemCode.NO_LEADER,
          ProblemCode.TWO_LEADERS,
          ProblemCode.OLDER_RELEASE,
          ProblemCode.LEAD_MISSING,
          ProblemCode.TOO_FEW_REPLICAS,
          ProblemCode.PARTITION_UNSERVED,
          ProblemCode.NO_GOSSIP,
          ProblemCode.RINGS_MISSING,
          ProblemCode.TABLE_FULL,
          ProblemCode.WORK_WAITING,
          ProblemCode.WORK_REFUSED,
          ProblemCode.SAMPLES_UNDELIVERED,
          ProblemCode.LABEL_COLLISION,
          ProblemCode.PAIR_SHARES_TARGETS,
          ProblemCode.TARGETS_UNSCRAPED);

  /**
   * What a message adds to a finding.
   *
   * @param work whole sentences; empty if the finding says enough
   */
  public record Note(Level level, String work) {}

  private final Snapshot now;
  private final List<RingStatus> rings; // those in which this host's cluster elects a leader
  private final List<Problem> stops;

  public StateOfWork(Snapshot now, ProblemList list) {
    this.now = now;
    this.rings = now.rings().stream().filter(RingStatus::needsLeader).toList();
    this.stops = list.problems().filter(it -> it.finding().stopsWork()).toList();
  }

  public Note noteOn(Finding finding) {
    Level own = finding.stopsWork() ? Level.ALARM : finding.level();
    ProblemCode code = finding.code();
    boolean isOfOtherProgram = code == ProblemCode.HOST_DOWN && finding.hosts().equals(Set.of(""));
    if (code.isOfWork() || SELF_EXPLAINING.contains(code) || isOfOtherProgram || rings.isEmpty()) {
      return new Note(own, "");
    }
    if (code == ProblemCode.HOST_DOWN && !hasNoLeader()) {
      return afterLossOf(finding);
    }
    return new Note(hasStopped() || finding.stopsWork() ? Level.ALARM : Level.WARNING, summary());
  }

  /** Empty if this host only observes rings. */
  public String summary() {
    if (rings.isEmpty()) {
      return "";
    }
    if (hasStopped()) {
      return rings.stream().anyMatch(LeaderCheck::mayBeLedElsewhere)
          ? LeaderCheck.STOPPED_UNLESS_CUT_OFF
          : "Work has stopped, because there is no leader.";
    }
    if (hasNoLeader()) {
      return "This host sees no leader at the moment, so it can't tell whether work goes on.";
    }
    return goesOn("Work");
  }

  private String goesOn(String subject) {
    List<String> names = stops.stream().flatMap(it -> namesOf(it).stream()).distinct().toList();
    return names.isEmpty()
        ? subject + " goes on."
        : "%s goes on, except for %s.".formatted(subject, Wording.names(names));
  }

  private static List<String> namesOf(Problem stop) {
    return stop.part().source() == Source.FEATURE
        ? stop.subjects()
        : List.of("the ring " + stop.part().name());
  }

  private Note afterLossOf(Finding down) {
    HostPlans.Loss loss = now.plans().fateOfWork(now, down.hosts());
    List<String> sentences = new ArrayList<>(loss.stops());
    sentences.addAll(loss.unknown());
    boolean mayRunTwice = mayBeCutOff();
    if (mayRunTwice) {
      sentences.add(
          "This host reaches few others, and leads by itself. If they still run, work may run twice.");
    } else if (loss.stops().isEmpty()) {
      sentences.add(goesOn(sentences.isEmpty() ? "Work" : "Other work"));
    }
    boolean isCritical = mayRunTwice || down.stopsWork() || !loss.stops().isEmpty();
    return new Note(isCritical ? Level.ALARM : Level.WARNING, String.join(" ", sentences));
  }

  private boolean hasNoLeader() {
    return rings.stream().allMatch(it -> it.leader().isEmpty());
  }

  /** Leases outlast a usual election, so a leader must have been missing for longer. */
  private boolean hasStopped() {
    return hasNoLeader()
        && stops.stream().anyMatch(it -> it.finding().code() == ProblemCode.NO_LEADER);
  }

  /** Whether the hosts that look down may be working, out of this host's reach. */
  public boolean mayBeCutOff() {
    return rings.stream()
        .anyMatch(ring ->
            ring.leader().isEmpty()
                ? LeaderCheck.mayBeLedElsewhere(ring)
                : ring.leadership().filter(it -> it.strength().equals("advisory")).isPresent()
                    && 2 * LeaderCheck.countDown(ring) > ring.ring().instances().size());
  }

  /**
   * Names the command that gives stopped work a place again. Empty if no running host is drained,
   * or if an undo wouldn't help, because most voters or the store are missing.
   */
  public String undoOfDrain() {
    List<String> hosts =
        rings.stream()
            .filter(it -> !LeaderCheck.lacksVoters(it) && !it.own().store())
            .flatMap(it -> it.ring().instances().stream())
            .filter(it -> Status.of(it) == Status.DRAINED)
            .map(Instance::host)
            .distinct()
            .toList();
    return hosts.isEmpty()
        ? ""
        : "%s %s drained. To give %s work again, run \"ring-daemon drain --undo\" there."
            .formatted(
                Wording.names(hosts),
                hosts.size() == 1 ? "is" : "are",
                hosts.size() == 1 ? "it" : "them");
  }
}
