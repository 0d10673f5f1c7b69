package io.ringdaemon.client;

import io.ringdaemon.text.Passwords;
import java.io.InterruptedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** An item of a pool, as one call of a worker's {@link ItemTask} gets it. Any thread can use it. */
public final class Item {
  private final String name;
  private final long epoch;
  private final String data;
  private final LongSupplier leaseLeft;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private volatile boolean lapsed;

  /** {@code leaseLeft} returns milliseconds. */
  Item(String name, long epoch, String data, LongSupplier leaseLeft) {
    this.name = name;
    this.epoch = epoch;
    this.data = data;
    this.leaseLeft = leaseLeft;
  }

  public String name() {
    return name;
  }

  /**
   * The item's data in the pool's list, or empty. A row of a table is a JSON object. Changed data
   * comes with a new grant.
   */
  public String data() {
    return data;
  }

  /** Higher with each grant. Give it to your storage, so that it can refuse a former worker. */
  public long epoch() {
    return epoch;
  }

  /**
   * Whether the work may go on. Once it is false, it stays false. It reads the clock, so it is
   * false right after a long freeze.
   */
  public boolean held() {
    if (leaseLeft.getAsLong() <= 0) {
      lapsed = true;
      stop();
    }
    return stopped.getCount() > 0;
  }

  /** Sleeps, but only while the item is held. Returns {@link #held}. */
  public boolean await(Duration duration) throws InterruptedException {
    return held()
        && !stopped.await(TimeUnit.NANOSECONDS.convert(duration), TimeUnit.NANOSECONDS)
        && held();
  }

  /** How long the worker's lease lasts unless it is renewed. An item can be recalled earlier. */
  public Duration leaseLeft() {
    return Duration.ofMillis(Math.max(0, leaseLeft.getAsLong()));
  }

  /**
   * Whether a task has thrown only because it was interrupted after the item was taken away. Clears
   * the interrupt, which would close a log that writes to a channel.
   */
  boolean wasStoppedBy(Throwable failure) {
    Thread.interrupted();
    return !held()
        && Causes.any(
            failure,
            it ->
                it instanceof InterruptedException
                    || it instanceof InterruptedIOException
                    || it instanceof ClosedByInterruptException);
  }

  /** Whether {@link #held} has found the lease over. A renewal may have arrived just before. */
  boolean hasLapsed() {
    return lapsed;
  }

  /** Waits until the item is no longer held. */
  void awaitEnd() throws InterruptedException {
    stopped.await();
  }

  void stop() {
    stopped.countDown();
  }

  @Override
  public String toString() {
    return Passwords.masked(name);
  }
}
