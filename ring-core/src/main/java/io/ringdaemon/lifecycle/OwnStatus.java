package io.ringdaemon.lifecycle;

import io.ringdaemon.lifecycle.Phase.Pending;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.Backoff;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The phase of this node's instance, which any thread may read, and what is saved on disk for the
 * next start. Confined to the loop, except for accessors. <b>Bounds:</b> one timer, to repeat a
 * save that failed.
 */
final class OwnStatus {
  private static final Duration FIRST_RETRY = Duration.ofSeconds(1);
  private static final Duration LAST_RETRY = Duration.ofMinutes(1);

  /** How long it is reported that the saved data could not be read at the start. */
  private static final long REPORTED = Duration.ofDays(1).toNanos();

  private final World world;
  private final TokenStore tokenStore;
  private final LongAdder failedSaves;
  private volatile Phase phase = new Pending();
  private volatile Optional<PendingReason> pendingReason =
      Optional.of(new PendingReason(PendingReason.Kind.NOT_STARTED, "not started"));
  private volatile String unreadable = "";
  private volatile String unwritable = "";
  private final long started;
  private long attempts;
  private CompletionStage<Boolean> saved = CompletableFuture.completedFuture(true);
  private final Backoff pauses;
  private Loop.@Nullable Timer retry;

  OwnStatus(World world, TokenStore tokenStore, LongAdder failedSaves) {
    this.world = world;
    this.pauses = new Backoff(world.chance(), FIRST_RETRY, LAST_RETRY);
    this.tokenStore = tokenStore;
    this.failedSaves = failedSaves;
    this.started = world.nanoTime();
  }

  Phase phase() {
    return phase;
  }

  Optional<PendingReason> pendingReason() {
    return pendingReason;
  }

  /** What is wrong with the data on disk, and the effect; empty if nothing is. Any thread. */
  String storageTrouble() {
    return unwritable.isEmpty() && world.nanoTime() - started < REPORTED ? unreadable : unwritable;
  }

  void become(Phase next) {
    phase = next;
    if (next.inRing()) {
      pendingReason = Optional.empty();
    }
  }

  /** The instance can't register yet. */
  void pending(PendingReason.Kind kind, String why) {
    pendingReason = Optional.of(new PendingReason(kind, why));
  }

  /**
   * The data saved before the last restart; {@link SavedInstance#NOTHING} if there is none or it
   * can't be read.
   */
  CompletionStage<SavedInstance> load() {
    return tokenStore
        .load()
        .handle((saved, failure) -> {
          if (failure == null) {
            return saved.orElse(SavedInstance.NOTHING);
          }
          unreadable =
              "its saved tokens and read-only flag could not be read at the start, so it has"
                  + " those that other nodes knew, or new tokens: "
                  + Failures.message(failure);
          return SavedInstance.NOTHING;
        });
  }

  /**
   * Saves {@code instance}. A save that fails is repeated with growing pauses until it succeeds or
   * something newer is saved.
   */
  void save(SavedInstance instance) {
    stopSaving();
    pauses.reset();
    write(instance);
  }

  /** Stops repeating a failed save. */
  void stopSaving() {
    if (retry != null) {
      retry.cancel();
    }
  }

  /** Completes when the last attempt to save has ended, with whether it succeeded. */
  CompletionStage<Boolean> saved() {
    return saved;
  }

  private void write(SavedInstance instance) {
    long number = ++attempts;
    saved =
        tokenStore
            .save(instance)
            .handle((done, failure) -> {
              if (number == attempts) {
                wrote(instance, failure);
              }
              return failure == null;
            });
  }

  private void wrote(SavedInstance instance, @Nullable Throwable failure) {
    if (failure == null) {
      unwritable = "";
    } else {
      unwritable =
          "its tokens and read-only flag can't be written, so after a restart it has those that were"
              + " saved last: %s. Fix data_dir".formatted(Failures.message(failure));
      failedSaves.increment();
      retry = world.loop().after(pauses.next(), () -> write(instance));
    }
  }
}
