package io.ringdaemon.daemon.local;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.ExecutorLoop;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;
import io.ringdaemon.time.internal.WorkQueue;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * On every loop, a timer that becomes due waits behind the tasks that are queued by then, but not
 * behind a work queue.
 */
@Tag("slow")
class LoopContractTest {
  private static final int TASKS = 40;
  private static final Duration TASK = Duration.ofMillis(20);
  private static final Duration TIMER = Duration.ofMillis(100);

  /** How many tasks were queued before the timer was due, and how many have run before it. */
  private record Order(int queued, int run) {}

  private static CompletableFuture<Order> race(Loop loop, Runnable work) {
    CompletableFuture<Order> order = new CompletableFuture<>();
    AtomicInteger queued = new AtomicInteger();
    AtomicInteger run = new AtomicInteger();
    loop.execute(() -> {
      long due = loop.nanoTime() + TIMER.toNanos();
      loop.after(TIMER, () -> order.complete(new Order(queued.get(), run.get())));
      for (int i = 0; i < TASKS; i++) {
        loop.execute(() -> {
          work.run();
          run.incrementAndGet();
        });
        queued.addAndGet(loop.nanoTime() - due < 0 ? 1 : 0);
      }
    });
    return order;
  }

  private static void assertTimerWaits(Loop loop) throws Exception {
    Order order = race(loop, () -> LockSupport.parkNanos(TASK.toNanos())).get(1, TimeUnit.MINUTES);
    assertThat(order.run).isGreaterThanOrEqualTo(order.queued);
    var beforeTimer = raceInQueue(loop, () -> Uninterruptibles.sleepUninterruptibly(TASK));
    assertThat(beforeTimer.get(1, TimeUnit.MINUTES)).isLessThan(TASKS / 2);
  }

  private static CompletableFuture<Integer> raceInQueue(Loop loop, Runnable work) {
    WorkQueue queue = WorkQueue.of(loop);
    CompletableFuture<Integer> beforeTimer = new CompletableFuture<>();
    AtomicInteger run = new AtomicInteger();
    loop.execute(() -> {
      loop.after(TIMER, () -> beforeTimer.complete(run.get()));
      for (int i = 0; i < TASKS; i++) {
        queue.execute(
            Lane.TABLES,
            () -> {
              work.run();
              run.incrementAndGet();
            });
      }
    });
    return beforeTimer.thenCompose(
        count -> queue.call(Ticket.of(Lane.TABLES), () -> false, () -> count));
  }

  @Test
  void inVirtualTime() {
    VirtualTime time = new VirtualTime(1);
    VirtualTime.Node loop = time.node();
    var order = race(loop, () -> loop.work(TASK));
    time.runFor(Duration.ofSeconds(1));
    assertThat(order).isCompletedWithValue(new Order(TASKS, TASKS));
    var beforeTimer = raceInQueue(loop, () -> loop.work(TASK));
    time.runFor(Duration.ofSeconds(1));
    assertThat(beforeTimer.getNow(TASKS)).isLessThan(TASKS / 2);
  }

  @Test
  void onNetty() throws Exception {
    NettyLoop loop = new NettyLoop(Metrics.noop());
    try {
      assertTimerWaits(loop);
    } finally {
      loop.stop();
    }
  }

  @Test
  void onAnExecutor() throws Exception {
    var executor = Executors.newSingleThreadScheduledExecutor();
    try {
      assertTimerWaits(new ExecutorLoop(executor));
    } finally {
      executor.shutdown();
    }
  }

  /** Any logged error fails a test. */
  @Test
  void theLastTaskOfAnExecutorMaySetATimer() throws Exception {
    var executor = Executors.newSingleThreadScheduledExecutor();
    Loop loop = new ExecutorLoop(executor);
    loop.execute(() -> {
      executor.shutdown();
      loop.after(TIMER, () -> {});
    });
    assertThat(executor.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
  }
}
