package io.ringdaemon.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.proto.JobSkip.Cause;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each turn of a cron job has a run or a skip. */
class TurnsTest {
  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final long DAY = 24 * HOUR;

  private Job job = JobTable.EMPTY.job("j");
  private long now = 1_800_000_000_000L;
  private boolean silent;
  private int holders;

  private JobRequest.Builder line(String host, long every) {
    return JobRequest.newBuilder()
        .setName("j")
        .setEvery(every)
        .setRun(JobRun.newBuilder().setNode(host).setHolder("h" + holders++).setState(State.BEGUN));
  }

  private JobRequest.Builder lasting(String host, long every) {
    JobRequest.Builder request = line(host, every);
    request.getRunBuilder().setState(State.RUNNING);
    return request;
  }

  private String ask(JobRequest.Builder request) {
    JobResult result = JobRules.apply(job, request.build(), now, silent);
    job = result.getJob();
    if (result.getDecision() == Decision.GRANTED) {
      return "runs";
    }
    return result.getSkipped() ? "skipped" : "elsewhere";
  }

  @Test
  void theOtherHostsOfATurnLeaveNoSkipEvenIfTheyAreLate() {
    assertThat(ask(line("a", DAY))).isEqualTo("runs");
    assertThat(ask(line("b", DAY))).isEqualTo("elsewhere");
    now += 3 * HOUR;
    assertThat(ask(line("c", DAY))).isEqualTo("elsewhere");
    assertThat(job.getSkipsList()).isEmpty();
    now += 2 * HOUR;
    assertThat(ask(line("d", DAY))).isEqualTo("skipped");
    assertThat(job.getSkips(0).getReason())
        .isEqualTo("The job has had its turn on a 5h earlier. With --every=24h, a turn lasts 20h.");
  }

  @Test
  void aFrequentLineIsStillThrottledAndItsSkipsAreOneEntry() {
    for (int minute = 0; minute <= 50; minute++, now += MINUTE) {
      assertThat(ask(line("a", HOUR))).isEqualTo(minute % 50 == 0 ? "runs" : "skipped");
      assertThat(ask(line("b", HOUR))).isNotEqualTo("runs");
    }
    assertThat(job.getSkipsList())
        .extracting(JobSkip::getCause, JobSkip::getCount)
        .containsExactly(tuple(Cause.TOO_SOON, 49L));
  }

  @ParameterizedTest
  @CsvSource({"1, one with --every=1h", "0, a service"})
  void aLineThatLosesToAnotherOfItsNameIsAConflict(int hours, String other) {
    ask(lasting("a", hours * HOUR));
    assertThat(ask(line("b", DAY))).isEqualTo("skipped");
    assertThat(job.getSkips(0).getCause()).isEqualTo(Cause.CONFLICT);
    assertThat(job.getSkips(0).getReason()).contains("--every=24h", other);
  }

  @Test
  void aRunFromATerminalHoldsUpOtherTerminalsButNotTheSchedule() {
    assertThat(ask(line("a", DAY).setByHand(true))).isEqualTo("runs");
    assertThat(ask(line("b", DAY))).isEqualTo("elsewhere");
    now += HOUR;
    assertThat(ask(line("b", DAY).setByHand(true))).isEqualTo("elsewhere");
    assertThat(ask(line("b", DAY).setNow(true))).isEqualTo("runs");
    now += 11 * HOUR;
    assertThat(ask(line("a", DAY))).isEqualTo("runs");
    now += HOUR;
    assertThat(ask(line("b", DAY))).isEqualTo("elsewhere");
  }

