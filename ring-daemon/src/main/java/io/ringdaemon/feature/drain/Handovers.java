package io.ringdaemon.feature.drain;

import io.ringdaemon.registration.HandoverProgress;
import io.ringdaemon.registration.UnfinishedHandover;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Ring;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * What the registered processes of a drained host mean for turning it off, one sentence each.
 *
 * @param remaining what is worth waiting for
 * @param warnings why it isn't safe, and waiting won't help or has taken too long
 * @param unconfirmed the processes that don't report. They may have no data, so the drain succeeds
 */
record Handovers(List<String> remaining, List<String> warnings, List<String> unconfirmed) {
  /** The client libraries wait as long when a process leaves. */
  static final Duration MAX_WAIT = Duration.ofSeconds(60);

  /**
   * @param starting whether processes may still register again after this daemon's start
   * @param waited the time since the drain was last asked for
   */
  static Handovers of(
      List<Ring> rings, List<UnfinishedHandover> unfinished, boolean starting, Duration waited) {
    var found = new Handovers(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    boolean overdue = waited.compareTo(MAX_WAIT) >= 0;
    if (starting) {
      (overdue ? found.warnings : found.remaining)
          .add("This daemon is starting, and doesn't know the registered processes yet.");
    }
    for (Ring ring : rings) {
      List<UnfinishedHandover> ofRing =
          unfinished.stream().filter(one -> one.ring().equals(ring.name())).toList();
      if (ring.instances().stream().anyMatch(one -> one.serves(Operation.LIVE))) {
        ofRing.forEach(one -> found.add(one, overdue));
      } else if (!ofRing.isEmpty()
          || ring.instances().stream().anyMatch(one -> one.health().drained())) {
        found.warnings.add("No other instance of the ring " + ring.name() + " can take over.");
      }
    }
    return found;
  }

  private void add(UnfinishedHandover handover, boolean overdue) {
    String process = "The process %s of the ring %s ".formatted(handover.id(), handover.ring());
    if (handover.progress() == HandoverProgress.UNKNOWN) {
      String silent = process + "doesn't report whether it has handed over its data";
      if (overdue || handover.expired()) {
        unconfirmed.add(silent + ". If it has any, stop it first, or upgrade its client library.");
      } else {
        remaining.add(silent + ", so it gets %d s.".formatted(MAX_WAIT.toSeconds()));
      }
    } else if (handover.expired()) {
      warnings.add(process + "has died or hangs, and may not have handed over its data.");
    } else if (!overdue) {
      remaining.add(process + "still hands over its data.");
    } else if (handover.progress() == HandoverProgress.FAILING) {
      warnings.add(process + "fails to hand over its data. Its log says why.");
    } else {
      warnings.add(
          process
              + "hasn't handed over its data within %d s. To wait longer, repeat \"ring-daemon drain\"."
                  .formatted(MAX_WAIT.toSeconds()));
    }
  }
}
