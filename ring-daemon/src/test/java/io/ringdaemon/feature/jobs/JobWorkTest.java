package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.web.Work;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each run is "host state began ended", the times in seconds before now; the latest first. */
class JobWorkTest {
  private static final long NOW = 10_000_000;

  private static Work service(String runs, boolean isPaused) {
    Job.Builder job = Job.newBuilder().setPaused(isPaused);
    for (String run : runs.split("; ", -1)) {
      String[] words = run.split(" ", -1);
      job.addRunsBuilder()
          .setNode(words[0])
          .setState(JobRun.State.valueOf(words[1]))
          .setBegan(NOW - 1_000 * Long.parseLong(words[2]))
          .setEnded(NOW - 1_000 * Long.parseLong(words[3]));
    }
    return new JobWork(new JobView(job.build(), null, NOW, false), "here")
        .asWork("", Work.Offer.NONE);
  }

  @ParameterizedTest
  @CsvSource({
    "here RUNNING 900 0, 1",
    "here STOPPED 900 31, 1",
    "other RUNNING 40 0; here STOPPED 900 43, 1",
    "other RUNNING 700 0; here STOPPED 900 703, 0",
    "other FAILED 28 20; here STOPPED 900 31, 1",
    "other FAILED 800 20; here STOPPED 900 803, 0",
    "other STOPPED 28 20, 0"
  })
  void aServiceIsThisHostsUntilAnotherHasRunItForLong(String runs, int parts) {
    assertThat(service(runs, false).share().parts().own()).hasSize(parts);
    assertThat(service(runs, true).share().parts().own()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "here RUNNING 9 0; other FAILED 20 10; other FAILED 40 30, true",
    "here RUNNING 9 0; other FAILED 20 10; other STOPPED 40 30, false",
    "here RUNNING 9 0; other FAILED 20 10; other FAILED 740 730, false",
    "other STOPPED 9 5; other FAILED 20 10; other FAILED 40 30, false"
  })
  void aServiceKeepsFailingWhereItsLastTwoRunsHaveFailedLately(String runs, boolean keepsFailing) {
    assertThat(service(runs, false).places().failing().contains("other")).isEqualTo(keepsFailing);
  }
}
