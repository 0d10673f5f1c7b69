package io.ringdaemon.gossip.mesh.scalecube;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * Timeouts that follow from how often a node pings. With the default of 500 ms, a crash is detected
 * within 4 s among 3 nodes and within 14 s among 200, but hosts must never pause for 250 ms
 * (docs/dev/reference/gossip.md, "Pings and suspicion").
 */
record MeshTiming(Duration pingInterval) {
  static final int SUSPICION_MULT = 3;

  /** How long a new member has to answer. Many nodes that start on one host answer late. */
  static final Duration METADATA_TIMEOUT = Duration.ofSeconds(10);

  Duration pingTimeout() {
    return pingInterval.dividedBy(2);
  }

  /** How often news are sent on: often enough to refute a suspicion. */
  Duration gossipInterval() {
    return Collections.min(
        List.of(Duration.ofMillis(200), pingInterval.multipliedBy(2).dividedBy(5)));
  }

  /** How long a suspect has to answer the suspicion, among {@code size} members. */
  Duration suspicion(int size) {
    return pingInterval.multipliedBy(
        (long) SUSPICION_MULT * (32 - Integer.numberOfLeadingZeros(size)));
  }
}
