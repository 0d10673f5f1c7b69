package io.ringdaemon.daemon.console;

import java.time.Duration;

/**
 * How long a command waits for its daemon.
 *
 * @param read for a sign that the daemon answers at all
 * @param change for the answer to a change, or to a read from a daemon that answers others
 * @param restart for a daemon that refuses connections or says that it is starting
 */
record Patience(Duration read, Duration change, Duration restart) {
  /** The daemon waits up to 30 s for a slow disk, and before that some seconds for a leader. */
  static final Patience USUAL =
      new Patience(Duration.ofMillis(1500), Duration.ofSeconds(40), Duration.ofSeconds(5));

  /** For commands that repeat requests by their own deadlines. */
  static final Patience WITHOUT_RESTART = new Patience(USUAL.read, USUAL.change, Duration.ZERO);

  static Patience of(Duration timeout) {
    return new Patience(timeout, timeout, timeout);
  }
}
