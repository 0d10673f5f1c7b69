package io.ringdaemon.election;

/** A problem that the rules of a ring have found, with a sentence for operators. */
public record Alert(Kind kind, String text) {
  /** What it is about. Later releases may add kinds. */
  public enum Kind {
    NOT_SAVED,
    RIVAL,
    CANNOT_LEAD,
    CLOCK_WRONG,
    SETTINGS_DIFFER,
    VOTER_MISSING,
    STEP_DOWNS,
    STALLS,
    OLDER_DAEMON,
    NOT_SET_UP
  }
}
