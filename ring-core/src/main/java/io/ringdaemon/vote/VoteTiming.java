package io.ringdaemon.vote;

import io.ringdaemon.proto.VoteAnswer;
import java.time.Duration;

/**
 * The times of a vote, in nanoseconds. Their order is why a ring with voters never has two leaders.
 *
 * @param renewal a leader asks for its votes again after this time
 * @param validity it counts a vote this long, from before it sent the request
 * @param grant a voter refuses other candidates this long after the request arrived
 */
record VoteTiming(long renewal, long validity, long grant) {
  /** The times without patience. */
  static final VoteTiming STANDARD = ofMillis(500, 1_500, 2_000);

  /** With more, an election would outlast a service's default lease. */
  static final int MAX_PATIENCE = 5;

  static final VoteTiming LONGEST = of(MAX_PATIENCE);

  /**
   * A leader lets no lease count from later than this after it has sent a request that most voters
   * granted. It exceeds {@link #renewal}, so leases are whole while the voters answer promptly.
   */
  static final long LEADER_SLACK = nanos(600);

  /** What a voter assumes instead. The difference allows for clocks of different speeds. */
  static final long VOTER_SLACK = nanos(800);

  VoteTiming {
    if (renewal <= 0 || validity <= 2 * renewal) {
      throw new IllegalArgumentException("a vote must count for longer than two renewals");
    }
    if (3 * grant < 4 * validity) { // allows for clocks that run at different speeds
      throw new IllegalArgumentException("a grant must last a third longer than its vote counts");
    }
  }

  /** Renewals stay as frequent, because other voters may be less patient. */
  static VoteTiming of(int patience) {
    if (patience < 1 || patience > MAX_PATIENCE) {
      throw new IllegalArgumentException(
          "patience must be 1 to %d, is %d".formatted(MAX_PATIENCE, patience));
    }
    return new VoteTiming(
        STANDARD.renewal, patience * STANDARD.validity, patience * STANDARD.grant);
  }

  /** How long the vote in an answer counts: three quarters of the grant that it names. */
  static long validityOf(VoteAnswer answer) {
    long grant = nanos(Integer.toUnsignedLong(answer.getGrantMillis()));
    return grant == 0 ? STANDARD.validity : Math.min(grant, LONGEST.grant) / 4 * 3;
  }

  static VoteTiming ofMillis(long renewal, long validity, long grant) {
    return new VoteTiming(nanos(renewal), nanos(validity), nanos(grant));
  }

  private static long nanos(long millis) {
    return Duration.ofMillis(millis).toNanos();
  }
}
