package io.ringdaemon.time.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@SuppressWarnings("FutureReturnValueIgnored") // the tests look at what was begun
class WorkQueueTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node loop = time.node();
  private final List<String> log = new ArrayList<>();
  private final List<String> begun = new ArrayList<>();
  private long processorTime;
  private final LoopLateness lateness =
      new LoopLateness(loop::nanoTime, () -> processorTime, Metrics.noop(), log::add);
  private final WorkQueue queue = new WorkQueue(loop, lateness, Metrics.noop());

  private boolean compute(String name, long millis) {
    loop.work(Duration.ofMillis(millis));
    processorTime += millis * 1_000_000;
    return begun.add(name);
  }

  private CompletableFuture<?> ask(Ticket ticket, String name, long millis) {
    return queue.call(ticket, () -> false, () -> compute(name, millis));
  }

  private Duration latestTick(Consumer<Lane> request) {
    List<Long> delays = new ArrayList<>();
    for (int i = 1; i <= 200; i++) {
      Duration pause = Duration.ofMillis(100L * i);
      long due = time.nanoTime() + pause.toNanos();
      loop.after(pause, () -> delays.add(loop.nanoTime() - due));
    }
    for (int i = 0; i < 1_000; i++) {
      List.of(Lane.values()).forEach(request);
    }
    time.runFor(MINUTE);
    return Duration.ofNanos(Collections.max(delays));
  }

  @Test
  void aThousandRequestsInEveryLaneDelayNoTick() {
    assertThat(latestTick(lane -> ask(Ticket.of(lane), lane.word(), 2)))
        .isLessThan(Duration.ofMillis(50));
    assertThat(Collections.frequency(begun, "renewals")).isEqualTo(1_000);
  }

  @Test
  @Tag("slow")
  void theyDoIfOneLaneBypassesTheQueue() {
    Consumer<Lane> bypass = lane -> loop.execute(() -> compute("", lane == Lane.LOCKS ? 2 : 0));
    assertThat(latestTick(bypass)).isGreaterThan(Duration.ofSeconds(1));
  }

  @Test
  void aSaturatedLoopLeavesTheQueueItsShare() {
    loop.execute(this::keepBusy);
    IntStream.range(0, 1_000).forEach(i -> ask(Ticket.of(Lane.RENEWALS), "renewal", 2));
    time.runFor(Duration.ofSeconds(8));
    assertThat(begun).hasSize(1_000);
  }

  private void keepBusy() {
    loop.work(Duration.ofMillis(100));
    loop.execute(this::keepBusy);
  }

  @Test
  void lanesShareTimeAndKeepTheirOrder() {
    List.of("first", "second")
        .forEach(name -> queue.execute(Lane.TABLES, () -> compute(name, 100)));
    IntStream.range(0, 50).forEach(i -> ask(Ticket.of(Lane.RENEWALS), "r" + i, 1));
    time.runFor(MINUTE);
    assertThat(begun).startsWith("r0", "first", "r1", "r2").endsWith("r49", "second");
  }

  @Test
  void aRenewalOvertakesAllButTheRequestsOfItsHolder() {
    IntStream.range(0, 100).forEach(i -> ask(Ticket.of(Lane.LOCK_WRITES), "write", 1));
    ask(Ticket.of(Lane.LOCK_WRITES, "a"), "a acquires", 1);
    ask(Ticket.end("a"), "a releases", 1);
    ask(Ticket.of(Lane.RENEWALS, "a"), "a renews", 1);
    ask(Ticket.of(Lane.LOCK_WRITES, "a"), "a acquires again", 1);
    ask(Ticket.of(Lane.RENEWALS, "b"), "b renews", 1);
    time.runFor(MINUTE);
    assertThat(begun)
        .startsWith("b renews")
        .endsWith("a acquires", "a releases", "a renews", "a acquires again");
  }

  @Test
  void onlyAnEndIsBegunAfterItsClientHasGone() {
    var write = queue.call(Ticket.of(Lane.LOCK_WRITES), () -> true, () -> begun.add("write"));
    queue.call(Ticket.end("a"), () -> true, () -> begun.add("release"));
    ask(Ticket.of(Lane.JOBS), "begin", 1).cancel(false);
    ask(Ticket.end("b"), "end", 1).cancel(false);
    time.runFor(MINUTE);
    assertThat(begun).containsExactly("release", "end");
    assertThat(write).isCancelled();
  }

  @Test
  void aFullLaneRefusesAtOnceAndTheOthersDoNot() {
    ask(Ticket.of(Lane.POOLS).withBytes(WorkQueue.MAX_BYTES), "large", 1);
    assertRefused(ask(Ticket.of(Lane.POOLS), "refused", 1));
    ask(Ticket.of(Lane.RENEWALS), "renewal", 1);
    time.runFor(MINUTE);
    ask(Ticket.of(Lane.POOLS), "later", 1);
    time.runFor(MINUTE);
    assertThat(begun).containsExactly("renewal", "large", "later");
  }

  private static void assertRefused(CompletableFuture<?> answer) {
    assertThatThrownBy(() -> answer.getNow(null)).hasCauseInstanceOf(OverloadedException.class);
  }

  @Test
  void writesWaitForTheAnswersOfEarlierOnesForFiveSeconds() {
    CompletableFuture<String> leader = new CompletableFuture<>();
    IntStream.range(0, 256)
        .forEach(i -> queue.submit(Ticket.of(Lane.LOCK_WRITES), () -> false, () -> leader));
    var early = ask(Ticket.of(Lane.LOCK_WRITES, "a"), "early", 1);
    ask(Ticket.of(Lane.RENEWALS, "a"), "renewal", 1);
    time.runFor(Duration.ofMillis(4_900));
    assertThat(early).isNotDone();
    ask(Ticket.of(Lane.LOCK_WRITES), "late", 1);

    time.runFor(Duration.ofMillis(250));
    assertRefused(early);
    assertThat(begun).containsExactly("renewal");
    leader.complete("");
    time.runFor(Duration.ofMillis(1));
    assertThat(begun).containsExactly("renewal", "late");
  }

  @Test
  void aTaskThatThrowsStopsNoOther() {
    var failed = queue.call(Ticket.of(Lane.JOBS), () -> false, () -> List.of().get(0));
    queue.execute(Lane.TABLES, () -> List.of().clear());
    queue.execute(Lane.TABLES, () -> begun.add("next"));
    assertThatThrownBy(() -> time.runFor(MINUTE)).isInstanceOf(UnsupportedOperationException.class);
    time.runFor(MINUTE);
    assertThat(failed).isCompletedExceptionally();
    assertThat(begun).containsExactly("next");
  }

  @Test
  void theLogTellsASlowTaskFromABusyHost() {
    loop.enter(() -> lateness.run("a message", () -> ask(Ticket.of(Lane.POOLS), "planted", 300)));
    ask(Ticket.of(Lane.POOLS), "no longer", 300);
    time.runFor(MINUTE);
    loop.enter(() -> lateness.run("a message", () -> loop.work(Duration.ofSeconds(1))));
    time.runFor(MINUTE);
    lateness.explain("long after");
    lateness.onTimer(loop.nanoTime() - 400_000_000);
    lateness.explain("a lead has ended");

    assertThat(log)
        .containsExactly(
            "slow task: WorkQueueTest in the lane pools took 300 ms, with 300 ms of processor time",
            "busy host: a message took 1000 ms, with 0 ms of processor time",
            "busy host: a timer was 400 ms late, and no single task took long",
            "a lead has ended; shortly before, busy host: a timer was 400 ms late, and no single task took long");
  }
}
