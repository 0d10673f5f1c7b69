package io.ringdaemon.daemon.runtime;

import io.ringdaemon.member.Event;
import io.ringdaemon.web.health.Wording;
import java.lang.System.Logger.Level;
import java.util.Set;

/** Writes the events of rings to the log: a sentence, and then its fields. */
final class EventLines {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Set<String> WARNINGS =
      Set.of("conflict", "settings-differ", "step-down", "hook-failed", "forget-failed");

  private EventLines() {}

  /** {@code self}: this node's instance in the ring; empty if it has none. */
  static void log(String ring, String self, Event event) {
    String instance = event.instance();
    boolean isOwnLead =
        event.cause() == Event.Cause.NEW_LEADER && !self.isEmpty() && instance.equals(self);
    // The event "claim" tells of the first, and the audit log of the second.
    boolean isRepetition = isOwnLead || event.isForgetOfOperator();
    String text = event.cause() == Event.Cause.NEW_INSTANCE ? "joined the ring" : event.text();
    boolean needsSubject =
        !instance.isEmpty() && !text.isEmpty() && Character.isLowerCase(text.charAt(0));
    LOG.log(
        WARNINGS.contains(event.kind()) ? Level.WARNING : isRepetition ? Level.DEBUG : Level.INFO,
        "{0} event={1} ring={2}{3}{4}",
        Wording.stop(needsSubject ? instance + " " + text : text),
        event.kind(),
        ring,
        instance.isEmpty() ? "" : " instance=" + instance,
        event.moved() == 0 ? "" : " moved=" + Wording.fine(event.moved()));
  }
}
