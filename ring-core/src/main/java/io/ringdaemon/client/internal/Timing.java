package io.ringdaemon.client.internal;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/**
 * How time passes for a client. In a fake ring it stands still, so nothing gets too old.
 *
 * @param clock monotonic nanoseconds; decides when views and confirmations expire
 * @param pauses turns each pause that the client plans into the one that it makes
 */
public record Timing(LongSupplier clock, UnaryOperator<Duration> pauses) {
  public static final Timing REAL = new Timing(System::nanoTime, UnaryOperator.identity());

  public long now() {
    return clock.getAsLong();
  }

  public Duration pause(Duration planned) {
    return pauses.apply(planned);
  }

  public void sleep(Duration planned) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(pause(planned).toNanos());
  }
}
