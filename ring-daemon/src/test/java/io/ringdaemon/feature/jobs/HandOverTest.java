package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HandOverTest {
  private static final long NOW = 10_000_000;

  /** Each run is "host state began ended", the times in seconds before now; the latest first. */
  @ParameterizedTest
  @CsvSource({
    "here RUNNING 900 0, false, WAITING",
    "here RUNNING 900 0, true, STRANDED",
    "here STOPPED 900 29, false, WAITING",
    "here STOPPED 900 31, false, STRANDED",
    "other RUNNING 1 0; here STOPPED 900 31, false, WAITING",
    "other RUNNING 4 0; here STOPPED 900 7, false, DONE",
    "other RUNNING 40 0; here STOPPED 900 43, true, STRANDED",
    "other FAILED 28 20; here STOPPED 900 31, false, STRANDED",
    "other FAILED 800 20; here STOPPED 900 803, false, DONE",
    "other STOPPED 28 20, false, DONE"
  })
  void aServiceIsHandedOverOnceAnotherHostHasRunItForAMoment(
      String runs, boolean unconfirmed, HandOver expected) {
    Job.Builder job = Job.newBuilder();
    for (String run : runs.split("; ", -1)) {
      String[] words = run.split(" ", -1);
      job.addRunsBuilder()
          .setNode(words[0])
          .setState(JobRun.State.valueOf(words[1]))
          .setBegan(NOW - 1_000 * Long.parseLong(words[2]))
          .setEnded(NOW - 1_000 * Long.parseLong(words[3]));
    }

    assertThat(HandOver.of(new JobView(job.build(), null, NOW, unconfirmed), "here"))
        .isEqualTo(expected);
    assertThat(HandOver.of(new JobView(job.setPaused(true).build(), null, NOW, false), "here"))
        .isEqualTo(HandOver.DONE);
  }
}