  @Test
  void aRunThatGoesOnAndAPauseSkipTurnsAndExplainTheGap() {
    JobRequest.Builder first = lasting("a", HOUR);
    ask(first);
    now += HOUR;
    assertThat(ask(line("b", HOUR))).isEqualTo("skipped");
    first.setVerb(Verb.END).getRunBuilder().setState(State.SUCCEEDED);
    ask(first);
    ask(line("x", 0).setVerb(Verb.PAUSE));
    now += HOUR;
    assertThat(ask(line("b", HOUR))).isEqualTo("skipped");
    ask(line("x", 0).setVerb(Verb.RESUME));
    assertThat(JobRules.isOverdue(job, now + HOUR)).isFalse();
    now += HOUR;
    assertThat(ask(line("b", HOUR))).isEqualTo("runs");
    assertThat(job.getSkipsList())
        .map(JobSkip::getCause)
        .containsExactly(Cause.PAUSED, Cause.STILL_RUNNING);
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "4, 0"})
  void turnsForWhichNobodyAskedAreRecordedWithTheNextRun(int overdueDays, int skips) {
    long first = now;
    ask(line("a", DAY).setOverdue(overdueDays * DAY));
    now += 3 * DAY;
    ask(line("a", DAY));
    assertThat(job.getSkipsList())
        .extracting(JobSkip::getCause, JobSkip::getCount, JobSkip::getFirst, JobSkip::getLast)
        .hasSize(skips)
        .allMatch(tuple(Cause.MISSED, 2L, first + DAY, first + 2 * DAY)::equals);
  }

  @Test
  void aTurnThatAWrongClockDatedLeavesASkip() {
    ask(line("a", MINUTE));
    now -= 4 * MINUTE;
    assertThat(ask(line("b", MINUTE))).isEqualTo("skipped");
    assertThat(job.getSkips(0).getReason()).contains("clocks");
  }

  @Test
  void skipsDoNotPutOffTheEndOfASilentRun() {
    ask(lasting("a", 0));
    ask(line("b", 1_000));
    Job before = job;
    now += 9_000;
    assertThat(ask(line("b", 1_000))).isEqualTo("skipped");
    silent = true;
    now += MINUTE;
    ask(line("b", HOUR).setWaited(HOUR));
    assertThat(job).isEqualTo(before);
  }

  /** Two hosts have the line "0 first-23/hours * * *" on the days around a change. */
  @ParameterizedTest
  @CsvSource({
    "Europe/Berlin, 2027-03-27",
    "Europe/Berlin, 2027-10-30",
    "America/New_York, 2027-03-13",
    "America/New_York, 2027-11-06"
  })
  void daylightSavingNeitherSkipsNorRepeatsARun(ZoneId zone, LocalDate day) {
    for (int hours : new int[] {1, 2, 3, 4, 6, 24}) {
      for (int first = 0; first < Math.min(hours, 2); first++) {
        job = JobTable.EMPTY.job("j");
        ZonedDateTime start = day.atStartOfDay(zone);
        for (var at = start; at.isBefore(start.plusDays(3)); at = at.plusHours(1)) {
          boolean repeated = hours > 1 && !at.equals(at.withEarlierOffsetAtOverlap());
          if (at.getHour() % hours == first && !repeated) {
            now = at.toInstant().toEpochMilli();
            long shift = DaylightSaving.shift(zone, now, hours * HOUR);
            String what = "every %dh at %s".formatted(hours, at);
            assertThat(!job.getRemoved() && JobRules.isOverdue(job, now - shift))
                .as(what)
                .isFalse();
            assertThat(ask(line("a", hours * HOUR).setShift(shift))).as(what).isEqualTo("runs");
            now += 30_000;
            assertThat(ask(line("b", hours * HOUR).setShift(shift)))
                .as(what)
                .isEqualTo("elsewhere");
          }
        }
        assertThat(job.getSkipsList()).isEmpty();
      }
    }
  }

  @Test
  void onlyOneHolderMayReportAVersion() {
    ask(line("a", DAY));
    JobRequest.Builder report = line("a", 0).setVerb(Verb.REPORT).setEvent("failure");
    assertThat(ask(report)).isEqualTo("runs");
    job = job.toBuilder().setIndex(1).build();
    assertThat(ask(report)).as("its answer was lost").isEqualTo("runs");
    assertThat(ask(line("b", 0).setVerb(Verb.REPORT).setEvent("failure"))).isEqualTo("elsewhere");
  }
}
