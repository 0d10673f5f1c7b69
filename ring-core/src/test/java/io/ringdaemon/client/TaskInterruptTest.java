package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.client.internal.TaskInterrupt;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TaskInterruptTest {
  private final TaskInterrupt interrupt = new TaskInterrupt();

  /** The task catches the interrupt and returns. Gives the time until its term would end. */
  private Duration stop(Callable<?> task, Duration stopTime) throws InterruptedException {
    Thread thread = Thread.ofPlatform().daemon().start(new FutureTask<>(task));
    while (thread.getState() == Thread.State.RUNNABLE
        || thread.getState() == Thread.State.BLOCKED) {
      Thread.onSpinWait();
    }
    long began = System.nanoTime();
    interrupt.send(thread);
    thread.join();
    interrupt.awaitLeftWork(stopTime);
    return Duration.ofNanos(System.nanoTime() - began);
  }

  @Test
  void aWaitForOtherWorkKeepsTheTerm() throws InterruptedException {
    Duration stopTime = Duration.ofMillis(150);
    Duration least = Duration.ofMillis(100);
    Thread test = Thread.currentThread();

    assertThat(stop(new FutureTask<>(() -> 1)::get, stopTime)).isGreaterThan(least);
    assertThat(stop(() -> new CompletableFuture<>().get(1, TimeUnit.HOURS), stopTime))
        .isGreaterThan(least);
    assertThat(stop(() -> test.join(Duration.ofHours(1)), stopTime)).isGreaterThan(least);
  }

  @Test
  void anIdleTaskGivesWayAtOnce() throws InterruptedException {
    Duration hour = Duration.ofHours(1);
    Term term = new Term(new Item("leader", 1, "", hour::toMillis));

    assertThat(stop(() -> term.await(hour), hour)).isLessThan(hour);
    assertThat(stop(() -> new CountDownLatch(1).await(1, TimeUnit.HOURS), hour)).isLessThan(hour);
  }

  @Test
  void aWaitThatIgnoresTheInterruptLeavesNoWork() throws InterruptedException {
    Duration hour = Duration.ofHours(1);
    var step = new CompletableFuture<>().completeOnTimeout("", 300, TimeUnit.MILLISECONDS);

    assertThat(stop(() -> step.join(), hour)).isLessThan(hour);
  }
}
