package io.ringdaemon.lifecycle;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.model.RingDesc;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Writes to the ring, one write at a time. Otherwise a heartbeat that was started earlier could
 * undo a change of state. Confined to the loop.
 */
final class RingWriter {
  private static final int MAX_WAITING = 64;

  private record Write(
      UnaryOperator<RingDesc> update, Consumer<RingDesc> done, Consumer<Throwable> failed) {}

  private final KvStore store;
  private final Key<RingDesc> key;
  private final LongAdder failures;
  private final Consumer<Boolean> afterEach;
  private final Deque<Write> waiting = new ArrayDeque<>();
  private boolean writing;

  /** {@code afterEach} is called after each write, and receives whether it succeeded. */
  RingWriter(KvStore store, Key<RingDesc> key, LongAdder failures, Consumer<Boolean> afterEach) {
    this.store = store;
    this.key = key;
    this.failures = failures;
    this.afterEach = afterEach;
  }

  /** Whether a write is in progress. */
  boolean busy() {
    return writing;
  }

  /** Writes after all earlier writes have ended. */
  void write(UnaryOperator<RingDesc> update, Consumer<RingDesc> done, Consumer<Throwable> failed) {
    if (waiting.size() >= MAX_WAITING) {
      failures.increment();
      failed.accept(new IllegalStateException(MAX_WAITING + " writes are waiting for the store"));
      return;
    }
    waiting.add(new Write(update, done, failed));
    next();
  }

  private void next() {
    Write write = writing ? null : waiting.poll();
    if (write == null) {
      return;
    }
    writing = true;
    store
        .cas(key, write.update())
        .whenComplete((ring, failure) -> {
          writing = false;
          try {
            if (failure == null) {
              write.done().accept(ring);
            } else {
              failures.increment();
              write.failed().accept(failure);
            }
          } finally {
            next();
            afterEach.accept(failure == null);
          }
        });
  }
}
