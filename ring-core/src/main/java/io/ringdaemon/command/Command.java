package io.ringdaemon.command;

import io.ringdaemon.time.internal.Lane;

/** A command that clients can send to any node, and that the leader executes. */
public interface Command {
  /**
   * Whether only the leader may execute it. Otherwise the node that received it does so if no
   * leader answers.
   */
  boolean needsLeader();

  /**
   * Whether it may be executed again if its answer is lost. Otherwise it goes to at most one leader
   * that may execute it, and a refusal means that it has had no effect.
   */
  default boolean isRepeatable() {
    return true;
  }

  /** Whether its answer waits for a disk, so that a leader may take long although it works. */
  default boolean waitsForDisk() {
    return !isRepeatable();
  }

  /** About how many bytes it takes, if that is more than a few hundred. */
  default int memory() {
    return 0;
  }

  /** The name of the lane in which it waits for the leader's loop. */
  default String lane() {
    return Lane.OPERATIONS.name();
  }

  /** The session or run whose commands must begin in their order; may be empty. */
  default String holder() {
    return "";
  }

  /** Whether it ends or releases something. It is then executed even if its client has gone. */
  default boolean isEnd() {
    return false;
  }
}
