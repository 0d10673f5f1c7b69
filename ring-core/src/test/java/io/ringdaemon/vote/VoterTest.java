package io.ringdaemon.vote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VoterTest {
  private static final long SECOND = 1_000_000_000;
  private static final NodeLife HOLDER = new NodeLife("a", 1);

  private static Voter start(long epoch, long saved, long configured) {
    var list = new VoterList(List.of("a", "b", "c"));
    var last = new VoteStore.Saved(epoch, HOLDER, list, Duration.ofSeconds(saved));
    return new Voter(last, configured * SECOND, 0);
  }

  @ParameterizedTest
  @CsvSource({"7, 2, 2, 2", "7, 8, 2, 8", "7, 2, 8, 8", "0, 2, 2, 10"})
  void aStartingVoterOutwaitsAnyEarlierGrant(long epoch, long saved, long configured, long waits) {
    Voter voter = start(epoch, saved, configured);
    assertThat(voter.isFree(waits * SECOND - 1)).isFalse();
    assertThat(voter.isFree(waits * SECOND)).isTrue();
  }

  @Test
  void aShorterRenewalDoesNotEndAnEarlierGrant() {
    Voter voter = start(7, 8, 2);
    assertThat(voter.ask(7, HOLDER, SECOND)).isTrue();
    assertThat(voter.isFree(8 * SECOND - 1)).isFalse();
  }

  @Test
  void aLongerGrantStaysOnDiskUntilItHasExpired() {
    Voter voter = start(7, 8, 2);
    voter.forgetEarlierGrant(8 * SECOND - 1);
    assertThat(voter.state().grant()).hasSeconds(8);
    voter.forgetEarlierGrant(8 * SECOND);
    assertThat(voter.state().grant()).hasSeconds(2);
  }

  @Test
  void theNextLeaderHearsHowOldLeasesAre() {
    Voter voter = start(7, 2, 2);
    assertThat(voter.ask(7, HOLDER, 20 * SECOND)).isTrue();
    assertThat(voter.ask(8, new NodeLife("b", 1), 30 * SECOND)).isTrue();
    assertThat(Duration.ofNanos(voter.earlierLeaseAge(30 * SECOND))).hasMillis(9200);
  }

  @Test
  void leasesCountAsRenewedAfterAStartAndWithANewList() {
    Voter voter = start(7, 8, 2);
    assertThat(voter.ask(8, HOLDER, 8 * SECOND)).isTrue();
    assertThat(voter.earlierLeaseAge(8 * SECOND)).isZero();

    voter.use(new StampedList(new VoterList(List.of("a", "b")), new Stamp(8, 1)), 60 * SECOND);
    assertThat(voter.ask(9, HOLDER, 61 * SECOND)).isTrue();
    assertThat(voter.earlierLeaseAge(61 * SECOND)).isZero();
  }

  @Test
  void aVoterIsIdleWhenItHasRunForItsGrantAndThreeSecondsWithoutARenewal() {
    Voter voter = start(7, 2, 2);
    voter.onRan(5 * SECOND - 1);
    assertThat(voter.isIdle(60 * SECOND)).as("it has stalled for the rest").isFalse();

    voter.onRan(1);
    assertThat(voter.isIdle(60 * SECOND)).isTrue();

    assertThat(voter.ask(7, HOLDER, 60 * SECOND)).isTrue();
    assertThat(voter.isIdle(120 * SECOND)).isFalse();
  }
}
