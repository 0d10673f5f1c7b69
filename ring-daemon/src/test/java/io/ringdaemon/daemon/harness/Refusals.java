package io.ringdaemon.daemon.harness;

/** The refusals after which a test may ask again, as expressions for {@code Repeats}. */
public final class Refusals {
  /** An election is under way. */
  public static final String NO_LEADER =
      "nobody leads now|No cluster leader|the leader changed before the result was stored|leadership lost";

  /** The daemon doesn't know its cluster yet. */
  public static final String STARTING = "this daemon is starting|hasn't found its cluster";

  /** The leader or the store was silent. Only a change that may be made twice can be repeated. */
  public static final String UNANSWERED =
      "the change may or may not be made|isn't visible on this node yet";

  /** What a change meets in a cluster whose daemons start, fail or stand still. */
  public static final String UNDECIDED = String.join("|", NO_LEADER, STARTING, UNANSWERED);

  private Refusals() {}
}
