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
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.proto.JobSkip.Cause;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each due time has one run, a skip with its cause, or is missed. */
class DueTimesTest {
  private static final long YEAR = 365 * DAY;

  private final CronJob hourly = new CronJob(HOUR);
  private final CronJob daily = new CronJob(DAY);

  @Test
  void aLateRunDoesNotCostTheNextOne() {
    assertThat(hourly.once(START + 55 * MINUTE, hourly.call("a", START))).isEqualTo("runs");
    assertThat(hourly.once(START + HOUR, hourly.call("a", START + HOUR))).isEqualTo("runs");
    assertThat(hourly.skips()).isEmpty();
  }

  @Test
  void aLateInstanceRepeatsNeitherRunOfAnUnevenSchedule() {
    CronJob job = new CronJob(5 * MINUTE);
    long second = START + 5 * MINUTE;
    job.once(START, job.call("a", START, second));
    job.once(second, job.call("a", second, START + DAY));

    assertThat(job.once(START + HOUR, job.call("b", START, second))).isEqualTo("refused");
    assertThat(job.once(START + HOUR, job.call("b", second, START + DAY))).isEqualTo("refused");
    assertThat(job.status(START + DAY)).isEqualTo(JobStatus.HEALTHY);
    assertThat(job.status(START + DAY + 2 * MINUTE)).isEqualTo(JobStatus.OVERDUE);
  }

  @Test
  void aGapInAnUnevenScheduleIsNotCountedByItsShortestPause() {
    CronJob job = new CronJob(5 * MINUTE);
    job.once(START - DAY + 5 * MINUTE, job.call("a", START - DAY + 5 * MINUTE, START));
    job.once(START, job.call("a", START));
    job.once(START + DAY, job.call("a", START + DAY));

    assertThat(job.skips())
        .extracting(JobSkip::getCause, JobSkip::getFirstDue, JobSkip::getCount)
        .containsExactly(tuple(Cause.MISSED, START + 5 * MINUTE, 1L));
    assertThat(job.skips().get(0).getReason()).contains("uneven");
  }

  @Test
  void aProcessThatAsksAgainIsToldEachTimeAndRecordedOnce() {
    daily.once(START, daily.call("a", START));
    for (int hour = 1; hour < 24; hour++) {
      assertThat(daily.once(START + hour * HOUR, daily.call("a", START))).isEqualTo("skipped");
    }
    assertThat(daily.skips()).extracting(JobSkip::getCount).containsExactly(1L);
    assertThat(daily.once(START + DAY, daily.call("a", START + DAY))).isEqualTo("runs");
  }

  @Test
  void aWeekendIsNeitherOverdueNorMissedEvenAfterAnExtraRun() {
    long monday = START + 3 * DAY;
    daily.once(START, daily.call("a", START, monday));
    assertThat(daily.once(START + HOUR, daily.call("b").setNow(true))).isEqualTo("runs");
    assertThat(daily.status(monday + 4 * HOUR)).isEqualTo(JobStatus.HEALTHY);
    assertThat(daily.status(monday + 5 * HOUR)).isEqualTo(JobStatus.OVERDUE);
    assertThat(daily.once(monday - HOUR, daily.call("b", START, monday))).isEqualTo("refused");
    assertThat(daily.once(monday, daily.call("a", monday))).isEqualTo("runs");
    assertThat(daily.skips()).isEmpty();
  }

  @Test
  void eachDueTimeWithoutARunHasItsCause() {
    JobRequest.Builder slow = hourly.call("a", START);
    hourly.ask(slow);
    hourly.once(START + HOUR, hourly.call("a", START + HOUR));
    hourly.once(START + HOUR + 10 * MINUTE, hourly.call("b", START + HOUR));
    hourly.end(slow, State.SUCCEEDED);
    hourly.once(START + 4 * HOUR, hourly.call("a", START + 4 * HOUR));
    hourly.ask(hourly.call("a").setVerb(Verb.PAUSE));
    hourly.once(START + 6 * HOUR, hourly.call("a", START + 6 * HOUR));

    assertThat(hourly.skips())
        .extracting(JobSkip::getCause, JobSkip::getFirstDue, JobSkip::getLastDue, JobSkip::getCount)
        .containsExactly(
            tuple(Cause.PAUSED, START + 5 * HOUR, START + 6 * HOUR, 2L),
            tuple(Cause.MISSED, START + 2 * HOUR, START + 3 * HOUR, 2L),
            tuple(Cause.STILL_RUNNING, START + HOUR, START + HOUR, 1L));
  }

