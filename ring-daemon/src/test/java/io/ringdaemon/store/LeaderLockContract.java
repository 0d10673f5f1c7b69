package io.ringdaemon.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.Repeats;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A real store's lock: one holder, handed over, lost when it can't be renewed. */
@Execution(ExecutionMode.CONCURRENT) // each test has its own server, and mostly waits
public abstract class LeaderLockContract {
  private static final int TTL_SECONDS = 5;
  private static final int MAX_ATTEMPTS = 10;

  @TempDir protected Path folder;
  protected RealServer server;
  protected final List<AutoCloseable> open = new ArrayList<>();

  protected abstract RealServer start() throws Exception;

  /** A lock of {@code name} with a connection of its own, added to {@link #open}. */
  protected abstract StoreLock lock(World world, String name);

  /** A connection of its own, added to {@link #open}. */
  protected abstract Backend backend(World world);

  /** Takes the lock from whoever has it, by hand. */
  protected abstract void takeAway() throws Exception;

  /** Frees the lock, if {@link #takeAway} has kept it. */
  protected void giveBack() throws Exception {}

  @BeforeEach
  void startServer() throws Exception {
    server = start();
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable one : open) {
      one.close();
    }
    if (server != null) {
      server.close();
    }
  }

  protected final class Candidate {
    private final NettyLoop loop = new NettyLoop(Metrics.noop());
    private final World world = new World(Clock.systemUTC(), loop, new SplittableRandom());
    private final AtomicInteger lost = new AtomicInteger();
    private final StoreLock lock;

    public Candidate(String name) {
      lock = lock(world, name);
      open.add(loop::stop);
    }

    private <T> CompletableFuture<T> on(Supplier<CompletionStage<T>> work) {
      return CompletableFuture.supplyAsync(work, loop).thenCompose(stage -> stage);
    }

    /** The lock gives each request two seconds, and leaves it to its caller to ask again. */
    private <T> CompletionStage<T> untilAnswered(
        Supplier<CompletionStage<T>> request, int attempts) {
      return request
          .get()
          .exceptionallyCompose(failure -> {
            if (attempts == 1 || !Failures.hasCause(failure, TimeoutException.class)) {
              return CompletableFuture.failedFuture(failure);
            }
            Repeats.report("the store didn't answer within 2 s");
            return untilAnswered(request, attempts - 1);
          });
    }

    public CompletableFuture<Void> acquire() {
      return on(() -> untilAnswered(() -> lock.acquire(lost::incrementAndGet), MAX_ATTEMPTS));
    }

    public CompletableFuture<Void> release() {
      return on(lock::release);
    }

    CompletableFuture<Void> confirm() {
      return on(lock::confirm);
    }

    public boolean seesItVacant() {
      return on(() -> untilAnswered(lock::vacant, MAX_ATTEMPTS)).join();
    }

    CompletableFuture<Long> commit(long revision, Map<String, Optional<byte[]>> changes) {
      return on(() -> lock.commit(new TableBackend.Transaction("t/head", revision, changes)));
    }

    public boolean holds() {
      return on(() -> CompletableFuture.completedFuture(lock.heldUntil() - world.nanoTime() > 0))
          .join();
    }
  }

  @Test
  void theFirstHoldsItTheSecondGetsItWhenItIsReleased() throws Exception {
    Candidate one = new Candidate("one");
    Candidate two = new Candidate("two");
    one.acquire().get(30, TimeUnit.SECONDS);
    assertThat(one.holds()).isTrue();
    CompletableFuture<Void> waiting = two.acquire();
    TimeUnit.SECONDS.sleep(2 * TTL_SECONDS);
    assertThat(waiting).as("renewed, it is kept beyond its time to live").isNotDone();
    assertThat(one.lost).hasValue(0);
    one.release().get(30, TimeUnit.SECONDS);
    waiting.get(30, TimeUnit.SECONDS);
    CompletableFuture<Void> queued = one.acquire();
    assertThat(queued).isNotDone();
    assertThat(two.holds()).isTrue();
  }

  @Test
  void whoNoLongerWaitsDoesNotBlockOthers() throws Exception {
    Candidate one = new Candidate("one");
    Candidate two = new Candidate("two");
    Candidate three = new Candidate("three");
    one.acquire().get(30, TimeUnit.SECONDS);
    CompletableFuture<Void> second = two.acquire();
    CompletableFuture<Void> third = three.acquire();
    TimeUnit.MILLISECONDS.sleep(500);
    two.release().get(30, TimeUnit.SECONDS);
    assertThat(second).isCompletedExceptionally();
    one.release().get(30, TimeUnit.SECONDS);
    third.get(30, TimeUnit.SECONDS);
  }

  @Test
  void aHolderThatCanNotReachTheStoreStepsDownBeforeAnybodyElseCanHaveIt() throws Exception {
    Candidate one = new Candidate("one");
    one.acquire().get(30, TimeUnit.SECONDS);
    server.pause();
    RealClient.until("it is lost", () -> one.lost.get() == 1);
    assertThat(one.holds()).isFalse();
    server.resume();
    Candidate two = new Candidate("two");
    two.acquire().get(60, TimeUnit.SECONDS);
    assertThat(one.lost).as("told once").hasValue(1);
    CompletableFuture<Void> queued = one.acquire();
    TimeUnit.SECONDS.sleep(2);
    assertThat(queued).isNotDone();
    assertThat(two.holds()).isTrue();
  }

  @Test
  void aHolderThatStoodStillFindsItsLockGone() throws Exception {
    Candidate one = new Candidate("one");
    Candidate two = new Candidate("two");
    one.acquire().get(30, TimeUnit.SECONDS);
    CompletableFuture<Void> waiting = two.acquire();
    CountDownLatch standing = new CountDownLatch(1);
    one.loop.execute(() -> {
      try {
        standing.await();
      } catch (InterruptedException ended) {
        Thread.currentThread().interrupt();
      }
    });
    waiting.get(60, TimeUnit.SECONDS);
    assertThat(one.lock.heldUntil() - System.nanoTime())
        .as("certain only up to a moment that had passed when the other got it")
        .isNegative();
    standing.countDown();
    RealClient.until("it is told", () -> one.lost.get() == 1);
    assertThat(two.holds()).isTrue();
  }

  @Test
  void whetherAnybodyHoldsItCanBeSeenFromElsewhere() throws Exception {
    Candidate one = new Candidate("one");
    Candidate two = new Candidate("two");
    assertThat(two.seesItVacant()).as("nobody ever had it").isTrue();
    one.acquire().get(30, TimeUnit.SECONDS);
    for (int second = 0; second < 2 * TTL_SECONDS; second++) {
      assertThat(two.seesItVacant()).isFalse();
      TimeUnit.SECONDS.sleep(1);
    }
    one.loop.stop(); // renews no more, as if killed
    RealClient.until("it is seen", two::seesItVacant);
    two.acquire().get(30, TimeUnit.SECONDS);
    assertThat(two.seesItVacant()).isFalse();
    two.release().get(30, TimeUnit.SECONDS);
    assertThat(two.seesItVacant()).isTrue();
  }

  @Test
  void aTransactionNeedsTheLockAndTheRevisionOfItsGuard() throws Exception {
    Candidate one = new Candidate("one");
    Backend backend = backend(one.world);
    Optional<byte[]> small = Optional.of(new byte[] {1});
    Optional<byte[]> large = Optional.of(new byte[350_000]);
    assertRefused(one.commit(0, Map.of("t/head", small)));
    one.acquire().get(30, TimeUnit.SECONDS);
    long first = one.commit(0, Map.of("t/head", small, "t/a", small, "t/ab", large)).join();
    assertRefused(one.commit(0, Map.of("t/a", large)));

    Map<String, Optional<byte[]>> changes = new HashMap<>();
    IntStream.range(0, 59).forEach(i -> changes.put("t/many-" + i, small));
    changes.putAll(Map.of("t/head", Optional.of(new byte[] {2}), "t/ab", Optional.empty()));
    long second = one.commit(first, changes).join();
    assertRefused(one.commit(first, Map.of("t/a", large)));

    takeAway(); // the holder notices that only at its next renewal
    assertRefused(one.commit(second, Map.of("t/a", large)));
    Map<String, Stored> found =
        backend
            .readTogether(List.of("t/head", "t/a", "t/ab", "t/many-1"))
            .toCompletableFuture()
            .join();
    assertThat(found).containsOnlyKeys("t/head", "t/a", "t/many-1");
    assertThat(found.get("t/head").revision()).isEqualTo(second);
    assertThat(found.get("t/a").bytes().orElseThrow()).containsExactly(1);
    assertThat(backend.readTogether(List.of("t/none")).toCompletableFuture().join()).isEmpty();
  }

  private static void assertRefused(CompletableFuture<Long> transaction) {
    assertThatThrownBy(transaction::join)
        .cause()
        .isInstanceOfSatisfying(
            StoreException.class,
            refusal -> assertThat(refusal.reason()).isEqualTo(StoreException.Reason.CONFLICTS));
  }

  @Test
  void aKeyTakenAwayIsALockLost() throws Exception {
    Candidate one = new Candidate("one");
    one.acquire().get(30, TimeUnit.SECONDS);
    takeAway();
    RealClient.until("it is lost", () -> one.lost.get() == 1);
    giveBack();
    one.acquire().get(30, TimeUnit.SECONDS);
    assertThat(one.holds()).isTrue();
  }

  @Test
  void onlyItsHolderGetsAConfirmation() throws Exception {
    Candidate one = new Candidate("one");
    one.acquire().join();
    assertThat(one.confirm()).succeedsWithin(Duration.ofMinutes(1));

    takeAway();
    CompletableFuture<Void> asked = one.confirm();

    Awaitility.await("it has lost the lock")
        .atMost(Duration.ofMinutes(1))
        .until(() -> one.lost.get() == 1);
    assertThat(asked).isNotCompleted();
  }
}
