package io.ringdaemon.table.internal;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets many callers share a read. Each answer has a whole value, so one read for each caller could
 * fill the heap. Callers that arrive during a read share the next one, because this one may have
 * been answered before they arrived.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> one read at a time.
 */
public final class SharedRead<V> {
  private final Supplier<CompletionStage<V>> read;
  private boolean reading;
  private @Nullable CompletableFuture<V> next;

  public SharedRead(Supplier<CompletionStage<V>> read) {
    this.read = read;
  }

  /** Completes with the result of a read that begins after this call. */
  public CompletionStage<V> get() {
    CompletableFuture<V> result = next == null ? new CompletableFuture<>() : next;
    next = result;
    readNext();
    return result.copy(); // a caller that cancels must not affect the others
  }

  private void readNext() {
    CompletableFuture<V> result = next;
    if (reading || result == null) {
      return;
    }
    reading = true;
    next = null;
    var _ =
        read.get()
            .whenComplete((value, failure) -> {
              if (failure == null) {
                result.complete(value);
              } else {
                result.completeExceptionally(failure);
              }
              reading = false;
              readNext();
            });
  }
}
