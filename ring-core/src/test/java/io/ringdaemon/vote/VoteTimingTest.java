package io.ringdaemon.vote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

final class VoteTimingTest {
  @Test
  void theTimesAreThoseOfReleasedDaemons() {
    assertThat(VoteTiming.STANDARD)
        .isEqualTo(new VoteTiming(500_000_000, 1_500_000_000, 2_000_000_000));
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
