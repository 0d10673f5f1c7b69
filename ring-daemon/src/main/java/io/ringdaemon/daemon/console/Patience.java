package io.ringdaemon.daemon.console;

import java.time.Duration;

/**
 * How long a command waits for its daemon.
 *
 * @param read for an answer that needs nobody else
 * @param change for the answer to a change
 * @param restart for a daemon that refuses connections or says that it is starting
 */
record Patience(Duration read, Duration change, Duration restart) {
  /** The daemon itself gives up a change after 4 s. */
  static final Patience USUAL =
      new Patience(Duration.ofMillis(1500), Duration.ofSeconds(8), Duration.ofSeconds(5));

  /** For commands that repeat requests by their own deadlines. */
  static final Patience WITHOUT_RESTART = new Patience(USUAL.read, USUAL.change, Duration.ZERO);

  static Patience of(Duration timeout) {
    return new Patience(timeout, timeout, timeout);
  }
}
