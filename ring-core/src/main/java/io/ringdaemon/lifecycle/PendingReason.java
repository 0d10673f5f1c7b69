package io.ringdaemon.lifecycle;

/**
 * Why an instance isn't in the ring yet.
 *
 * @param text the reason as readable text
 */
public record PendingReason(Kind kind, String text) {
  /** The kinds of reasons. */
  public enum Kind {
    NOT_STARTED,
    READING_TOKENS,
    LOOKING_FOR_PEERS,
    /** The store refuses the instance's entry. */
    REFUSED,
    /** Another node, or an earlier process of this one, is alive and has the same instance id. */
    RIVAL,
    /** A daemon from before the last release is running in the ring; see {@link OlderDaemons}. */
    OLDER_DAEMON
  }
}
