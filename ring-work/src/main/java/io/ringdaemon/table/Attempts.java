package io.ringdaemon.table;

import io.ringdaemon.text.Failures;
import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Repeats one request to the leader. It remembers that an attempt may have taken effect, so that a
 * later refusal isn't taken for "nothing has changed". A subclass says what is sent, and when to
 * stop.
 *
 * <p>The attempt after the first one with an unknown outcome has the same ID. So a leader that has
 * executed the request recognizes it, and one that hasn't refuses the original if that is late.
 *
 * <p><b>Threading:</b> confined to the loop. Used once.
 */
public abstract class Attempts<T> {
  /** How one attempt has ended: with either an answer or a failure. */
  public record Attempt<T>(Optional<T> answer, Optional<Throwable> failure) {}

  private final Loop loop;
  private final Supplier<String> ids;
  private final CompletableFuture<Attempt<T>> last = new CompletableFuture<>();
  private Optional<Attempt<T>> unknown = Optional.empty();

  /** {@code ids} gives a new ID for a request. */
  protected Attempts(Loop loop, Supplier<String> ids) {
    this.loop = loop;
    this.ids = ids;
  }

  protected abstract CompletionStage<T> send(String id);

  /** Whether this attempt may have taken effect without saying so. */
  protected abstract boolean isUnknown(Attempt<T> attempt);

  /** The pause before the next attempt; empty if this one is the last. */
  protected abstract Optional<Duration> pauseAfter(Attempt<T> attempt);

  /**
   * Whether each attempt sends the same, so that all that follow an unknown outcome can share its
   * ID.
   */
  protected boolean sendsAlike() {
    return false;
  }

  /** The first attempt so far that may have taken effect. */
  protected final Optional<Attempt<T>> firstUnknown() {
    return unknown;
  }

  protected final boolean mayBeMade() {
    return unknown.isPresent();
  }

  /** Completes with the last attempt. */
  protected final CompletionStage<Attempt<T>> run() {
    attempt(ids.get());
    return last;
  }

  private void attempt(String id) {
    var _ =
        send(id)
            .handle((answer, failure) ->
                new Attempt<>(
                    Optional.ofNullable(answer),
                    Optional.ofNullable(failure).map(Failures::unwrapped)))
            .thenAccept(attempt -> onEnd(id, attempt))
            .exceptionally(bug -> {
              last.completeExceptionally(bug);
              return null;
            });
  }

  private void onEnd(String id, Attempt<T> attempt) {
    boolean isUnknown = isUnknown(attempt);
    boolean keepsId = isUnknown && (unknown.isEmpty() || sendsAlike());
    if (isUnknown && unknown.isEmpty()) {
      unknown = Optional.of(attempt);
    }
    Optional<Duration> pause = pauseAfter(attempt);
    if (pause.isPresent()) {
      String next = keepsId ? id : ids.get();
      loop.after(pause.get(), () -> attempt(next));
    } else {
      last.complete(attempt);
    }
  }
}
