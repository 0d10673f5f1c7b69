package io.ringdaemon.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.LocalDateTime;
import java.util.Set;
import java.util.regex.Pattern;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.PropertyResolver;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.scheduling.support.CronExpression;

/**
 * The cron job that stands for a method with {@link RunOnce}.
 *
 * @param followsCron whether its calls have due times. An explicit period may throttle on purpose
 * @param scheduler the qualifier of the method's scheduler; empty for the default one
 */
record ScheduledJob(
    Method method, String name, Duration every, boolean followsCron, String scheduler) {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@:-]{0,127}");
  private static final Duration MIN_PERIOD = Duration.ofSeconds(1);
  private static final Duration MAX_PERIOD = Duration.ofDays(366);
  private static final String GIVE_PERIOD =
      "Give @RunOnce a period from 1s to 366d, as in every = \"1h\".";

  /** Fixed, because all instances must arrive at the same period whenever they start. */
  private static final LocalDateTime CRON_START = LocalDateTime.of(2024, 1, 1, 0, 0);

  private static final int MAX_CRON_STEPS = 1_000;

  /** Throws {@link SetupException} for what would otherwise fail only at the first run. */
  static ScheduledJob of(Method method, RunOnce once, PropertyResolver properties) {
    String where = where(method);
    if (method.getReturnType() != void.class
        || (method.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL)) != 0) {
      throw new SetupException(
          where + " can't intercept this method.",
          "Make it return void, and neither private, static nor final.");
    }
    String name = properties.resolvePlaceholders(once.value());
    if (!NAME.matcher(name).matches()) {
      throw new SetupException(
          "%s has the invalid name \"%s\".".formatted(where, name),
          "Use up to 128 letters, digits and characters of ._@:- and begin with a letter or digit.");
    }
    Set<Scheduled> schedules =
        AnnotatedElementUtils.getMergedRepeatableAnnotations(
            method, Scheduled.class, Schedules.class);
    Duration every;
    try {
      every =
          once.every().isEmpty()
              ? shortestPause(schedules, properties)
              : DurationStyle.detectAndParse(properties.resolveRequiredPlaceholders(once.every()));
    } catch (IllegalArgumentException | DateTimeException | ArithmeticException e) {
      throw new SetupException(where + " has no period: " + e.getMessage(), GIVE_PERIOD, e);
    }
    if (every.compareTo(MIN_PERIOD) < 0 || every.compareTo(MAX_PERIOD) > 0) {
      throw new SetupException("%s has the period %s.".formatted(where, every), GIVE_PERIOD);
    }
    return new ScheduledJob(
        method,
        name,
        every,
        once.every().isEmpty() && schedules.stream().anyMatch(it -> !it.cron().isEmpty()),
        schedules.stream().map(Scheduled::scheduler).findFirst().orElse(""));
  }

  /** The subject of a message about the method. */
  static String where(Method method) {
    return "@RunOnce on %s.%s".formatted(method.getDeclaringClass().getName(), method.getName());
  }

  private static Duration shortestPause(Set<Scheduled> schedules, PropertyResolver properties) {
    if (schedules.size() != 1) {
      throw new IllegalArgumentException("it needs exactly one @Scheduled to take it from.");
    }
    Scheduled schedule = schedules.iterator().next();
    String cron = properties.resolveRequiredPlaceholders(schedule.cron());
    if (cron.equals(Scheduled.CRON_DISABLED)) {
      return MIN_PERIOD;
    }
    if (!cron.isEmpty()) {
      return shortestPause(CronExpression.parse(cron));
    }
    long number = Math.max(schedule.fixedRate(), schedule.fixedDelay());
    if (number >= 0) {
      return Duration.of(number, schedule.timeUnit().toChronoUnit());
    }
    String text =
        properties.resolveRequiredPlaceholders(
            schedule.fixedRateString() + schedule.fixedDelayString());
    if (text.isEmpty()) {
      throw new IllegalArgumentException("its @Scheduled doesn't repeat.");
    }
    return DurationFormatterUtils.detectAndParse(
        text, DurationFormat.Unit.fromChronoUnit(schedule.timeUnit().toChronoUnit()));
  }

  private static Duration shortestPause(CronExpression cron) {
    Duration shortest = MAX_PERIOD;
    LocalDateTime last = cron.next(CRON_START);
    for (int step = 0; step < MAX_CRON_STEPS && last != null; step++) {
      LocalDateTime next = cron.next(last);
      if (next != null && Duration.between(last, next).compareTo(shortest) < 0) {
        shortest = Duration.between(last, next);
      }
      last = next;
    }
    return shortest;
  }
}
