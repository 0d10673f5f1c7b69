package io.ringdaemon.lock.internal;

import java.util.List;

/**
 * Whether a ring's locks are strong. They are if the latest committed {@link Revision} says so.
 * They become strong when all daemons that can lead have {@code locks.strong}, and advisory when
 * none has.
 *
 * <p>The leader decides. In the states that end in -ING it commits a revision, and grants nothing:
 *
 * <pre>
 *   UNDECIDED, UNUSED ──the voters have a strong revision───▶ CONFIRMING ──▶ STRONG
 *   UNDECIDED, UNUSED, ADVISORY ──all have the option───────▶ BEGINNING ───▶ STRONG
 *   UNDECIDED, UNUSED ──some have it, or had it─────────────▶ ENDING ──────▶ ADVISORY
 *   STRONG ──none has it────────────────────────────────────▶ ENDING ──────▶ ADVISORY
 *   UNDECIDED ──nothing suggests strong locks───────────────▶ UNUSED
 *   any ──a term begins or ends, or its revision fails──────▶ UNDECIDED
 * </pre>
 *
 * <p>Pure and immutable: each event returns the next value.
 *
 * @param option whether this node has {@code locks.strong}
 * @param epoch the state holds only while this node leads with this epoch
 * @param knownStrong what this node has last learned, from a revision or from the leader
 */
record LockMode(boolean option, State state, long epoch, boolean knownStrong, Survey survey) {
  enum State {
    UNDECIDED,
    /** Advisory without a revision, so that such locks depend on no voter's disk or release. */
    UNUSED,
    /** Writes the strong locks again, which outranks whatever earlier leaders left uncommitted. */
    CONFIRMING,
    /** Writes the advisory locks as the first strong revision. */
    BEGINNING,
    /** Writes a revision that says "advisory". */
    ENDING,
    ADVISORY,
    STRONG;

    boolean commits() {
      return this == CONFIRMING || this == BEGINNING || this == ENDING;
    }
  }

  /** The latest revision that this node has. */
  enum Stored {
    NONE,
    ADVISORY,
    STRONG
  }

  /**
   * What the ring says about the daemons that can lead.
   *
   * @param whole false while locks are advisory, or if a host may be missing from the ring, as
   *     after a restart of all hosts
   * @param missing those without the option
   */
  record Survey(boolean anyOption, boolean anyStrong, boolean whole, List<String> missing) {
    boolean mayBegin() {
      return anyOption && missing.isEmpty();
    }

    boolean mayEnd() {
      return !anyOption && whole;
    }
  }

  static LockMode atStart(boolean option) {
    return new LockMode(
        option, State.UNDECIDED, 0, false, new Survey(false, false, false, List.of()));
  }

  /** Locks stay strong as long as this node has the option, so only then is it sure. */
  boolean isStrong() {
    return option && knownStrong;
  }

  /** Also true while a node that has just started can't tell yet. */
  boolean expectsStrong() {
    return option && (knownStrong || survey.anyStrong || survey.missing.isEmpty());
  }

  boolean mayBeStrong(Stored stored) {
    return knownStrong || survey.anyStrong || stored == Stored.STRONG;
  }

  State stateAt(long ownEpoch) {
    return ownEpoch == epoch ? state : State.UNDECIDED;
  }

  LockMode onSurvey(Survey next) {
    return new LockMode(option, state, epoch, knownStrong, next);
  }

  LockMode onLearned(boolean strong) {
    return new LockMode(option, state, epoch, strong, survey);
  }

  /** A revision that is under way ends first. */
  LockMode onNewTerm() {
    return state.commits() ? this : enter(State.UNDECIDED, epoch);
  }

  /** This node leads, but too few voters have sent their revisions. */
  LockMode onVotersSilent(long ownEpoch, Stored own, boolean timedOut) {
    return enter(
        timedOut && !mayBeStrong(own) && !survey.mayBegin() ? State.UNUSED : State.UNDECIDED,
        ownEpoch);
  }

  /** This node leads, a majority has sent its revisions, and none of its own is under way. */
  LockMode onVotersHeard(long ownEpoch, Stored latest, boolean advisoryLocksFit) {
    boolean hasOwnRevision = state == State.STRONG || state == State.ADVISORY;
    if (latest == Stored.STRONG) {
      if (!hasOwnRevision) {
        return enter(State.CONFIRMING, ownEpoch);
      }
      return survey.mayEnd() ? enter(State.ENDING, ownEpoch) : this;
    }
    if (survey.mayBegin() && advisoryLocksFit) {
      return enter(State.BEGINNING, ownEpoch);
    }
    if (!hasOwnRevision && (survey.anyOption || latest != Stored.NONE)) {
      return enter(State.ENDING, ownEpoch);
    }
    return enter(hasOwnRevision ? State.ADVISORY : State.UNUSED, ownEpoch).onLearned(false);
  }

  LockMode onCommitted() {
    boolean strong = state != State.ENDING;
    return enter(strong ? State.STRONG : State.ADVISORY, epoch).onLearned(strong);
  }

  LockMode onCommitFailed() {
    return enter(State.UNDECIDED, epoch);
  }

  private LockMode enter(State next, long ownEpoch) {
    return new LockMode(option, next, ownEpoch, knownStrong, survey);
  }
}
