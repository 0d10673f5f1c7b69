package io.ringdaemon.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.scheduling.annotation.Scheduled;

final class ScheduledJobTest {
  abstract static class Methods {
    @RunOnce("a")
    @Scheduled(fixedRate = 5, timeUnit = TimeUnit.MINUTES)
    abstract void rate();

    @RunOnce("a")
    @Scheduled(fixedDelay = 2_000)
    abstract void delay();

    @RunOnce("a")
    @Scheduled(fixedDelayString = "${pause}")
    abstract void placeholder();

    @RunOnce("a")
    @Scheduled(fixedRateString = "3", timeUnit = TimeUnit.HOURS)
    abstract void text();

    @RunOnce("a")
    @Scheduled(cron = "0 0 3,22 * * MON-FRI")
    abstract void uneven();

    @RunOnce("a")
    @Scheduled(cron = "@monthly")
    abstract void monthly();

    @RunOnce("a")
    @Scheduled(cron = "0 0 0 29 2 *")
    abstract void leapDay();

    @RunOnce("a")
    @Scheduled(cron = "-")
    abstract void disabled();

    @RunOnce(value = "a", every = "2d")
    @Scheduled(fixedRate = 100)
    abstract void throttled();

    @RunOnce("a")
    @Scheduled(fixedRate = 100)
    abstract void tooFast();

    @RunOnce(value = "a", every = "often")
    abstract void noDuration();

    @RunOnce("a")
    abstract void unscheduled();

    @RunOnce("a")
    @Scheduled(initialDelay = 1)
    abstract void oneTime();

    @RunOnce(value = "daily report", every = "1d")
    abstract void badName();

    @RunOnce(value = "a", every = "1d")
    abstract String result();

    @RunOnce(value = "a", every = "1d")
    final void cannotBeOverridden() {}

    @RunOnce("a")
    @Scheduled(cron = "#{@schedule}")
    abstract void expression();
  }

  private static ScheduledJob job(String name) throws NoSuchMethodException {
    Method method = Methods.class.getDeclaredMethod(name);
    return ScheduledJob.of(
        method,
        method.getAnnotation(RunOnce.class),
        new MockEnvironment().withProperty("pause", "90s"));
  }

  @ParameterizedTest
  @CsvSource({
    "rate,PT5M",
    "delay,PT2S",
    "placeholder,PT90S",
    "text,PT3H",
    "uneven,PT5H",
    "monthly,P28D",
    "leapDay,P366D",
    "disabled,PT1S",
    "throttled,P2D"
  })
  void thePeriodIsTheShortestPauseOfTheSchedule(String method, Duration period) throws Exception {
    assertThat(job(method).every()).isEqualTo(period);
  }

  @ParameterizedTest
  @CsvSource({
    "tooFast,PT0.1S,from 1s to 366d",
    "noDuration,often,from 1s to 366d",
    "unscheduled,one @Scheduled,every =",
    "oneTime,doesn't repeat,every =",
    "badName,daily report,128 letters",
    "expression,#{@schedule},every =",
    "result,can't intercept,return void",
    "cannotBeOverridden,can't intercept,nor final"
  })
  void aMistakeIsNamedWithTheNextStep(String method, String cause, String step) {
    assertThatThrownBy(() -> job(method)).hasMessageContainingAll("Methods." + method, cause, step);
  }
}
