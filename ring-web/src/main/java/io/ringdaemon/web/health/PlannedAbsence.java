package io.ringdaemon.web.health;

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
  /** What to do about a host in maintenance. */
  public static final String UNDO =
      "Once it is back, run \"ring-daemon drain --undo\" there, unless its reboot does that.";

  /** The {@link Finding.Reporting#kind} of the findings that it has worded. */
  private static final String KIND = "planned";

  private static final Set<ProblemCode> EXPECTED =
      Set.of(
          ProblemCode.HOST_DOWN,
          ProblemCode.HOST_SUSPECT,
          ProblemCode.VOTER_MISSING,
          ProblemCode.GOSSIP_FAILING);

  private final Instant now;
  private final MemberFindings members;
  private final Map<String, Instant> ends = new TreeMap<>();

  public PlannedAbsence(Snapshot snapshot) {
    this.now = snapshot.node().now();
    this.members = new MemberFindings(snapshot, Stream.empty());
    ends.putAll(snapshot.plans().maintenance());
    ends.values().removeIf(end -> !end.isAfter(now));
  }

  /** The runbook of a planned absence is that of the maintenance, which asks for no repair. */
  public static ProblemCode runbookOf(Finding finding) {
    return finding.isOfKind(KIND) ? ProblemCode.MAINTENANCE : finding.code();
  }

  public boolean covers(String host) {
    return ends.containsKey(host);
  }

  /** The finding itself, unless all its hosts are in maintenance. */
  public Finding worded(Finding finding) {
    if (ends.isEmpty() || !EXPECTED.contains(finding.code())) {
      return finding;
    }
    List<String> hosts = List.copyOf(members.withCause(finding).hosts());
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
            UNDO)
        .ofKind(KIND)
        .withSubject(finding.subject())
        .stoppingWorkIf(finding.stopsWork())
        .about(hosts);
  }
}
