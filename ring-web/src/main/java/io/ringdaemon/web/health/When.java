package io.ringdaemon.web.health;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Locale;

/** A moment, past or future, as pages and messages word it, in UTC. */
public record When(Instant moment, Instant now) {
  private static final DateTimeFormatter UTC =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss 'UTC'").withZone(ZoneOffset.UTC);
  private static final DateTimeFormatter CLOCK =
      DateTimeFormatter.ofPattern("HH:mm:ss").withZone(ZoneOffset.UTC);
  private static final DateTimeFormatter DAY =
      DateTimeFormatter.ofPattern("MMM d, HH:mm", Locale.ENGLISH).withZone(ZoneOffset.UTC);

  public static When of(Instant moment, Instant now) {
    return new When(moment, now);
  }

  /** For how long something has lasted that began then. */
  public String age() {
    return Wording.age(Duration.between(moment, now));
  }

  /** The time of day; with the date if that is more than a day away. */
  public String clock() {
    return (Duration.between(moment, now).toDays() != 0 ? DAY : CLOCK).format(moment);
  }

  public String utc() {
    return UTC.format(moment);
  }

  /** By RFC 3339. */
  public String machine() {
    return moment.truncatedTo(ChronoUnit.SECONDS).toString();
  }

  /** As in {@code 3 min ago} or {@code in 2 h}. */
  public String relative() {
    return relative(Duration.between(moment, now));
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
    return when.clock() + " UTC (" + when.relative() + ")";
  }
}
