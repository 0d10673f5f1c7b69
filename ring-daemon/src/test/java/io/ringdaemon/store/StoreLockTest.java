package io.ringdaemon.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class StoreLockTest {
  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();

  /** Of a store that answers at once and says yes. */
  private final StoreLock lock =
      new StoreLock(node.world(), Duration.ofSeconds(5)) {
        @Override
        protected Hold newHold(Runnable lost) {
          return new Hold(lost) {
            @Override
            protected void start() {
              long sentAt = world.nanoTime();
              onLoop(
                  CompletableFuture.completedFuture(true),
                  (yes, failure) -> {
                    extendFrom(sentAt);
                    confirmHeld();
                  });
            }

            @Override
            protected void nextStep() {}

            @Override
            protected CompletionStage<Long> commit(TableBackend.Transaction transaction) {
              return CompletableFuture.completedFuture(1L);
            }

            @Override
            protected void revoke() {}

            @Override
            protected void releaseLock(boolean wasHeld, CompletableFuture<Void> released) {
              released.complete(null);
            }

            @Override
            protected Throwable toReportedFailure(Throwable failure) {
              return failure;
            }
          };
        }

        @Override
        protected CompletableFuture<Boolean> isFree() {
          return CompletableFuture.completedFuture(true);
        }
      };

  /** Stop hooks begin then. This store never answers a renewal. */
  @Test
  void theLossIsReportedWhenTheLockExpiresAlthoughARenewalIsUnderWay() {
    CompletableFuture<Long> lostAt = new CompletableFuture<>();
    long sentAt = time.nanoTime();
    node.execute(() -> lock.acquire(() -> lostAt.complete(time.nanoTime())));

    time.runFor(Duration.ofSeconds(10));

    assertThat(lostAt).isCompletedWithValue(sentAt + Duration.ofMillis(4_500).toNanos());
  }

  /** The store counts from when the question came, not from when this node read the answer. */
  @Test
  void itIsHeldFromTheQuestionOnHoweverLateTheAnswerIsRead() {
    long sentAt = time.nanoTime();
    CompletableFuture<CompletionStage<Void>> held = new CompletableFuture<>();
    node.execute(() -> {
      held.complete(lock.acquire(() -> {}));
      node.freeze(Duration.ofSeconds(3));
    });
    time.runFor(Duration.ofMillis(3_100));
    assertThat(held.join().toCompletableFuture()).isCompleted();
    assertThat(lock.heldUntil() - sentAt).isEqualTo(Duration.ofMillis(4_500).toNanos());
  }
}
