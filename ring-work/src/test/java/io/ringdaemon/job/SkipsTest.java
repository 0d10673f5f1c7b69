package io.ringdaemon.job;

import static io.ringdaemon.job.CronJob.DAY;
import static io.ringdaemon.job.CronJob.HOUR;
import static io.ringdaemon.job.CronJob.MINUTE;
import static io.ringdaemon.job.CronJob.SECOND;
import static io.ringdaemon.job.CronJob.START;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.proto.JobSkip.Cause;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Losses that a caller can't tell from "another process has run it" are seen. */
class SkipsTest {
  private final CronJob job = new CronJob(2 * MINUTE);

  @Test
  void aRefusedCallWhosePeriodPassesIsInTheHistoryAndInTheStatus() {
    job.once(START + 35 * SECOND, job.call("a"));
    assertThat(job.once(START + 2 * MINUTE, job.call("a"))).isEqualTo("refused");
    assertThat(job.status(START + 3 * MINUTE)).isEqualTo(JobStatus.HEALTHY);

    job.now = START + 230 * SECOND;
    List<JobSkip> beforeTheNextRun = job.skips();
    assertThat(beforeTheNextRun)
        .extracting(JobSkip::getCause, JobSkip::getFirst)
        .containsExactly(tuple(Cause.TOO_SOON, START + 2 * MINUTE));
    assertThat(job.status(job.now)).isEqualTo(JobStatus.SKIPPED);

    job.once(START + 4 * MINUTE, job.call("a"));
    assertThat(job.skips()).isEqualTo(beforeTheNextRun);
    assertThat(job.status(job.now)).isEqualTo(JobStatus.SKIPPED);
    job.once(START + 6 * MINUTE, job.call("a"));
    assertThat(job.status(job.now)).isEqualTo(JobStatus.HEALTHY);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 7, 30, 48, 60, 90})
  void aCallerThatPollsCausesNoAlarmAndOneWriteForEachRun(int seconds) {
    int runs = 0;
    for (long time = START; time < START + HOUR; time += seconds * SECOND) {
      assertThat(runs == 0 || job.status(time) == JobStatus.HEALTHY).isTrue();
      runs += job.once(time, job.call("a")).equals("runs") ? 1 : 0;
    }
    assertThat(job.skips()).isEmpty();
    assertThat(job.writes).as("begin, end and one refusal").isLessThanOrEqualTo(3 * runs);
  }

  @Test
  void aLateInstanceIsNoLoss() {
    for (long time = START; time < START + HOUR; time += 2 * MINUTE) {
      job.once(time, job.call("a"));
      job.once(time + 45 * SECOND, job.call("b"));
    }
    assertThat(job.skips()).isEmpty();
  }

  @Test
  void aPauseOrALongRunExplainsThePeriodAfterARefusal() {
    JobRequest.Builder slow = job.call("a");
    job.ask(slow);
    job.once(START + MINUTE, job.call("b"));
    job.once(START + 2 * MINUTE, job.call("b"));
    job.end(slow, State.SUCCEEDED);
    job.once(START + 4 * MINUTE, job.call("b"));
    job.once(START + 5 * MINUTE, job.call("b"));
    job.ask(job.call("a").setVerb(Verb.PAUSE));
    job.now += HOUR;
    job.ask(job.call("a").setVerb(Verb.RESUME));
    job.once(job.now, job.call("b"));
    assertThat(job.skips()).extracting(JobSkip::getCause).containsExactly(Cause.STILL_RUNNING);
  }

  private String once(String application, long due, long next) {
    JobRequest.Builder request = job.call("host of " + application, due, next);
    request.getRunBuilder().setApplication(application);
    return job.once(due, request);
  }

  @Test
  void anotherApplicationIsAConflictUntilItsNextDueTimeHasPassedWithoutOne() {
    assertThat(once("staging", START, START + DAY)).isEqualTo("runs");
    assertThat(once("", START, START + DAY)).isEqualTo("refused");
    assertThat(job.status(START)).isEqualTo(JobStatus.HEALTHY);
    assertThat(once("prod", START, START + DAY)).isEqualTo("skipped");
    assertThat(job.answer.getReason()).contains("prod didn't run the job, because staging has");
    assertThat(job.status(START + DAY)).isEqualTo(JobStatus.CONFLICT);

    assertThat(once("prod", START + DAY, START + 2 * DAY)).as("renamed").isEqualTo("runs");
    assertThat(job.status(START + DAY + HOUR)).isEqualTo(JobStatus.HEALTHY);
  }
}
