package io.ringdaemon.time.internal;

/**
 * What a node tells its peers about its time.
 *
 * @param time the time that it uses, in seconds
 * @param error by how many seconds its host's clock is ahead of that; 0 unless it counts as wrong
 * @param unset whether that clock has been behind the saved time since the start
 */
public record ClockReading(long time, long error, Basis basis, boolean unset) {
  /** What speaks for a node's time, from the weakest reason to the strongest. */
  public enum Basis {
    /** The host started without a clock, so the true time may be any later one. */
    GUESSED,
    /** Only the host's clock. */
    UNCHECKED,
    /** An epoch has been taken from it. */
    USED,
    /** It continues the time that was saved before the start. */
    SAVED,
    /** Most clocks have agreed with it. */
    CONFIRMED
  }

  /** A clock about which nothing else is known. */
  public static ClockReading of(long time) {
    return new ClockReading(time, 0, Basis.UNCHECKED, false);
  }

  /** What the host's clock shows. */
  long clock() {
    return time + error;
  }

  ClockReading at(long otherTime) {
    return new ClockReading(otherTime, error, basis, unset);
  }
}
