package io.ringdaemon.job;

import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;

/** Cron follows local time, so twice a year a period is shorter or longer. Pure. */
public final class DaylightSaving {
  private DaylightSaving() {}

  /**
   * By how many milliseconds local time was put forward or back during the period that ends at
   * {@code now}. 0 for periods that aren't longer than that: cron keeps their pace.
   */
  public static long shift(ZoneId zone, long now, long every) {
    ZoneOffsetTransition change = zone.getRules().previousTransition(Instant.ofEpochMilli(now + 1));
    if (change == null) {
      return 0;
    }
    long shift = change.getDuration().abs().toMillis();
    long since = now - change.getInstant().toEpochMilli();
    return every > shift && since <= Turns.latest(every) + shift ? shift : 0;
  }
}
