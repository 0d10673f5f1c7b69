package io.ringdaemon.daemon.console;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * The clock of a command: it measures elapsed time and makes the pauses between requests. Tests
 * pass one whose pauses take no time, or whose requests don't time out. Child processes and the
 * watchdog always keep real time.
 */
public interface Ticker {
  Ticker SYSTEM =
      new Ticker() {
        @Override
        public long nanoTime() {
          return System.nanoTime();
        }

        @Override
        public void pause(Duration time) {
          LockSupport.parkNanos(time.toNanos());
        }
      };

  /** Only differences have a meaning, as with {@link System#nanoTime}. */
  long nanoTime();

  /** Waits for {@code time}. May return early, so callers with a deadline check it again. */
  void pause(Duration time);

  /** The real time for which a request may wait, if its time limit is {@code limit}. */
  default Duration requestLimit(Duration limit) {
    return limit;
  }

  /** The time since {@link #nanoTime} returned {@code began}. */
  default Duration since(long began) {
    return Duration.ofNanos(nanoTime() - began);
  }
}
