package io.ringdaemon.vote;

import java.time.Duration;

/**
 * The times of a vote, in nanoseconds. Their order is why a ring with voters never has two leaders.
 *
 * @param renewal a leader asks for its votes again after this time
 * @param validity it counts a vote this long, from before it sent the request
 * @param grant a voter refuses other candidates this long after the request arrived
 */
record VoteTiming(long renewal, long validity, long grant) {
  /** All nodes must use the same times, also during an upgrade. */
  static final VoteTiming STANDARD = ofMillis(500, 1_500, 2_000);

  VoteTiming {
    if (renewal <= 0 || validity <= 2 * renewal) {
      throw new IllegalArgumentException("a vote must count for longer than two renewals");
    }
    if (3 * grant < 4 * validity) { // allows for clocks that run at different speeds
      throw new IllegalArgumentException("a grant must last a third longer than its vote counts");
    }
  }

  static VoteTiming ofMillis(long renewal, long validity, long grant) {
    return new VoteTiming(nanos(renewal), nanos(validity), nanos(grant));
  }

  private static long nanos(long millis) {
    return Duration.ofMillis(millis).toNanos();
  }
}
