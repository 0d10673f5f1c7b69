package io.ringdaemon.election;

import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;

/**
 * Keeps the highest epoch that this node knows on disk, so that epochs grow even if all nodes
 * restart. For this node's own claims it stores the next higher epoch, because another node may
 * have used the same one. If the store fails, or doesn't answer within {@link #TIMEOUT}, {@link
 * #problem} returns the reason, and {@link #recheck} tries again. Confined to the loop.
 */
final class EpochKeeper {
  static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Nobody waits for a check, and a slow disk has other files to write before it. */
  static final Duration CHECK_TIMEOUT = Duration.ofSeconds(20);

  private final World world;
  private final EpochStore store;
  private long known;
  private long saved;
  private long lastSent; // to the store, which may not have finished it
  private boolean loaded;
  private boolean foundNothing;
  private Optional<Obstacle> problem = Optional.empty();

  EpochKeeper(World world, EpochStore store) {
    this.world = world;
    this.store = store;
  }

  /** Reads the stored epoch. Never fails. */
  CompletionStage<Void> load() {
    return withTimeout(store.load(), TIMEOUT)
        .thenCompose(epoch ->
            tooHigh(epoch.orElse(0))
                ? CompletableFuture.failedFuture(refusal(epoch.orElse(0)))
                : CompletableFuture.completedFuture(epoch))
        .handle((epoch, failure) -> {
          loaded = failure == null;
          if (failure == null) {
            foundNothing = epoch.isEmpty();
            saved = epoch.orElse(0);
            known = Math.max(known, saved);
            problem = Optional.empty();
          } else {
            problem = problem(Obstacle.Kind.EPOCH_UNREADABLE, "read", failure);
          }
          return loaded;
        })
        .thenAccept(done -> {});
  }

  /** Why no epoch can be saved; empty if it can. */
  Optional<Obstacle> problem() {
    return problem;
  }

  private static Optional<Obstacle> problem(Obstacle.Kind kind, String how, Throwable failure) {
    return Optional.of(
        new Obstacle(kind, "the epoch can't be " + how + ": " + Failures.message(failure)));
  }

  /** Whether peers would refuse this epoch. There may be no valid epoch above it. */
  private boolean tooHigh(long epoch) {
    return epoch > DateLimit.seconds(world.now());
  }

  private IllegalStateException refusal(long epoch) {
    return new IllegalStateException(
        "%s holds %d, more than a day ahead of this host's clock (%d). Set the clock; if it is right, write the highest epoch any other node shows into the file, or remove it. Epochs will fall if this one was ever used"
            .formatted(store.place(), epoch, world.now().getEpochSecond()));
  }

  /** Whether the stored epoch was read, so that this node may claim. */
  boolean loaded() {
    return loaded;
  }

  /** Whether this disk had no epoch when the process started. */
  boolean foundNothing() {
    return foundNothing;
  }

  /**
   * The epoch to claim if {@code seen} is the highest in the leader record. It is at least the
   * current time, because there may be leaders that this node doesn't know: on the other side of a
   * partition, or from before its disk was lost.
   */
  long next(long seen) {
    return Math.max(Math.max(seen, known()), world.now().getEpochSecond()) + 1;
  }

  /** Completes when the epoch of a claim would survive a crash; may fail. */
  CompletionStage<Void> claim(long epoch) {
    if (tooHigh(epoch)) { // the store will soon drop it from the record
      IllegalStateException refusal =
          new IllegalStateException(epoch + " is more than a day ahead of this host's clock");
      problem = problem(Obstacle.Kind.EPOCH_UNREADABLE, "used", refusal);
      return CompletableFuture.failedFuture(refusal);
    }
    return save(epoch + 1, TIMEOUT).thenRun(() -> known = Math.max(known(), epoch));
  }

  /** Another node reported an epoch. */
  void onEpoch(long epoch) {
    if (loaded && epoch > known() && !tooHigh(epoch)) {
      known = epoch;
      if (epoch > saved || tooHigh(saved)) {
        var _ = save(epoch, TIMEOUT);
      }
    }
  }

  /**
   * The highest known epoch, or 0. An epoch that was accepted while all clocks were wrong doesn't
   * count once they are right, because other nodes refuse it.
   */
  long known() {
    return tooHigh(known) ? 0 : known;
  }

  /** Writes finish in order. So on a slow disk, a later one must not carry a lower epoch. */
  private CompletionStage<Void> save(long atLeast, Duration timeout) {
    long epoch = tooHigh(lastSent) ? atLeast : Math.max(atLeast, lastSent);
    lastSent = epoch;
    return withTimeout(store.save(epoch), timeout)
        .whenComplete((done, failure) -> {
          if (failure == null) {
            problem = Optional.empty();
            saved = epoch;
          } else {
            problem = problem(Obstacle.Kind.EPOCH_UNWRITABLE, "written", failure);
          }
        });
  }

  /** Tries to read and write again. Never fails. */
  CompletionStage<Void> recheck() {
    return (loaded ? CompletableFuture.<Void>completedFuture(null) : load())
        .thenCompose(done ->
            loaded
                ? save(Math.max(saved, known), CHECK_TIMEOUT).handle((ok, failure) -> "")
                : CompletableFuture.completedFuture(""))
        .thenAccept(done -> {});
  }

  private <T> CompletionStage<T> withTimeout(CompletionStage<T> work, Duration timeout) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    var timer =
        world
            .loop()
            .after(
                timeout,
                () ->
                    answer.completeExceptionally(
                        new TimeoutException(
                            "no answer from the disk for " + timeout.toSeconds() + " s")));
    work.whenComplete((value, failure) -> {
      timer.cancel();
      if (failure == null) {
        answer.complete(value);
      } else {
        answer.completeExceptionally(failure);
      }
    });
    return answer;
  }
}
