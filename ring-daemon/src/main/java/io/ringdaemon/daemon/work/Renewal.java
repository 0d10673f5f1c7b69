package io.ringdaemon.daemon.work;

import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;

/** A daemon's answer to a request for a command's lease. */
public sealed interface Renewal {
  /**
   * The lease lasts {@code left}, counted from before the request.
   *
   * @param stop why the command must stop, in its own time; empty if it needn't
   */
  record Granted(Moment asked, Duration left, String stop) implements Renewal {
    public Granted(Moment asked, Duration left) {
      this(asked, left, "");
    }

    /** The time from the request to SIGTERM. */
    Duration untilTerm() {
      return left.minus(LeaseTimes.TERM_BEFORE_END);
    }

    /** Whether it is time for SIGTERM. */
    public boolean overdue() {
      return asked.age().compareTo(untilTerm()) >= 0;
    }
  }

  /** The command must stop. */
  record Refused(String reason) implements Renewal {}
}
