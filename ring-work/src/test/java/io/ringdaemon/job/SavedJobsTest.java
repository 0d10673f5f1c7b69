package io.ringdaemon.job;

import static io.ringdaemon.job.CronJob.DAY;
import static io.ringdaemon.job.CronJob.HOUR;
import static io.ringdaemon.job.CronJob.START;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobRun.State;
import org.junit.jupiter.api.Test;

class SavedJobsTest {
  private final CronJob lost = new CronJob(DAY);
  private final CronJob anew = new CronJob(DAY);

  private void restore() {
    anew.job = SavedJobs.restored(anew.job, SavedJobs.of(lost.job, lost.now));
  }

  @Test
  void aDueTimeIsNotRepeatedAlthoughAnExtraRunHasFollowed() {
    lost.once(START, lost.call("a", START));
    lost.once(START + HOUR, lost.call("a").setNow(true));
    restore();

    assertThat(anew.once(START + 23 * HOUR, anew.call("b", START))).isEqualTo("refused");
    assertThat(anew.once(START + DAY, anew.call("b", START + DAY))).isEqualTo("runs");
  }

  @Test
  void aRunningJobKeepsItsTurnButNotItsGrant() {
    JobRequest.Builder run = lost.call("a");
    lost.ask(run);
    restore();

    assertThat(anew.ask(run.clone().setVerb(Verb.RENEW))).isEqualTo("refused");
    assertThat(anew.ask(anew.call("b").setRetry(true))).isEqualTo("refused");
  }

  @Test
  void aTurnNeverGoesBack() {
    lost.once(START, lost.call("a"));
    anew.once(START + DAY, anew.call("b"));
    Job later = anew.job;
    restore();

    assertThat(anew.job).isEqualTo(later);
  }

  @Test
  void aLiveRunGoesOnWhileItsJobGetsALaterTurn() {
    JobRequest.Builder live = anew.call("b", START);
    anew.ask(live);
    lost.once(START + DAY, lost.call("a", START + DAY));
    restore();
    Job once = anew.job;
    restore();

    assertThat(anew.job).isEqualTo(once);
    assertThat(anew.ask(live.clone().setVerb(Verb.RENEW))).isEqualTo("runs");
    anew.end(live, State.SUCCEEDED);
    assertThat(anew.once(START + DAY + HOUR, anew.call("c", START + DAY))).isEqualTo("refused");
  }
}
