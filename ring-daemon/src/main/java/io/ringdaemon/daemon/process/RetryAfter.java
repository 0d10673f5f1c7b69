package io.ringdaemon.daemon.process;

import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;

/** Reads the pause that a server asks for with the header Retry-After. */
public final class RetryAfter {
  private RetryAfter() {}

  /** The header has seconds or a date (RFC 9110, 10.2.3). Zero if it is missing or malformed. */
  public static Duration parse(String header, Instant now) {
    if (header.matches("\\d{1,9}")) {
      return Duration.ofSeconds(Long.parseLong(header));
    }
    try {
      Instant date = DateTimeFormatter.RFC_1123_DATE_TIME.parse(header, Instant::from);
      return date.isAfter(now) ? Duration.between(now, date) : Duration.ZERO;
    } catch (DateTimeParseException malformed) {
      return Duration.ZERO;
    }
  }
}
