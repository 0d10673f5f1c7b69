package io.ringdaemon.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.job.RunKind.Silence;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.time.LeaseTimes;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever a daemon has granted a service runs out before the leader lets another host begin. */
class RunKindTest {
  private static final long STOP_TIME = 2_000;

  private static RunKind service(long lease) {
    JobRun.Builder run =
        JobRun.newBuilder()
            .setLease(lease)
            .setKillDelay(lease > 0 ? STOP_TIME : 0)
            .setStopTime(lease + STOP_TIME);
    return RunKind.of(Job.newBuilder().addRuns(run).build());
  }

  /** When the command has ended at the latest, counted from the last confirmed request. */
  private static long end(RunKind kind) {
    return LongStream.rangeClosed(0, 700_000)
            .filter(asked -> kind.left(asked) > 0)
            .map(asked -> asked + kind.left(asked))
            .max()
            .orElseThrow()
        + STOP_TIME;
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 5_000, 15_000, 600_000})
  void aServiceIsLostOnlyAfterItsLastGrantAndItsStopTime(long lease) {
    RunKind kind = service(lease);

    assertThat(kind.isLost(new Silence(end(kind), OptionalLong.empty(), false))).isFalse();
    assertThat(kind.isLost(new Silence(kind.timeout() + 1, OptionalLong.empty(), false))).isTrue();
    assertThat(kind.timeout() - end(kind)).isBetween(0L, 1L);
  }

  @ParameterizedTest
  @ValueSource(longs = {5_000, 15_000, 600_000})
  void aMarkShortensTheWaitByTheSilenceBeforeIt(long lease) {
    RunKind kind = service(lease);
    long rest = end(kind) - LeaseTimes.SILENT.toMillis();

    assertThat(kind.isLost(new Silence(0, OptionalLong.of(rest), true))).isFalse();
    assertThat(kind.isLost(new Silence(0, OptionalLong.of(rest + 1), false))).isTrue();
  }

  @Test
  void aCronJobIsNeverToldToStop() {
    RunKind kind = RunKind.of(Job.newBuilder().setEvery(1).addRuns(JobRun.newBuilder()).build());

    assertThat(kind.left(Long.MAX_VALUE)).isPositive();
  }
}
