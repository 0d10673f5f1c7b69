package io.ringdaemon.client;

import io.ringdaemon.client.internal.Timing;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/** A clock that the test moves, and pauses that are recorded and take only a millisecond. */
final class TestTime {
  private record Pause(String thread, long millis) {}

  private final AtomicLong nanos = new AtomicLong();
  private final List<Pause> pauses = new CopyOnWriteArrayList<>();

  final Timing timing =
      new Timing(
          nanos::get,
          planned -> {
            pauses.add(new Pause(Thread.currentThread().getName(), planned.toMillis()));
            return Duration.ofMillis(1);
          });

  void advanceSeconds(long seconds) {
    nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
  }

  /** The milliseconds that threads with this word in their name have planned to pause. */
  List<Long> pausesOf(String word) {
    return pauses.stream().filter(one -> one.thread.contains(word)).map(Pause::millis).toList();
  }
}
