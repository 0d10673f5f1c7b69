package io.ringdaemon.table;

import io.ringdaemon.command.Result;
import io.ringdaemon.command.Result.Cause;
import io.ringdaemon.text.Failures;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Lets a leader's answer wait until its own disk has the change. Without voters or a store, that
 * disk may have the only copy. With them, a stored change is on a disk already, and nothing waits.
 *
 * <p>Only the answer waits, and not the table. So a slow disk delays no renewal, and all answers
 * that wait at the same time share one sync.
 *
 * <p><b>Threading:</b> confined to the loop.
 *
 * @param tables all that a change may be spread over
 */
public record DiskWait(List<? extends SharedTable<?>> tables) {
  /** For an edit, a lock or the start of a run: {@link #ifWritable}, then {@link #onceSaved}. */
  public <R> CompletionStage<Result<R>> confirm(Supplier<CompletionStage<Result<R>>> change) {
    return ifWritable(change).thenCompose(result -> onceSaved(result, this::sync));
  }

  /** Makes the change, unless the disk has failed and fails again now. */
  public <R> CompletionStage<Result<R>> ifWritable(Supplier<CompletionStage<Result<R>>> change) {
    if (tables.stream().noneMatch(SharedTable::hasDiskFailed)) {
      return change.get();
    }
    return sync()
        .thenCompose(failure ->
            failure.isEmpty()
                ? change.get()
                : CompletableFuture.completedFuture(
                    Result.refused("", failure.get(), Cause.UNWRITABLE)));
  }

  /**
   * Passes on the result of a change after its {@link #sync}. If that fails, the outcome is
   * unknown, because the change is in effect but may not survive a crash.
   */
  public static <R> CompletionStage<Result<R>> onceSaved(
      Result<R> result, Supplier<CompletionStage<Optional<String>>> sync) {
    return result.effect().isEmpty()
        ? CompletableFuture.completedFuture(result)
        : sync.get()
            .thenApply(
                failure -> failure.<Result<R>>map(why -> Result.unknown("", why)).orElse(result));
  }

  /** Completes when the disk has all answered changes, or with why it can't. Never fails. */
  public CompletionStage<Optional<String>> sync() {
    return CompletableFuture.allOf(
            tables.stream()
                .map(table -> table.sync().toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new))
        .handle((saved, failure) ->
            Optional.ofNullable(failure)
                .map(it -> Cause.UNWRITABLE.words() + Failures.message(it)));
  }
}
