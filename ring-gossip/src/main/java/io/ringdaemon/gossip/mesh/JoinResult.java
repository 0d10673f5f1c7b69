package io.ringdaemon.gossip.mesh;

/**
 * How an attempt to contact a seed has ended.
 *
 * @param reason for operators; empty if a node answered
 */
public record JoinResult(Kind kind, String reason) {
  public static final JoinResult ANSWERED = new JoinResult(Kind.ANSWERED, "");

  /** What callers decide on. */
  public enum Kind {
    ANSWERED,
    /** The two nodes can't be in one cluster as configured: their labels or keys differ, say. */
    EXCLUDED,
    /** Anything else. Another attempt may succeed. */
    FAILED
  }

  public static JoinResult failed(String reason) {
    return new JoinResult(Kind.FAILED, reason);
  }
}
