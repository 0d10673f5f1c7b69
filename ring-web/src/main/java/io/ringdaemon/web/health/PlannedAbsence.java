package io.ringdaemon.web.health;

import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Snapshot;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Words the problems that only a maintenance causes. They stay warnings, because the cluster
 * survives fewer failures meanwhile, but they ask for no repair. What stops work stays critical,
 * and an overdue maintenance explains nothing.
 */
public final class PlannedAbsence {
  private static final Set<ProblemCode> EXPECTED =
      Set.of(
          ProblemCode.HOST_DOWN,
          ProblemCode.HOST_SUSPECT,
          ProblemCode.VOTER_MISSING,
          ProblemCode.GOSSIP_FAILING);

  private final Snapshot snapshot;
  private final Instant now;
  private final MemberFindings members;
  private final Map<String, Instant> ends = new TreeMap<>();

  public PlannedAbsence(Snapshot snapshot) {
    this.snapshot = snapshot;
    this.now = snapshot.node().now();
    this.members = new MemberFindings(snapshot, Stream.empty());
    ends.putAll(snapshot.plans().maintenance());
    ends.values().removeIf(end -> !end.isAfter(now));
  }

  public boolean covers(String host) {
    return ends.containsKey(host);
  }

  /** The finding itself, unless all its hosts are in maintenance. */
  public Finding worded(Finding finding) {
    if (ends.isEmpty() || !EXPECTED.contains(finding.code())) {
      return finding;
    }
    List<String> hosts = causesOf(finding);
    if (hosts.isEmpty() || !ends.keySet().containsAll(hosts)) {
      return finding;
    }
    String plan =
        "%s %s away for planned maintenance, until %s."
            .formatted(
                Wording.names(hosts),
                hosts.size() == 1 ? "is" : "are",
                When.at(Collections.max(hosts.stream().map(ends::get).toList()), now));
    boolean isAbsence =
        finding.code() == ProblemCode.HOST_DOWN || finding.code() == ProblemCode.HOST_SUSPECT;
    return new Finding(
            finding.code(),
            finding.isWarning() && !finding.stopsWork() ? Finding.Level.WARNING : finding.level(),
            finding.tag().isEmpty() ? "" : "maintenance",
            plan,
            isAbsence ? finding.effect() : finding.headline() + " " + finding.effect(),
            "Once it is back, run \"ring-daemon drain --undo\" there, unless its reboot does that.")
        .withSubject(finding.subject())
        .stoppingWorkIf(finding.stopsWork())
        .about(hosts);
  }

  /**
   * A voter that hasn't answered since this node started is only known by its address. It counts as
   * one of the hosts that are off for maintenance, unless more voters are silent than hosts are
   * off.
   */
  private List<String> causesOf(Finding finding) {
    if (finding.code() != ProblemCode.VOTER_MISSING || !finding.hosts().equals(Set.of(""))) {
      return List.copyOf(members.withCause(finding).hosts());
    }
    List<String> off =
        ends.keySet().stream()
            .filter(host ->
                snapshot.members().stream().noneMatch(it -> it.up() && it.name().equals(host)))
            .toList();
    long silent =
        snapshot.rings().stream()
            .flatMap(ring -> ring.voters().stream())
            .filter(
                it -> !it.problem().isEmpty() && (it.node().isEmpty() || off.contains(it.node())))
            .map(VoterStatus::address)
            .distinct()
            .count();
    return silent <= off.size() ? off : List.of();
  }
}
