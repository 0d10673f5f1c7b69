package io.ringdaemon.daemon.work;

import io.ringdaemon.daemon.console.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A moment in elapsed time, as this program counts it and as any process of the host can read it.
 *
 * @param nanos of {@code ticker}
 * @param uptime hundredths of a second since the host started, including suspensions; -1 if unknown
 */
public record Moment(Ticker ticker, long nanos, long uptime) {
  private static final Path UPTIME = Path.of("/proc/uptime");
  private static final int NONE = -1;

  /**
   * Reads the uptime first, so that the watchdog's deadlines are never later than this program's.
   */
  public static Moment now(Ticker ticker) {
    long uptime = readUptime();
    return new Moment(ticker, ticker.nanoTime(), uptime);
  }

  /** By the real clock, even if a test has given the command another {@link Ticker}. */
  public static Moment now() {
    return now(Ticker.SYSTEM);
  }

  private static long readUptime() {
    try {
      String text = Files.readString(UPTIME);
      return Long.parseLong(text.substring(0, text.indexOf(' ')).replace(".", ""));
    } catch (IOException | NumberFormatException | IndexOutOfBoundsException noProc) {
      return NONE;
    }
  }

  /** How long ago that was. */
  public Duration age() {
    return ticker.since(nanos);
  }

  /** The watchdog's line: TERM {@code term} after this moment, KILL {@code kill} after it. */
  String line(Duration term, Duration kill) {
    if (uptime != NONE) {
      return line("until", uptime + term.toMillis() / 10, uptime + kill.toMillis() / 10);
    }
    long gone = age().toMillis();
    return line("left", (term.toMillis() - gone) / 10, (kill.toMillis() - gone) / 10);
  }

  private static String line(String kind, long term, long kill) {
    return kind + " " + term + " " + kill + "\n"; // a format would use the locale's digits
  }
}
