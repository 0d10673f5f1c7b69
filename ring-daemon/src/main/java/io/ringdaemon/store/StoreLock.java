package io.ringdaemon.store;

import io.ringdaemon.election.LeaderLock;
import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What the locks of all stores have in common: when a lock is requested, renewed, released or lost.
 * Subclasses send the requests to their store.
 *
 * <p><b>Guarantees:</b> {@link #heldUntil} counts from when the last renewal was sent, so a process
 * that was paused for too long finds that the lock has expired. The loss is reported at that time.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> one request at a time, which fails
 * after two seconds.
 */
public abstract class StoreLock implements LeaderLock {
  /** Pause before checking the lock again, or repeating a failed request. */
  protected static final Duration RETRY_PAUSE = Duration.ofMillis(250);

  /** The lock counts as expired this much earlier, because clocks differ in speed. */
  private static final Duration MARGIN = Duration.ofMillis(500);

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

  protected final World world;
  private final Duration renewalTimeout;
  private @Nullable Hold hold;

  /**
   * @param renewalTimeout after which others may take a lock that isn't renewed
   */
  protected StoreLock(World world, Duration renewalTimeout) {
    this.world = world;
    this.renewalTimeout = renewalTimeout;
  }

  /** Creates a hold without starting it. */
  protected abstract Hold newHold(Runnable lost);

  @Override
  public final CompletionStage<Void> acquire(Runnable lost) {
    assert world.loop().inside() : "outside the loop";
    if (hold != null) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("the lock is asked for or held already"));
    }
    Hold next = newHold(lost);
    hold = next;
    next.start();
    return next.held;
  }

  @Override
  public final long heldUntil() {
    Hold now = hold;
    return now == null ? world.nanoTime() : now.heldUntil;
  }

  @Override
  public final CompletionStage<Void> confirm() {
    Hold now = hold;
    return now == null ? CompletableFuture.failedFuture(fenced()) : now.confirm();
  }

  @Override
  public final CompletionStage<Void> release() {
    assert world.loop().inside() : "outside the loop";
    Hold before = hold;
    hold = null;
    return before == null ? CompletableFuture.completedFuture(null) : before.release();
  }

  @Override
  public final CompletionStage<Boolean> vacant() {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    onLoop(
        isFree(),
        (vacant, failure) -> {
          if (failure == null) {
            answer.complete(vacant);
          } else {
            answer.completeExceptionally(failure);
          }
        });
    return answer;
  }

  /** See {@link TableBackend#commit}. The stage completes on any thread. */
  public final CompletionStage<Long> commit(TableBackend.Transaction transaction) {
    assert world.loop().inside() : "outside the loop";
    Hold now = hold;
    return now != null && now.isHeld()
        ? now.commit(transaction)
        : CompletableFuture.failedFuture(fenced());
  }

  /** The failure of a transaction whose conditions don't hold. */
  protected static StoreException fenced() {
    return new StoreException(
        StoreException.Reason.CONFLICTS,
        "this daemon has lost the store's lock, or the table has changed meanwhile");
  }

  /** Checks whether nobody holds the lock. */
  protected abstract CompletableFuture<Boolean> isFree();

  /** Calls {@code next} on the loop with the answer or the failure. */
  protected final <T> void onLoop(
      CompletableFuture<T> request, BiConsumer<T, @Nullable Throwable> next) {
    var _ =
        request
            .orTimeout(REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .whenComplete(
                (answer, failure) -> world.loop().execute(() -> next.accept(answer, failure)));
  }

  /** One attempt to acquire the lock, and the time it is held. */
  protected abstract class Hold {
    private final Runnable lost;
    private final CompletableFuture<Void> held = new CompletableFuture<>();
    private long heldUntil;
    private Loop.@Nullable Timer timer; // null while a request is under way
    private Loop.@Nullable Timer expiry; // once it is held

    /** Completes with the first renewal that begins after it was asked for. */
    private CompletableFuture<Void> confirmation = CompletableFuture.completedFuture(null);

    private boolean needsRenewal; // for that confirmation

    protected Hold(Runnable lost) {
      this.lost = lost;
    }

    /** Creates a lease or session, then requests the lock. */
    protected abstract void start();

    /** After a pause: renews the lock, or checks whether it is free. */
    protected abstract void nextStep();

    /** Sends a transaction that takes effect only while the store sees this hold as the lock's. */
    protected abstract CompletionStage<Long> commit(TableBackend.Transaction transaction);

    /** Ends the lease or session, if there is one, without waiting for the answer. */
    protected abstract void revoke();

    /**
     * Releases the lock, then completes {@code released}.
     *
     * @param wasHeld whether it was held, not only requested
     */
    protected abstract void releaseLock(boolean wasHeld, CompletableFuture<Void> released);

    /** Converts a failure to what {@link #acquire} reports. */
    protected abstract Throwable toReportedFailure(Throwable failure);

    /** When it expires unless it is renewed, in {@link World#nanoTime}. */
    protected long expiresAt() {
      return heldUntil;
    }

    /** Whether it was released or lost. Later answers are ignored. */
    @SuppressWarnings("ReferenceEquality") // each hold is an object of its own
    protected final boolean isOver() {
      return hold != this;
    }

    protected final boolean isHeld() {
      return held.isDone();
    }

    /** Calls {@code next} with the answer, unless this {@link #isOver}. Retries after failures. */
    protected final <T> void whenAnswered(CompletableFuture<T> request, Consumer<T> next) {
      onLoop(
          request,
          (answer, failure) -> {
            if (isOver()) {
              return;
            }
            if (failure == null) {
              next.accept(answer);
            } else if (hasExpired()) {
              giveUp(failure);
            } else {
              continueAfter(RETRY_PAUSE);
            }
          });
    }

    /** Extends the lock after a successful request that was sent at {@code sentAt}. */
    protected final void extendFrom(long sentAt) {
      heldUntil = sentAt + renewalTimeout.minus(MARGIN).toNanos();
    }

    /** Reports that the lock is held, and schedules its renewal. */
    protected final void confirmHeld() {
      cancelExpiry();
      expiry =
          world
              .loop()
              .after(Duration.ofNanos(Math.max(0, heldUntil - world.nanoTime())), this::expire);
      held.complete(null);
      continueAfter(needsRenewal ? Duration.ZERO : renewalTimeout.dividedBy(3));
      if (!needsRenewal) {
        confirmation.complete(null);
      }
    }

    /** The holder hears of the end on time, although a request may still be under way. */
    private void expire() {
      if (!isOver()) {
        giveUp(new IllegalStateException("it was not renewed in time"));
      }
    }

    private void cancelExpiry() {
      if (expiry != null) {
        expiry.cancel();
      }
    }

    private CompletionStage<Void> confirm() {
      confirmation = new CompletableFuture<>();
      needsRenewal = true;
      if (timer != null) {
        timer.cancel();
        continueAfter(Duration.ZERO);
      }
      return confirmation;
    }

    protected final void continueAfter(Duration pause) {
      timer = world.loop().after(pause, this::runNextStep);
    }

    private void runNextStep() {
      timer = null;
      needsRenewal = false;
      if (hasExpired()) {
        expire();
      } else if (!isOver()) {
        nextStep();
      }
    }

    private boolean hasExpired() {
      return world.nanoTime() - expiresAt() >= 0;
    }

    protected final void fail(Throwable failure) {
      if (!isOver()) {
        hold = null;
      }
      revoke();
      held.completeExceptionally(toReportedFailure(failure));
    }

    /** Reports a held lock as lost, and one not yet held as refused. */
    protected final void giveUp(Throwable why) {
      boolean wasHeld = isHeld();
      fail(why);
      if (wasHeld) {
        lost.run();
      }
    }

    private CompletionStage<Void> release() {
      boolean wasHeld = isHeld();
      cancelExpiry();
      if (timer != null) {
        timer.cancel();
      }
      held.completeExceptionally(new IllegalStateException("released before it was held"));
      CompletableFuture<Void> released = new CompletableFuture<>();
      releaseLock(wasHeld, released);
      return released;
    }

    /** If the release failed, waits until the lock has expired. */
    protected final void completeRelease(
        CompletableFuture<Void> released, @Nullable Throwable failure) {
      if (failure == null) {
        released.complete(null);
      } else {
        world.loop().after(renewalTimeout, () -> released.complete(null));
      }
    }
  }
}
