package io.ringdaemon.election;

import java.util.List;

/**
 * A problem that the rules of a ring have found, with a sentence for operators.
 *
 * @param hosts the other nodes that it is about. An empty name stands for one that nobody has met
 */
public record Alert(Kind kind, List<String> hosts, String text) {
  /** About this node, or the whole ring. */
  public Alert(Kind kind, String text) {
    this(kind, List.of(), text);
  }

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
