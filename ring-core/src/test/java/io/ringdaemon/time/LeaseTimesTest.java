package io.ringdaemon.time;

import static io.ringdaemon.time.LeaseTimes.DEFAULT;
import static io.ringdaemon.time.LeaseTimes.HOLD;
import static io.ringdaemon.time.LeaseTimes.KILL_AFTER_TERM;
import static io.ringdaemon.time.LeaseTimes.LOCAL;
import static io.ringdaemon.time.LeaseTimes.MAX;
import static io.ringdaemon.time.LeaseTimes.MIN;
import static io.ringdaemon.time.LeaseTimes.POLL;
import static io.ringdaemon.time.LeaseTimes.REQUEST_TIMEOUT;
import static io.ringdaemon.time.LeaseTimes.SILENT;
import static io.ringdaemon.time.LeaseTimes.TERM_BEFORE_END;
import static io.ringdaemon.time.LeaseTimes.WITHOUT_LEASE;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The order that the deadlines of leases must keep. */
class LeaseTimesTest {
  @Test
  void aCommandIsKilledASecondBeforeItsLeaseAndStopTimeAreOver() {
    assertThat(KILL_AFTER_TERM.plusSeconds(1)).isLessThan(TERM_BEFORE_END);
  }

  @Test
  void theCommandOfAKilledCronJobEndsLongBeforeItsRunIsLost() {
    assertThat(LeaseTimes.CRON_GRACE.multipliedBy(2)).isLessThan(LeaseTimes.CRON);
  }

  @Test
  void aLocalLeaseOutlastsOneRequestThatTimesOut() {
    assertThat(POLL.plus(REQUEST_TIMEOUT).plus(POLL)).isLessThan(LOCAL.minus(TERM_BEFORE_END));
  }

  @Test
  void aRunIsMarkedAfterEveryLocalLeaseAndWithinEveryOther() {
    assertThat(List.of(LOCAL, SILENT, MIN, DEFAULT, MAX)).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void olderDaemonsCountTheSameTimes() {
    assertThat(List.of(LOCAL, SILENT, HOLD, WITHOUT_LEASE))
        .map(Duration::toMillis)
        .containsExactly(3_000L, 4_000L, 10_000L, 13_000L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHealthyRunIsRenewedFiveTimesAndNeverMarked(boolean inStore) {
    for (Duration lease = MIN; lease.compareTo(MAX) <= 0; lease = lease.plusSeconds(1)) {
      Duration pause = betweenRenewals(lease, inStore);
      assertThat(pause.multipliedBy(5)).isLessThanOrEqualTo(lease);
      assertThat(pause).isLessThan(SILENT);
      assertThat(pause.multipliedBy(3)).isLessThan(lease.minus(TERM_BEFORE_END));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void byDefaultAServiceOutlastsTenSecondsWithoutItsDaemon(boolean inStore) {
    Duration used = betweenRenewals(DEFAULT, inStore).plus(TERM_BEFORE_END);
    assertThat(DEFAULT.minus(used)).isGreaterThan(Duration.ofSeconds(10));
  }

  /** At worst the holder asks just before a renewal is due. */
  private static Duration betweenRenewals(Duration lease, boolean inStore) {
    Duration interval = LeaseTimes.renewalInterval(lease, inStore);
    return interval.plus(LeaseTimes.poll(lease.minus(interval)));
  }
}
