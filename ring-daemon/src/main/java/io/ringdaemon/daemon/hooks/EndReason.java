package io.ringdaemon.daemon.hooks;

import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Snapshot;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Why a problem is no longer listed. Only a repair is called "Resolved". */
enum EndReason {
  REPAIRED,
  /** The host is still away, but an operator or {@code auto_forget} has removed it. */
  FORGOTTEN,
  /** The job, pool or election was removed or paused. */
  REMOVED;

  /** The problems that end when their work is removed. */
  static final Set<ProblemCode> OF_WORK =
      EnumSet.of(
          ProblemCode.JOB_OVERDUE,
          ProblemCode.JOB_FAILING,
          ProblemCode.JOB_INCOMPLETE,
          ProblemCode.POOL_UNASSIGNED,
          ProblemCode.POOL_FAILING,
          ProblemCode.WORK_STUCK,
          ProblemCode.ELECTION_VACANT,
          ProblemCode.ELECTION_FAILING);

  static EndReason of(ProblemReport ended, Snapshot now) {
    ProblemCode code = ended.finding().code();
    String subject = ended.subject();
    if (code == ProblemCode.HOST_DOWN || code == ProblemCode.MAINTENANCE_OVERDUE) {
      return isUp(subject, ended.finding().forget(), now) ? REPAIRED : FORGOTTEN;
    }
    return OF_WORK.contains(code) && !now.plans().hasWork(subject) ? REMOVED : REPAIRED;
  }

  /** Instances of other programs name no host, so their problem is that of their ring. */
  private static boolean isUp(String subject, List<String> instances, Snapshot now) {
    boolean isRing = now.ring(subject).isPresent();
    return now.members().stream().anyMatch(it -> it.up() && it.name().equals(subject))
        || (isRing && instances.isEmpty())
        || now.rings().stream()
            .flatMap(ring -> ring.ring().instances().stream())
            .anyMatch(
                it ->
                    !it.health().down()
                        && (it.host().equals(subject) || (isRing && instances.contains(it.id()))));
  }

  /** As in the event. */
  String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
