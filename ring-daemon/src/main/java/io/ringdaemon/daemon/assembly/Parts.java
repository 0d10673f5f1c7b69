package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.local.Threads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * What a daemon is made of, in the order in which it was started. Stops in reverse order, also when
 * the start failed halfway.
 */
final class Parts {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  private static final Duration TIME_TO_STOP = Duration.ofSeconds(2);

  private final Deque<Runnable> stops = new ArrayDeque<>();
  private final Threads threads;

  Parts(Threads threads) {
    this.threads = threads;
  }

  /** Adds {@code part}; {@code stop} may block. */
  synchronized <T> T add(T part, Consumer<T> stop) {
    stops.push(() -> stop.accept(part));
    return part;
  }

  /** Adds a part that stops in the background. It gets two seconds for that. */
  <T> T addAsync(T part, Function<T, CompletionStage<Void>> stop) {
    return add(
        part,
        it ->
            threads.await(
                threads
                    .orFail(stop.apply(it).toCompletableFuture(), TIME_TO_STOP)
                    .handle((done, failure) -> "")));
  }

  /** Stops everything. What can't be stopped is logged and doesn't keep the rest running. */
  synchronized void stop() {
    while (!stops.isEmpty()) {
      try {
        stops.pop().run();
      } catch (RuntimeException failure) {
        LOG.log(Level.WARNING, "A part of the daemon did not stop cleanly.", failure);
      }
    }
  }
}
