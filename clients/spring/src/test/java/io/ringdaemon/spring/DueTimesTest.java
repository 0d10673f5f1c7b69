package io.ringdaemon.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.client.FakeJobs;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.scheduling.support.SimpleTriggerContext;

/** Due times in virtual time, beside the times at which Spring's own trigger fires. */
final class DueTimesTest {
  private static final Duration DAY = Duration.ofDays(1);

  /** An instance whose schedule has no zone, so that the zone of its clock counts. */
  private record Instance(CronTrigger trigger, Duration every, ZoneId zone) {
    Instance(String cron, Duration every, String zone) {
      this(new CronTrigger(cron), every, ZoneId.of(zone));
    }

    Optional<DueTimes> call(Instant now) {
      return DueTimes.of(trigger, every, Clock.fixed(now, zone));
    }

    List<Instant> ticks(Instant from, Duration length) {
      List<Instant> ticks = new ArrayList<>();
      SimpleTriggerContext context = new SimpleTriggerContext(Clock.fixed(from, zone));
      for (Instant tick = trigger.nextExecution(context);
          tick.isBefore(from.plus(length));
          tick = trigger.nextExecution(context)) {
        assertThat(ticks).doesNotContain(tick);
        ticks.add(tick);
        context.update(tick, tick, tick);
      }
      return ticks;
    }
  }

  /** The clocks of Lord Howe change by half an hour, and those of Santiago at midnight. */
  @ParameterizedTest
  @CsvSource({
    "Europe/Berlin,2027-03-28",
    "Europe/Berlin,2027-10-31",
    "America/New_York,2027-03-14",
    "America/New_York,2027-11-07",
    "Australia/Lord_Howe,2026-10-04",
    "America/Santiago,2025-04-06",
    "America/Santiago,2025-09-07"
  })
  void anEarlyOrLateCallIsDueAtItsTickWhenTheClocksChange(String zone, String day) {
    for (String cron :
        List.of("0 30 2 * * *", "0 30 1 * * *", "@daily", "@hourly", "0 0,5 9 * * MON-FRI")) {
      Instance instance = new Instance(cron, Duration.ofMinutes(5), zone);
      List<Instant> ticks =
          instance.ticks(Instant.parse(day + "T00:00:00Z").minus(DAY), DAY.multipliedBy(4));
      assertThat(ticks).hasSizeGreaterThan(1);
      for (int i = 1; i < ticks.size(); i++) {
        Instant due = ticks.get(i - 1);
        Instant next = ticks.get(i);
        Instant halfway = due.plus(Duration.between(due, next).dividedBy(2));
        for (Instant now : List.of(due.minusSeconds(1), due, halfway, next.minusMillis(1_001))) {
          assertThat(instance.call(now))
              .as("%s at %s", cron, now)
              .contains(new DueTimes(due, Optional.of(next)));
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "* * * * * *,PT1S,2027-01-01T12:00:00.800Z,2027-01-01T12:00:00Z",
    "* * * * * *,PT1S,2027-01-01T12:00:00.950Z,2027-01-01T12:00:01Z",
    "0 0-5 9 * * *,PT1M,2027-01-01T12:00:00Z,2027-01-01T09:05:00Z",
    "* * * * 1 *,PT1S,2027-12-01T00:00:00Z,2027-01-31T23:59:59Z",
    "0 0 0 29 2 *,P366D,2027-12-01T00:00:00Z,2024-02-29T00:00:00Z",
    "0 0 0 30 2 *,P366D,2027-12-01T00:00:00Z,",
    "@hourly,PT1H,1970-02-01T00:00:00Z,"
  })
  void aCallStandsForTheLatestTime(String cron, Duration every, Instant now, Instant due) {
    assertThat(new Instance(cron, every, "UTC").call(now).map(DueTimes::due))
        .isEqualTo(Optional.ofNullable(due));
  }

  /** Spring's trigger stays at 01:00 in that night. */
  @Test
  void theNextTimeIsNeverMalformed() {
    Instant due = Instant.parse("2026-04-04T14:00:00Z");
    DueTimes times =
        new Instance("@hourly", Duration.ofHours(1), "Australia/Lord_Howe").call(due).orElseThrow();
    assertThat(times.due()).isEqualTo(due);
    assertThat(times.next().orElse(Instant.MAX)).isAfter(due);
  }

  /** The times of the runs in UTC, if each instance calls at each of its ticks for three days. */
  private static List<String> runs(String firstDay, Instance... instances) throws Exception {
    TreeMap<Instant, DueTimes> calls = new TreeMap<>();
    for (int i = 0; i < instances.length; i++) {
      Instant from = Instant.parse(firstDay + "T00:00:00Z");
      for (Instant tick : instances[i].ticks(from, DAY.multipliedBy(3))) {
        Instant now = tick.plusSeconds(10L * i);
        calls.put(now, instances[i].call(now).orElseThrow());
      }
    }
    List<String> runs = new ArrayList<>();
    var once = new FakeJobs().once("report", instances[0].every());
    for (DueTimes call : calls.values()) {
      once.run(
          call.due(),
          call.next().orElseThrow(),
          () -> runs.add(call.due().atZone(ZoneOffset.UTC).toString().substring(8, 16)));
    }
    return runs;
  }

  @Test
  void aDailyJobRunsOnceOnTheShortAndTheLongDay() throws Exception {
    Instance morning = new Instance("0 0 9 * * *", DAY, "Europe/Berlin");
    assertThat(runs("2027-03-27", morning, morning))
        .containsExactly("27T08:00", "28T07:00", "29T07:00");
    assertThat(runs("2027-10-30", morning, morning))
        .containsExactly("30T07:00", "31T08:00", "01T08:00");
  }

  @Test
  void springLeavesOutTheMissingHourAndTheRepeatedOneRunsOnce() throws Exception {
    Instance night = new Instance("0 30 2 * * *", DAY, "Europe/Berlin");
    assertThat(runs("2027-03-27", night, night)).containsExactly("27T01:30", "29T00:30");
    assertThat(night.ticks(Instant.parse("2027-10-31T00:00:00Z"), DAY)).hasSize(2);
    assertThat(runs("2027-10-30", night, night))
        .containsExactly("30T00:30", "31T00:30", "01T01:30");
  }

  @Test
  void instancesInTwoZonesRunADailyJobOnceADay() throws Exception {
    assertThat(
            runs(
                "2027-03-13",
                new Instance("0 0 9 * * *", DAY, "America/New_York"),
                new Instance("0 0 9 * * *", DAY, "Europe/Berlin")))
        .containsExactly("13T08:00", "14T08:00", "15T08:00");
  }
}
