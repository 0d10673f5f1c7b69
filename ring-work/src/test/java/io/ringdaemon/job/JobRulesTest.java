package io.ringdaemon.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobEvent;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JobRulesTest {
  private static final long HOUR = 3_600_000;
  private Job job = JobTable.EMPTY.job("j");
  private long now = 1_800_000_000_000L;
  private boolean silent;

  private static JobRequest.Builder daily(String holder) {
    return JobRequest.newBuilder()
        .setName("j")
        .setEvery(24 * HOUR)
        .setRun(JobRun.newBuilder().setNode(holder.substring(0, 1)).setHolder(holder));
  }

  private Decision ask(JobRequest.Builder request) {
    JobResult result = JobRules.apply(job, request.build(), now, silent);
    job = result.getJob();
    return result.getDecision();
  }

  private void end(String holder, State state) {
    JobRequest.Builder end = daily(holder).setVerb(Verb.END);
    end.getRunBuilder().setState(state);
    assertThat(ask(end)).isEqualTo(Decision.GRANTED);
  }

  @ParameterizedTest
  @CsvSource({
    "0, REFUSED",
    "19, REFUSED",
    "20, GRANTED",
    "23, GRANTED",
    "-1, REFUSED",
    "-48, GRANTED"
  })
  void aTurnLastsFiveSixthsOfThePeriod(int hours, Decision expected) {
    ask(daily("a1"));
    end("a1", State.FAILED);
    now += hours * HOUR;
    assertThat(ask(daily("b1"))).isEqualTo(expected);
  }

  @Test
  void waitingNeitherShiftsTheTurnNorTakesTheNext() {
    ask(daily("a1").setWaited(10 * HOUR));
    end("a1", State.SUCCEEDED);
    now += 14 * HOUR;
    assertThat(ask(daily("b1").setWaited(24 * HOUR))).isEqualTo(Decision.REFUSED);
    assertThat(ask(daily("c1"))).isEqualTo(Decision.GRANTED);
  }

  @Test
  void aRunThatGoesOnTakesTheNextTurnUnlessItsHostIsSilent() {
    ask(daily("a1"));
    now += 24 * HOUR;
    assertThat(ask(daily("b1"))).isEqualTo(Decision.REFUSED);
    silent = true;
    assertThat(ask(daily("b1"))).isEqualTo(Decision.WAIT);
  }

  @ParameterizedTest
  @CsvSource({"RENEW, RUNNING", "END, SUCCEEDED"})
  void aRunWhoseProcessExitsIsStoppedUnlessItIsHeardAgain(Verb late, State expected) {
    ask(daily("a1"));
    JobRequest.Builder request = daily("a1").setVerb(Verb.RENEW);
    request.getRunBuilder().setExiting(true);
    ask(request);
    assertThat(JobRules.isRunning(job)).isTrue();
    job = JobRules.end(job, JobRules.expired(job.getRuns(0)), now).getJob();
    assertThat(job.getRuns(0).getState()).isEqualTo(State.STOPPED);
    assertThat(ask(daily("b1"))).isEqualTo(Decision.REFUSED);
    request.setVerb(late).getRunBuilder().clearExiting().setState(expected);
    ask(request);
    assertThat(job.getRuns(0)).matches(it -> it.getState() == expected && it.getUnrenewed());
  }

  @Test
  void repeatedRequestsChangeNothing() {
    ask(daily("a1"));
    assertThat(ask(daily("a1"))).isEqualTo(Decision.GRANTED);
    end("a1", State.FAILED);
    end("a1", State.FAILED);
    assertThat(job.getRunsCount()).isOne();
    assertThat(job.getFailures()).isOne();
  }

  @ParameterizedTest
  @CsvSource({"FAILED, GRANTED", "LOST, GRANTED", "SUCCEEDED, REFUSED"})
  void anotherHostRetries(State result, Decision expected) {
    ask(daily("a1"));
    long turn = job.getTurn();
    assertThat(ask(daily("b1").setRetry(true))).isEqualTo(Decision.WAIT);
    now += HOUR;
    end("a1", result);
    assertThat(ask(daily("a2").setRetry(true))).isEqualTo(Decision.REFUSED);
    assertThat(ask(daily("b1").setRetry(true))).isEqualTo(expected);
    assertThat(job.getTurn()).isEqualTo(turn);
  }

  @Test
  void aRunByHandLeavesTheScheduleAlone() {
    ask(daily("a1"));
    assertThat(ask(daily("b1").setNow(true))).isEqualTo(Decision.REFUSED);
    end("a1", State.SUCCEEDED);
    now += 12 * HOUR;
    assertThat(ask(daily("b1").setNow(true))).isEqualTo(Decision.GRANTED);
    end("b1", State.SUCCEEDED);
    now += 12 * HOUR;
    assertThat(ask(daily("a2"))).isEqualTo(Decision.GRANTED);
  }

  @ParameterizedTest
  @CsvSource({"0, REFUSED", "1, GRANTED"})
  void onlyALostCronJobComesBack(int hours, Decision expected) {
    ask(daily("a1").setEvery(hours * HOUR));
    end("a1", State.LOST);
    assertThat(ask(daily("a1").setVerb(Verb.RENEW))).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"9, FAILED, 2", "10, FAILED, 1", "0, SUCCEEDED, 0"})
  void aSuccessOrTenMinutesOfServiceResetTheFailures(int minutes, State result, int failures) {
    ask(daily("a1").setEvery(0));
    end("a1", State.FAILED);
    ask(daily("a2").setEvery(0));
    now += minutes * 60_000L;
    end("a2", result);
    assertThat(job.getFailures()).isEqualTo(failures);
  }

  @ParameterizedTest
  @CsvSource({"0, 9, FAILING", "0, 10, LOST", "24, 9, LOST"})
  void aServiceThatIsLostTwiceWithinTenMinutesIsFailing(int hours, int minutes, JobStatus status) {
    ask(daily("a1").setEvery(hours * HOUR));
    end("a1", State.LOST);
    end("a1", State.LOST);
    assertThat(job.getFailures()).isZero();

    now += minutes * 60_000L;
    ask(daily("a2").setEvery(hours * HOUR).setNow(hours > 0));
    end("a2", State.LOST);

    assertThat(status()).isEqualTo(status);
  }

  private JobStatus status() {
    return JobStatus.of(job, now, ZoneOffset.UTC, false);
  }

  @Test
  void aMissingCommandIsAFailedRunThatLeavesTheTurnToOthers() {
    ask(daily("a1").setVerb(Verb.FAIL));
    ask(daily("a1").setVerb(Verb.FAIL));
    assertThat(status()).isEqualTo(JobStatus.FAILING);
    assertThat(job.getFailures()).isOne();

    assertThat(ask(daily("b1"))).isEqualTo(Decision.GRANTED);
    end("b1", State.SUCCEEDED);
    now += 24 * HOUR;
    ask(daily("a2").setVerb(Verb.FAIL));
    assertThat(status()).isEqualTo(JobStatus.FAILING);
    assertThat(ask(daily("b2"))).isEqualTo(Decision.GRANTED);
  }

  @Test
  void aStandbyWithoutTheCommandIsRecordedOnceAndDisturbsNothing() {
    ask(daily("a1").setEvery(0));
    now++;

    ask(daily("b1").setEvery(0).setVerb(Verb.FAIL));
    ask(daily("b2").setEvery(0).setVerb(Verb.FAIL));

    assertThat(job.getRunsList())
        .map(JobRun::getState)
        .containsExactly(State.RUNNING, State.FAILED);
    assertThat(ask(daily("a1").setVerb(Verb.RENEW))).isEqualTo(Decision.GRANTED);
  }

  @Test
  void onlyTheLatestEventsAreKeptUntilTheyAreDelivered() {
    ask(daily("a1"));
    for (int id = 1; id <= JobRules.MAX_UNDELIVERED + 2; id++) {
      var report =
          daily("x" + id).setVerb(Verb.REPORT).setDelivery(JobEvent.newBuilder().setId(id));
      ask(report);
      ask(report);
    }
    ask(daily("x").setVerb(Verb.DELIVERED).setDelivery(JobEvent.newBuilder().setId(4)));

    assertThat(job.getUndeliveredList()).map(JobEvent::getId).containsExactly(3L, 5L, 6L, 7L, 8L);
  }

  @Test
  void aPausedServiceStopsAndIsNotOverdue() {
    ask(daily("a1").setEvery(0));
    ask(daily("x").setVerb(Verb.PAUSE));
    assertThat(ask(daily("a1").setVerb(Verb.RENEW))).isEqualTo(Decision.REFUSED);
    assertThat(ask(daily("x").setVerb(Verb.REMOVE))).isEqualTo(Decision.REFUSED);
    end("a1", State.STOPPED);
    assertThat(ask(daily("b1").setEvery(0))).isEqualTo(Decision.WAIT);
    assertThat(JobRules.isOverdue(job, now + HOUR)).isFalse();
    ask(daily("x").setVerb(Verb.RESUME));
    assertThat(JobRules.isOverdue(job, now + HOUR)).isTrue();
  }

  @Test
  void aLaterLeaderByVoteWinsOverAClockThatIsAhead() {
    ask(daily("a1"));
    JobTable ahead =
        JobTable.of(List.of(job.toBuilder().setTerm(1).setIndex(9_000).setTimestamp(9).build()));
    JobTable later =
        JobTable.of(List.of(job.toBuilder().setTerm(2).setIndex(5_000).setTimestamp(5).build()));
    JobTable merged = ahead.merge(later).value();
    assertThat(merged.job("j").getTerm()).isEqualTo(2);
    assertThat(merged)
        .isEqualTo(later.merge(ahead).value())
        .isEqualTo(JobCodec.INSTANCE.decode(JobCodec.INSTANCE.encode(merged)));
    assertThat(merged.merge(later).value()).isSameAs(merged);
  }
}
