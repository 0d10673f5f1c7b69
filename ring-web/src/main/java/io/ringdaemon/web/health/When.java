package io.ringdaemon.web.health;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Locale;

/**
 * A moment as pages show it, in UTC.
 *
 * @param age for how long something has lasted that began then
 * @param relative as in {@code 3 min ago} or {@code in 2 h}
 * @param clock time of day; with the date if that is more than a day away
 * @param machine RFC 3339
 */
public record When(String age, String relative, String clock, String utc, String machine) {
  private static final DateTimeFormatter UTC =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss 'UTC'").withZone(ZoneOffset.UTC);
  private static final DateTimeFormatter CLOCK =
      DateTimeFormatter.ofPattern("HH:mm:ss").withZone(ZoneOffset.UTC);
  private static final DateTimeFormatter DAY =
      DateTimeFormatter.ofPattern("MMM d, HH:mm", Locale.ENGLISH).withZone(ZoneOffset.UTC);

  public static When of(Instant moment, Instant now) {
    Duration age = Duration.between(moment, now);
    return new When(
        Wording.age(age),
        relative(age),
        (age.toDays() != 0 ? DAY : CLOCK).format(moment),
        UTC.format(moment),
        moment.truncatedTo(ChronoUnit.SECONDS).toString());
  }

  /** A negative {@code age} is in the future. */
  public static String relative(Duration age) {
    return age.negated().toSeconds() > 0
        ? "in " + Wording.age(age.negated())
        : Wording.age(age) + " ago";
  }

  /** In a sentence: {@code 09:01:07 UTC (3 min ago)}. */
  public static String at(Instant moment, Instant now) {
    When when = of(moment, now);
    return when.clock + " UTC (" + when.relative + ")";
  }
}
