package io.ringdaemon.job;

import static io.ringdaemon.job.CronJob.MINUTE;
import static io.ringdaemon.job.CronJob.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import org.junit.jupiter.api.Test;

/** A run that was lost and went on is recorded as such, and its holder is told. */
class OverlapsTest {
  private final CronJob job = new CronJob(10 * SECOND);
  private final JobRequest.Builder stalled = job.call("a");

  OverlapsTest() {
    job.ask(stalled);
    job.now += 30 * SECOND;
    job.end(stalled, State.LOST);
  }

  private String renew() {
    return job.ask(stalled.clone().setVerb(Verb.RENEW));
  }

  @Test
  void aRunThatReturnsBeforeAnotherBeginsIsOnlyUnrenewed() {
    assertThat(renew()).isEqualTo("runs");
    assertThat(job.answer.getWarning()).isEqualTo(Overlaps.UNRENEWED);
    job.end(stalled, State.SUCCEEDED);
    assertThat(job.job.getRunsList())
        .extracting(JobRun::getState, JobRun::getUnrenewed, JobRun::getOverlapped)
        .containsExactly(tuple(State.SUCCEEDED, true, false));
    assertThat(job.status(job.now)).isEqualTo(JobStatus.HEALTHY);
  }

  @Test
  void renewalsBesideTheNextRunAreRecordedOnce() {
    job.ask(job.call("b"));
    assertThat(job.answer.getWarning()).contains("may still go on beside this one on a");
    int writes = job.writes;
    for (int second = 0; second < 20; second++, job.now += SECOND) {
      assertThat(renew()).isEqualTo("refused");
      assertThat(job.answer.getWarning()).isEqualTo(Overlaps.OVERLAPPED);
    }
    assertThat(job.writes).isEqualTo(writes + 1);
    assertThat(job.status(job.now)).isEqualTo(JobStatus.OVERLAPPED);
  }

  @Test
  void aLateEndIsNoPlainSuccessAndWarnsForAPeriod() {
    job.once(job.now, job.call("b"));
    job.now += 5 * SECOND;
    for (int attempt = 0; attempt < 2; attempt++) {
      job.end(stalled, State.SUCCEEDED);
      assertThat(job.answer.getWarning()).isEqualTo(Overlaps.OVERLAPPED);
    }
    assertThat(job.job.getRuns(1))
        .extracting(JobRun::getOverlapped, JobRun::getReason)
        .containsExactly(true, Overlaps.OVERLAPPED);
    job.once(job.now + MINUTE, job.call("b"));
    assertThat(job.status(job.now)).isEqualTo(JobStatus.OVERLAPPED);
    assertThat(job.status(job.now + 20 * SECOND)).isEqualTo(JobStatus.HEALTHY);
  }

  @Test
  void aRunThatEndedInTimeAndWasReportedLateIsNoOverlap() {
    job.once(job.now, job.call("b"));
    job.now += 5 * SECOND;
    job.end(stalled.setWaited(6 * SECOND), State.SUCCEEDED);
    assertThat(job.job.getRuns(1).getOverlapped()).isFalse();
    assertThat(job.status(job.now)).isEqualTo(JobStatus.HEALTHY);
  }

  @Test
  void aRunThatHasLeftTheHistoryIsKnownByItsEpoch() {
    stalled.getRunBuilder().setEpoch(job.job.getRuns(0).getEpoch());
    job.once(job.now, job.call("b"));
    job.job = job.job.toBuilder().removeRuns(1).build();
    assertThat(job.end(stalled, State.SUCCEEDED)).isEqualTo("runs");
    assertThat(job.answer.getWarning()).isEqualTo(Overlaps.OVERLAPPED);
    assertThat(job.status(job.now)).isEqualTo(JobStatus.OVERLAPPED);
  }
}
