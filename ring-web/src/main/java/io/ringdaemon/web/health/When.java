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
 * @param age how long ago it was
 * @param clock time of day; with the date if that was more than a day ago
 * @param machine RFC 3339
 */
public record When(String age, String clock, String utc, String machine) {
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
        (age.toDays() > 0 ? DAY : CLOCK).format(moment),
        UTC.format(moment),
        moment.truncatedTo(ChronoUnit.SECONDS).toString());
  }

  /** In a sentence: {@code 09:01:07 UTC (3 min ago)}. */
  public static String at(Instant moment, Instant now) {
    When when = of(moment, now);
    return when.clock + " UTC (" + when.age + " ago)";
  }
}
