package io.ringdaemon.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import org.junit.jupiter.api.Test;

/** When a lease is over, in milliseconds; each run has 2 s to stop. */
class RunTimersTest {
  private final RunTimers timers = new RunTimers(now -> now);

  private static Job job(long index, long lease, boolean marked) {
    return Job.newBuilder()
        .setName("j")
        .setIndex(index)
        .addRuns(JobRun.newBuilder().setLease(lease).setKillDelay(2_000).setSilent(marked))
        .build();
  }

  private void assertOverAfter(Job job, long millis) {
    assertThat(timers.isLost(job, false, millis)).isFalse();
    assertThat(timers.isLost(job, false, millis + 1)).isTrue();
  }

  @Test
  void aSilentRunIsMarkedAfterFourSecondsAndOverAfterLeaseAndStopTime() {
    Job job = job(1, 15_000, false);
    timers.renewed(job, 0);
    assertThat(timers.needsMark(job, 4_000)).isFalse();
    assertThat(timers.needsMark(job, 4_001)).isTrue();
    assertOverAfter(job, 17_000);
  }

  @Test
  void aNewLeaderCountsARunWithoutAMarkAnew() {
    Job job = job(1, 15_000, false);
    timers.renewed(job, 0);
    timers.see(job, 0);
    timers.countAnew();
    assertThat(timers.isLost(job, false, 60_000)).isFalse();
    assertOverAfter(job, 77_000);
  }

  @Test
  void aNewLeaderCountsFromWhenItSawThisVersionOfTheMark() {
    timers.see(job(1, 15_000, true), 0);
    Job markedAgain = job(3, 15_000, true);
    timers.see(markedAgain, 50_000);
    timers.countAnew();
    assertOverAfter(markedAgain, 63_000);
  }
}
