package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The answers have the form of systemd 252. The package's test-service asks a real one. */
class TimerScheduleTest {
  private static final Map<String, String> ANSWERS =
      Map.of(
          "Mon,Tue *-*-* 03:00:00",
          """
          Normalized form: Mon,Tue *-*-* 03:00:00
              Next elapse: Mon 2026-12-28 03:00:00 UTC
                 From now: 1 day 9h left
                 Iter. #2: Tue 2026-12-29 03:00:00 UTC
                 Iter. #3: Mon 2027-01-04 03:00:00 UTC
          """,
          "2026-12-28 05:00:00 UTC",
          """
          Normalized form: 2026-12-28 05:00:00 UTC
              Next elapse: Mon 2026-12-28 05:00:00 UTC
          """,
          "1h 5min",
          "Original: 1h 5min\n      μs: 3900000000\n   Human: 1h 5min\n");
  private static final String TWO_DAYS =
      "TimersCalendar={ OnCalendar=Mon,Tue *-*-* 03:00:00 ; next_elapse=(null) }\n";
  private static final String ONCE =
      "TimersCalendar={ OnCalendar=2026-12-28 05:00:00 UTC ; next_elapse=(null) }\n";

  private static Optional<TimerSchedule> of(String settings) {
    return TimerSchedule.of(
        "a.timer",
        command ->
            command.get(0).equals("systemctl")
                ? settings
                : Objects.requireNonNull(ANSWERS.get(command.get(command.size() - 1))));
  }

  @Test
  void thePeriodIsTheShortestPauseAndTheLongestIsNotOverdue() {
    TimerSchedule schedule = of(TWO_DAYS).orElseThrow();
    assertThat(schedule.shortest()).isEqualTo(Duration.ofDays(1));
    assertThat(schedule.overdue()).contains(Duration.ofDays(7).plusMinutes(1));
    assertThat(of(TWO_DAYS + ONCE).orElseThrow().shortest()).isEqualTo(Duration.ofHours(2));
  }

  @Test
  void anIntervalIsAPeriodButTheDelayAfterABootIsNot() {
    String boot = "TimersMonotonic={ OnBootUSec=1min ; next_elapse=0 }\n";
    TimerSchedule schedule =
        of(boot + "TimersMonotonic={ OnUnitActiveUSec=1h 5min ; next_elapse=0 }").orElseThrow();
    assertThat(schedule.shortest()).isEqualTo(Duration.ofMinutes(65));
    assertThat(schedule.overdue()).isEmpty();
    assertThat(of(boot + ONCE)).isEmpty();
  }

  @Test
  void aMissingTimerIsNamed() {
    assertThatThrownBy(() -> of("LoadState=not-found")).hasMessageContaining("no timer a.timer");
  }
}
