package io.ringdaemon.daemon.hooks;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;

/**
 * Says which problems may still exist although they are no longer listed, because something else
 * hides them. A host that is off, for example, no longer shows that its check fails.
 */
final class HiddenProblems {
  private final Snapshot now;
  private final Set<String> down;
  private final Set<String> away; // down, in maintenance, drained or restarting
  private final Map<String, Finding.Level> work = new HashMap<>(); // by name, its gravest problem

  HiddenProblems(Snapshot now, Set<String> downHosts, Collection<ProblemReport> present) {
    this.now = now;
    this.down = downHosts;
    this.away = new HashSet<>(downHosts);
    away.addAll(now.plans().maintenance().keySet());
    now.rings().stream()
        .flatMap(ring -> ring.ring().instances().stream())
        .filter(it -> it.health().drained() || it.health().restarting())
        .map(Instance::host)
        .forEach(away::add);
    present.stream()
        .filter(it -> it.finding().code().isOfWork())
        .forEach(
            it -> work.merge(it.subject(), it.severity(), BinaryOperator.maxBy(Enum::compareTo)));
  }

  /** Whether the daemon is ready, and sees a leader. */
  boolean isInformed() {
    return now.node().notReady().isEmpty() && !ProblemReport.lacksLeader(now);
  }

  boolean includes(ProblemReport gone) {
    ProblemCode code = gone.finding().code();
    if (code.scope() == ProblemCode.Scope.NODE || code == ProblemCode.HOST_DOWN) {
      return false;
    }
    if (code == ProblemCode.NO_LEADER) {
      return now.ring(gone.subject())
          .filter(RingStatus::needsLeader)
          .map(ring -> ring.leader().isEmpty())
          .orElseGet(() -> ProblemReport.lacksLeader(now));
    }
    return !isInformed() || !Collections.disjoint(gone.hosts(), away) || isReplaced(gone);
  }

  /** Whether the same trouble is listed in another form. */
  private boolean isReplaced(ProblemReport gone) {
    return switch (gone.finding().code()) {
      case TOO_FEW_REPLICAS, LEAD_MISSING -> !down.isEmpty();
      case MAINTENANCE_OVERDUE -> now.plans().maintenance().containsKey(gone.subject());
      default ->
          gone.finding().code().isOfWork()
              && work.getOrDefault(gone.subject(), Finding.Level.WELL).compareTo(gone.severity())
                  >= 0;
    };
  }
}
