package io.ringdaemon.member;

import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.internal.AtMostOnce;
import io.ringdaemon.internal.UnknownOutcomeException;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.text.Failures;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * Executes a command by compare-and-set, if the value is still at a version that the command is
 * based on. The version is checked against the same value that is changed.
 */
final class ConditionalChange {
  /** The value is at another version than the command was based on. */
  private static final class StaleVersionException extends RuntimeException {
    private static final long serialVersionUID = 1;
    private final String version;

    private StaleVersionException(String version) {
      super("the ring is at version " + version);
      this.version = version;
    }
  }

  /** The command can't be executed, for the reason in the message. */
  static final class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    RefusedException(String why) {
      super(why);
    }
  }

  private ConditionalChange() {}

  static void check(Request<?> request, String version) {
    if (!request.matches(version)) {
      throw new StaleVersionException(version);
    }
  }

  /** Fails with exceptions that {@link #result} understands, or as the store does. */
  static <E extends EntryMap.Entry<E>, V extends EntryMap<E, V>> CompletionStage<V> apply(
      KvStore store, Key<V> key, Request<?> request, UnaryOperator<V> update) {
    return store.cas(
        key,
        new AtMostOnce<V>(value -> {
          check(request, value.version());
          return update.apply(value);
        }));
  }

  /** What a failure means for whoever sent the command. Other failures are the store's. */
  static <T> CompletionStage<Result<T>> result(Throwable failure, String version) {
    Throwable why = Failures.unwrapped(failure);
    if (why instanceof StaleVersionException stale) {
      return CompletableFuture.completedFuture(Result.stale(stale.version));
    }
    if (why instanceof UnknownOutcomeException) {
      return CompletableFuture.completedFuture(
          new Result<>(
              Result.Outcome.UNANSWERED,
              version,
              String.valueOf(why.getMessage()),
              Optional.empty()));
    }
    return why instanceof RefusedException
        ? CompletableFuture.completedFuture(
            Result.refused(version, String.valueOf(why.getMessage())))
        : CompletableFuture.failedFuture(failure);
  }
}
