package io.ringdaemon.daemon.hooks;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Snapshot;
import java.util.List;
import java.util.Locale;

/** Why a problem is no longer listed. Only a repair is called "Resolved". */
enum EndReason {
  REPAIRED,
  /** The host is still away, but has left, or an operator or {@code auto_forget} has removed it. */
  FORGOTTEN,
  /** The work was removed or paused, or no program asks for it any more. */
  REMOVED,
  /** A drain that had failed was repeated or undone, or its daemon has restarted. */
  CLEARED;

  static EndReason of(ProblemReport ended, Snapshot now) {
    ProblemCode code = ended.finding().code();
    String subject = ended.subject();
    if (code == ProblemCode.HOST_DOWN || code == ProblemCode.MAINTENANCE_OVERDUE) {
      return isUp(subject, ended.finding().forget(), now) ? REPAIRED : FORGOTTEN;
    }
    if (!missingHosts(ended, now).isEmpty()) {
      return FORGOTTEN;
    }
    if (code == ProblemCode.DRAIN_FAILED) {
      return CLEARED;
    }
    if (code == ProblemCode.LEAD_MISSING) {
      return leaderHasProgram(subject, now) ? REPAIRED : REMOVED;
    }
    return code.isOfWork() && !now.plans().hasWork(subject) ? REMOVED : REPAIRED;
  }

  /** The hosts that had the problem, and can't show whether they still have it. */
  static List<String> missingHosts(ProblemReport ended, Snapshot now) {
    return ended.hosts().stream().filter(it -> !isUp(it, List.of(), now)).toList();
  }

  private static boolean leaderHasProgram(String ring, Snapshot now) {
    return now.ring(ring)
        .flatMap(it -> it.leaderId().flatMap(it.ring()::instance))
        .filter(it -> it.desc().versions().containsKey(InstanceDesc.LEAD_PROGRAM))
        .isPresent();
  }

  /** Instances of other programs name no host, so their problem is that of their ring. */
  private static boolean isUp(String subject, List<String> instances, Snapshot now) {
    boolean isRing = now.ring(subject).isPresent();
    return now.members().stream().anyMatch(it -> it.up() && it.name().equals(subject))
        || (isRing && instances.isEmpty())
        || now.rings().stream()
            .flatMap(ring -> ring.ring().instances().stream())
            .anyMatch(it ->
                !it.health().down()
                    && (it.host().equals(subject) || (isRing && instances.contains(it.id()))));
  }

  /** As in the event. */
  String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
