package io.ringdaemon.daemon.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.metrics.Metrics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class LongPollsTest {
  private final NettyLoop loop = new NettyLoop(Metrics.noop());
  private final ScheduledThreadPoolExecutor answers =
      new ScheduledThreadPoolExecutor(1, task -> new Thread(task, "answers"));
  private final AtomicInteger index = new AtomicInteger(1);
  private final Set<String> threads = ConcurrentHashMap.newKeySet();
  private final LongPolls<String, Status> polls =
      new LongPolls<>(loop, answers, () -> status(index.get()));

  private record Status(long index) {}

  private Status status(long at) {
    threads.add(Thread.currentThread().getName());
    return new Status(at);
  }

  private CompletableFuture<Status> ask(long known, Duration wait) {
    return polls.ask("ring", () -> index.get() != known, wait);
  }

  @AfterEach
  void stop() {
    loop.stop();
    answers.shutdownNow();
  }

  @Test
  void thousandsWhoWaitAreAnsweredOffTheLoopWithOneStatus() throws Exception {
    List<CompletableFuture<Status>> waiting = new ArrayList<>();
    for (int i = 0; i < 4000; i++) {
      CompletableFuture<Status> answer = ask(1, Duration.ofMinutes(5));
      waiting.add(
          answer.thenApply(status -> {
            threads.add(Thread.currentThread().getName());
            return status;
          }));
    }
    answers.submit(() -> {}).get(); // all of them wait now
    loop.execute(() -> {
      index.incrementAndGet();
      polls.wake(List.of("ring"));
    });

    Status first = waiting.get(0).get(1, TimeUnit.MINUTES);
    assertThat(first.index()).isEqualTo(2);
    for (CompletableFuture<Status> answer : waiting) {
      assertThat(answer.get(1, TimeUnit.MINUTES)).isSameAs(first);
    }
    assertThat(threads).containsExactly("answers");
  }

  @Test
  void aChangeJustBeforeARequestBeginsToWaitIsNotMissed() throws Exception {
    BooleanSupplier changedRightAfterwards =
        () -> {
          boolean changed = index.getAndSet(2) != 1;
          polls.wake(List.of("ring"));
          return changed;
        };
    CompletableFuture<Status> answer =
        polls.ask("ring", changedRightAfterwards, Duration.ofHours(1));
    assertThat(answer.get(1, TimeUnit.MINUTES).index()).isEqualTo(2);
  }

  @Test
  void whoWaitedLongEnoughIsAnsweredOffTheLoopToo() throws Exception {
    CompletableFuture<Status> answer = ask(1, Duration.ofMillis(10));

    assertThat(answer.get(1, TimeUnit.MINUTES).index()).isEqualTo(1);
    assertThat(threads).containsExactly("answers");
  }

  @Test
  void whoIsAnsweredOrGoesLeavesNoTimer() throws Exception {
    answers.setRemoveOnCancelPolicy(true);
    CompletableFuture<Status> answered = ask(1, Duration.ofMinutes(5));
    CompletableFuture<Status> gone = ask(1, Duration.ofMinutes(5));
    answers.submit(() -> {}).get(); // both wait now
    assertThat(answers.getQueue()).hasSize(2);

    gone.cancel(false);
    polls.wake(List.of("ring"));

    answered.get(1, TimeUnit.MINUTES);
    answers.submit(() -> {}).get();
    assertThat(answers.getQueue()).isEmpty();
  }

  @Test
  void nothingIsComputedForThoseWhoHaveGone() throws Exception {
    CompletableFuture<Status> gone = ask(1, Duration.ofMinutes(5));
    answers.submit(() -> {}).get(); // it waits now
    gone.cancel(false);
    answers.submit(() -> {}).get();

    polls.wake(List.of("ring"));
    answers.submit(() -> {}).get();

    assertThat(threads).isEmpty();
  }

  @Test
  void whoKnowsAnotherIndexIsAnsweredAtOnce() throws Exception {
    assertThat(ask(7, Duration.ofMinutes(5)).get(1, TimeUnit.MINUTES).index()).isEqualTo(1);
  }
}
