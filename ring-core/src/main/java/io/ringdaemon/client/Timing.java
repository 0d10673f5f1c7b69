package io.ringdaemon.client;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/**
 * How time passes for a client. In a {@link FakeRing} it stands still, so nothing gets too old.
 *
 * @param clock monotonic nanoseconds; decides when views and confirmations expire
 * @param pauses turns each pause that the client plans into the one that it makes
 */
record Timing(LongSupplier clock, UnaryOperator<Duration> pauses) {
  static final Timing REAL = new Timing(System::nanoTime, UnaryOperator.identity());

  long now() {
    return clock.getAsLong();
  }

  Duration pause(Duration planned) {
    return pauses.apply(planned);
  }

  void sleep(Duration planned) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(pause(planned).toNanos());
  }
}
