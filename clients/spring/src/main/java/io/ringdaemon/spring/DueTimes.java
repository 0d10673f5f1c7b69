package io.ringdaemon.spring;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.function.Function;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.support.SimpleTriggerContext;

/**
 * The time for which a call is due, and the one after it.
 *
 * <p>Spring doesn't tell a method for which time it is called. After a late call it goes on with
 * the first time that lies ahead, so a call stands for the latest time that has come.
 */
record DueTimes(Instant due, Optional<Instant> next) {
  /** A timer counts on another clock than the schedule does, so it can fire early. */
  private static final Duration MAX_EARLY = Duration.ofSeconds(1);

  /** A clock that says less was never set, and a daemon would take its time for malformed. */
  private static final Instant MIN_DUE = Instant.parse("1971-01-01T00:00:00Z");

  /** Empty if no time of the schedule has come yet. */
  static Optional<DueTimes> of(Trigger cron, Duration every, Clock clock) {
    Function<Instant, Optional<Instant>> after =
        time ->
            Optional.ofNullable(
                cron.nextExecution(new SimpleTriggerContext(Clock.fixed(time, clock.getZone()))));
    // With a period of a few seconds, a whole second would take a late call for the next one.
    Duration tenth = every.dividedBy(10);
    Instant now =
        clock
            .instant()
            .plus(tenth.compareTo(MAX_EARLY) < 0 ? tenth : MAX_EARLY)
            .truncatedTo(ChronoUnit.SECONDS);
    // Where clocks go back by half an hour, Spring's next time can lie in the past.
    return latest(after, now)
        .filter(MIN_DUE::isBefore)
        .map(due -> new DueTimes(due, after.apply(due).filter(due::isBefore)));
  }

  /** A trigger only looks ahead, so this steps back by doubling, and forward by halving. */
  private static Optional<Instant> latest(Function<Instant, Optional<Instant>> after, Instant now) {
    Function<Instant, Optional<Instant>> passed =
        time -> after.apply(time).filter(it -> !it.isAfter(now));
    long back = 1;
    while (passed.apply(now.minusSeconds(back)).isEmpty()) {
      back *= 2;
      if (back > now.getEpochSecond()) {
        return Optional.empty();
      }
    }
    for (long step = back / 2; step > 0; step /= 2) {
      if (passed.apply(now.minusSeconds(back - step)).isPresent()) {
        back -= step;
      }
    }
    return passed.apply(now.minusSeconds(back));
  }
}
