package io.ringdaemon.member;

import java.time.Instant;

/**
 * An event in a ring, as one node saw it.
 *
 * @param kind one of joined, state, health, left, forgotten, returned, leader, claim, caretaker,
 *     conflict, step-down, joining, leaving, read-only, resign, drain, leave, dry-run,
 *     forget-failed
 * @param instance empty if the event isn't about one instance
 * @param moved the share of all keys that got another first owner by it, 0..1
 * @param cause is neither stored nor sent, so only the node that saw the event knows it
 */
public record Event(
    Instant at, String kind, String instance, String text, double moved, Mark mark, Cause cause) {
  /** What decisions need to know of an event, so that none reads its text. */
  public enum Mark {
    NONE,
    /** The instance is down since. */
    DOWN,
    /** The text says who asked for it. The ring doesn't show that, so nodes tell each other. */
    REQUESTED
  }

  /** Tells apart events of one kind, for the log. */
  public enum Cause {
    OTHER,
    /** The instance wasn't in the ring before. */
    NEW_INSTANCE,
    /** The leader wasn't known with this epoch before. */
    NEW_LEADER,
    /** The instance was forgotten by {@link AutoForget}. */
    AUTO_FORGET
  }

  public Event(Instant at, String kind, String instance, String text, double moved, Mark mark) {
    this(at, kind, instance, text, moved, mark, Cause.OTHER);
  }

  public Event(Instant at, String kind, String instance, String text) {
    this(at, kind, instance, text, 0, Mark.NONE);
  }

  /** A change that somebody has asked for. {@code what} is followed by "by" and the actor. */
  static Event requested(Instant at, String kind, String instance, String what, String actor) {
    return new Event(at, kind, instance, what + " by " + actor, 0, Mark.REQUESTED);
  }

  /** Whether an operator has forgotten the instance. Another node's {@link AutoForget} may pass. */
  public boolean isForgetOfOperator() {
    return kind.equals("forgotten") && mark == Mark.REQUESTED && cause != Cause.AUTO_FORGET;
  }

  Event withMoved(double share) {
    return new Event(at, kind, instance, text, share, mark, cause);
  }

  Event withTime(Instant time) {
    return new Event(time, kind, instance, text, moved, mark, cause);
  }

  Event withText(String other) {
    return new Event(at, kind, instance, other, moved, mark, cause);
  }

  Event withCause(Cause other) {
    return new Event(at, kind, instance, text, moved, mark, other);
  }
}
