package io.ringdaemon.vote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.proto.VoteAnswer;
import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class VoteTimingTest {
  @Test
  void theTimesAreThoseOfReleasedDaemons() {
    assertThat(VoteTiming.STANDARD)
        .isEqualTo(new VoteTiming(500_000_000, 1_500_000_000, 2_000_000_000));
  }

  @Test
  void aVoteCountsForThreeQuartersOfTheGrantThatItsVoterNames() {
    assertThat(validity(8_000)).isEqualTo(VoteTiming.of(4).validity()).isEqualTo(6_000_000_000L);
    assertThat(validity(0)).as("a voter that names no grant").isEqualTo(1_500_000_000);
    assertThat(validity(-1)).as("never more than a new disk waits").isEqualTo(7_500_000_000L);
  }

  private static long validity(int grantMillis) {
    return VoteTiming.validityOf(VoteAnswer.newBuilder().setGrantMillis(grantMillis).build());
  }

  @Test
  void theLongestGrantLeavesASecondToRenewADefaultLease() {
    Duration used =
        LeaseTimes.renewalInterval(LeaseTimes.DEFAULT, false)
            .plus(LeaseTimes.poll(LeaseTimes.DEFAULT))
            .plusNanos(VoteTiming.LONGEST.grant())
            .plus(LeaseTimes.TERM_BEFORE_END);
    assertThat(used.plusSeconds(1)).isLessThan(LeaseTimes.DEFAULT);
    assertThatThrownBy(() -> VoteTiming.of(6)).hasMessageContaining("1 to 5");
  }

  @Test
  void aVoteOutlastsALostRenewal() {
    assertThatThrownBy(() -> VoteTiming.ofMillis(750, 1_500, 2_000))
        .hasMessageContaining("two renewals");
  }

  @Test
  void aGrantOutlastsItsVote() {
    assertThatThrownBy(() -> VoteTiming.ofMillis(500, 1_500, 1_999))
        .hasMessageContaining("a third longer");
  }
}