  @Test
  void aMissedDueTimeWarnsEvenIfTheNextComesBeforeTheJobIsOverdue() {
    CronJob job = new CronJob(MINUTE);
    job.once(START, job.call("a", START));
    assertThat(job.status(START + 2 * MINUTE)).isEqualTo(JobStatus.HEALTHY);
    job.once(START + 2 * MINUTE, job.call("a", START + 2 * MINUTE));
    assertThat(job.status(job.now)).isEqualTo(JobStatus.SKIPPED);
    job.once(START + 3 * MINUTE, job.call("a", START + 3 * MINUTE));
    assertThat(job.status(job.now + 11 * SECOND)).isEqualTo(JobStatus.HEALTHY);
  }

  @Test
  void skipsOfAShortPeriodDoNotRenewARunAndAreCountedLater() {
    CronJob job = new CronJob(SECOND);
    JobRequest.Builder slow = job.call("a", START);
    job.ask(slow);
    for (long due = START + SECOND; due <= START + 9 * SECOND; due += SECOND) {
      assertThat(job.once(due, job.call("b", due))).isEqualTo("skipped");
    }
    assertThat(job.writes).isEqualTo(2);
    job.now += 500;
    job.end(slow, State.SUCCEEDED);
    job.once(START + 10 * SECOND, job.call("b", START + 10 * SECOND));
    assertThat(job.skips())
        .extracting(JobSkip::getCause, JobSkip::getCount)
        .containsExactly(tuple(Cause.STILL_RUNNING, 9L));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 6, 12, 19})
  void instancesInTwoTimeZonesRunOnceADayAndTheSecondIsTold(int hoursApart) {
    for (long due = START; due < START + 5 * DAY; due += DAY) {
      long other = due + hoursApart * HOUR;
      assertThat(daily.once(due, daily.call("a", due))).isEqualTo("runs");
      assertThat(daily.once(other, daily.call("b", other))).isEqualTo("skipped");
    }
    assertThat(daily.skips()).hasSize(5).allMatch(it -> it.getReason().contains("time zone"));
    assertThat(daily.status(daily.now)).as("no run is lost").isEqualTo(JobStatus.HEALTHY);
  }

  @Test
  void aDailyJobThatMovesToAnyHourRunsWithin28HoursOrWarns() {
    for (int hours = 1; hours < 48; hours++) {
      CronJob job = new CronJob(DAY);
      job.once(START, job.call("old", START));
      long due = START + hours * HOUR;
      boolean warns = job.status(due).warns(job.job);
      boolean runs = job.once(due, job.call("new", due)).equals("runs");
      warns |= job.status(due).warns(job.job);

      assertThat(warns)
          .as("%d h after the last run", hours)
          .isEqualTo((runs ? hours : hours + 24) > 28);
      assertThat(job.once(due + DAY, job.call("new", due + DAY))).isEqualTo("runs");
      assertThat(job.status(due + 2 * DAY)).isEqualTo(JobStatus.HEALTHY);
    }
  }

  private String shop(String process, long every, long due) {
    JobRequest.Builder call = hourly.call(process, due, due + every).setEvery(every);
    call.getRunBuilder().setApplication("shop");
    return hourly.once(due, call);
  }

  @ParameterizedTest
  @CsvSource({"1, 24", "24, 1"})
  void aDeployThatChangesThePeriodRunsADueTimeOnceWithoutAConflict(long before, long after) {
    shop("old", before * HOUR, START - before * HOUR);

    assertThat(shop("new", after * HOUR, START)).isEqualTo("runs");
    assertThat(shop("old", before * HOUR, START)).isEqualTo("refused");
    assertThat(hourly.status(START + after * HOUR)).isEqualTo(JobStatus.HEALTHY);
    assertThat(hourly.skips()).isEmpty();
  }

  @Test
  void aLongerPeriodWhoseFirstTimeComesTooSoonIsASkip() {
    shop("old", HOUR, START);

    assertThat(shop("new", DAY, START + 20 * MINUTE)).isEqualTo("skipped");
    assertThat(hourly.status(hourly.now)).isEqualTo(JobStatus.SKIPPED);
  }

  @Test
  void twoPeriodsInOneProcessAreAConflict() {
    shop("both", HOUR, START);

    assertThat(shop("both", DAY, START)).isEqualTo("skipped");
    assertThat(hourly.status(START)).isEqualTo(JobStatus.CONFLICT);
  }

  @Test
  void aCronLineWithALongerPeriodRunsOnceTheOldTurnIsOver() {
    hourly.once(START, hourly.call("a"));

    assertThat(hourly.once(START + HOUR, hourly.call("a").setEvery(DAY))).isEqualTo("runs");
    assertThat(hourly.once(START + 2 * HOUR, hourly.call("b").setEvery(DAY))).isEqualTo("refused");
  }

  /** The daemon is in UTC, so it knows nothing of the change. */
  @ParameterizedTest
  @CsvSource({
    "Europe/Berlin, 2027-03-27",
    "Europe/Berlin, 2027-10-30",
    "America/New_York, 2027-03-13",
    "America/New_York, 2027-11-06"
  })
  void daylightSavingInTheCallersZoneNeitherSkipsNorRepeatsARun(ZoneId zone, LocalDate day) {
    for (int hours : new int[] {1, 2, 3, 6, 24}) {
      CronJob job = new CronJob(hours * HOUR);
      List<Long> times =
          IntStream.range(0, 96 / hours)
              .mapToObj(i -> day.atTime(1, 0).plusHours((long) i * hours).atZone(zone))
              .map(time -> time.toInstant().toEpochMilli())
              .distinct()
              .toList();
      for (int i = 0; i < times.size() - 1; i++) {
        long due = times.get(i);
        long next = times.get(i + 1);
        assertThat(job.once(due, job.call("a", due, next)))
            .as("every %dh", hours)
            .isEqualTo("runs");
        assertThat(job.once(next - MINUTE, job.call("b", due, next))).isEqualTo("refused");
        assertThat(job.status(next)).isEqualTo(JobStatus.HEALTHY);
      }
      assertThat(job.skips()).isEmpty();
    }
  }

  /** Without other clocks to compare, as on etcd. The jump lasts for three periods. */
  @ParameterizedTest
  @CsvSource({"1, 0", "-1, 0", "0, 1", "0, -1", "1, 1", "-1, -1"})
  void aClockThatJumpsByAYearAndBackNeitherSilencesNorRepeatsTheJob(int caller, int leader) {
    for (int hour = 0; hour < 9; hour++) {
      long jump = hour / 3 == 1 ? YEAR : 0;
      long due = START + hour * HOUR + caller * jump;
      long now = START + hour * HOUR + leader * jump;
      assertThat(hourly.once(now, hourly.call("a", due))).as("hour %d", hour).isEqualTo("runs");
      if (jump > 0 && caller != leader && leader <= 0) {
        assertThat(hourly.answer.getWarning()).contains("clocks");
      }
      assertThat(hourly.once(now + MINUTE, hourly.call("b", due))).isEqualTo("refused");
      assertThat(hourly.status(now + HOUR)).isEqualTo(JobStatus.HEALTHY);
      assertThat(hourly.status(now + 2 * HOUR)).isEqualTo(JobStatus.OVERDUE);
    }
    assertThat(hourly.answer.getWarning()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {YEAR, -YEAR, 2 * HOUR, -3 * HOUR})
  void oneInstanceWithAWrongClockCausesNoSecondRunAndNoGap(long off) {
    hourly.once(START, hourly.call("a", START));
    for (int hour = 1; hour < 12; hour++) {
      long due = START + hour * HOUR;
      JobRequest.Builder right = hourly.call("a", due);
      JobRequest.Builder wrong = hourly.call("b", due + off);
      assertThat(hourly.once(due, hour % 3 == 0 ? right : wrong)).isEqualTo("runs");
      assertThat(hourly.once(due + SECOND, hour % 3 == 0 ? wrong : right)).isEqualTo("refused");
    }
    assertThat(hourly.skips()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {YEAR, -YEAR})
  void dueTimesStillCountIfMostClocksShowThatTheLeadersIsWrong(long ahead) {
    hourly.once(START + 55 * MINUTE, hourly.call("a", START));
    JobRequest.Builder request = hourly.call("a", START + HOUR);
    request.getRunBuilder().setClockAhead(ahead);
    assertThat(hourly.once(START + HOUR + ahead, request)).isEqualTo("runs");
    assertThat(hourly.answer.getWarning()).isEmpty();
    assertThat(hourly.skips()).isEmpty();
  }

  /** Stores a run as a release did that knew no due times: with the fields that it didn't know. */
  private void grantByOlderLeader(long time, JobRequest.Builder request) {
    JobRun.Builder run =
        request.getRunBuilder().setEpoch(time).setBegan(time).setState(State.BEGUN);
    hourly.job = hourly.job.toBuilder().setIndex(time).setTurn(time).addRuns(0, run).build();
  }

  @Test
  void aTurnWithoutADueTimeIsNotRepeatedForItsDueTime() {
    hourly.once(START, hourly.call("a", START));
    grantByOlderLeader(START + HOUR, hourly.call("b"));

    assertThat(hourly.once(START + HOUR + SECOND, hourly.call("a", START + HOUR)))
        .isEqualTo("refused");
    assertThat(JobStatus.nextDue(hourly.job)).isEmpty();
    assertThat(hourly.once(START + 2 * HOUR, hourly.call("a", START + 2 * HOUR))).isEqualTo("runs");
    assertThat(hourly.skips()).isEmpty();
  }

  @Test
  void aDueTimeThatAnOlderLeaderStoredCountsUnlessItWasAhead() {
    hourly.once(START, hourly.call("a", START));
    grantByOlderLeader(START + 90 * MINUTE, hourly.call("b", START + HOUR));
    assertThat(hourly.once(START + 2 * HOUR, hourly.call("a", START + 2 * HOUR))).isEqualTo("runs");

    grantByOlderLeader(START + 3 * HOUR, hourly.call("b", START + 4 * HOUR));
    assertThat(hourly.once(START + 4 * HOUR, hourly.call("a", START + 4 * HOUR))).isEqualTo("runs");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTurnThatIsGivenBackIsFreeOnce(boolean withDueTimes) {
    long due = START + HOUR;
    hourly.once(START, withDueTimes ? hourly.call("a", START) : hourly.call("a"));
    JobRequest.Builder cancelled = withDueTimes ? hourly.call("a", due) : hourly.call("a");
    hourly.now = due;
    hourly.ask(cancelled);
    JobRequest.Builder giveBack = cancelled.clone();
    giveBack.getRunBuilder().setUnstarted(true);
    hourly.end(giveBack, State.STOPPED);

    assertThat(hourly.ask(cancelled)).as("its delayed request").isEqualTo("refused");
    assertThat(hourly.status(due + SECOND)).isEqualTo(JobStatus.HEALTHY);
    assertThat(hourly.status(due + MINUTE)).as("if nobody takes it").isEqualTo(JobStatus.STOPPED);
    JobRequest.Builder next = withDueTimes ? hourly.call("a", due) : hourly.call("a");
    assertThat(hourly.ask(next)).isEqualTo("runs");
    assertThat(hourly.status(due + MINUTE)).isEqualTo(JobStatus.HEALTHY);
    hourly.end(next, State.SUCCEEDED);
    hourly.end(giveBack, State.STOPPED);
    assertThat(hourly.ask(hourly.call("b"))).isEqualTo("refused");
    assertThat(hourly.skips()).isEmpty();
  }
}
