package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Stalls;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The client's threads stop the work in time. WorkerTest has the rules that they follow. */
@Tag("slow") // these threads keep real time
@Timeout(120)
@SuppressWarnings("try") // workers and candidates act in the background
class DeadlinesTest {
  private static final Duration LEASE = Duration.ofMillis(500);
  private static final Duration STOP_TIME = Duration.ofMillis(200);
  private static final Duration ANSWER_DELAY = Duration.ofMillis(50);

  /** For a thread to wake up, beyond the time that the machine has lost. */
  private static final Duration WAKE_TIME = Duration.ofMillis(600);

  private final Stalls stalls = new Stalls();
  private final CompletableFuture<Boolean> started = new CompletableFuture<>();
  private final CompletableFuture<Long> interrupted = new CompletableFuture<>();
  private final CompletableFuture<Boolean> testEnded = new CompletableFuture<>();
  private volatile long asked; // when the last request that was granted has arrived

  @AfterEach
  void end() {
    testEnded.complete(true);
    stalls.close();
  }

  /** A daemon that answers slowly until the task has started, and then hangs. */
  private PoolTransport granting(Duration lease) {
    String grant =
        "{\"version\": 1, \"leaseMillis\": %s, \"hold\": {\"leader\": 7}, \"release\": {}}";
    return (method, path, json, timeout) -> {
      if (method.equals("DELETE") || (started.isDone() && testEnded.join())) {
        return new PoolTransport.Response(204, "");
      }
      asked = System.nanoTime();
      LockSupport.parkNanos(ANSWER_DELAY.toNanos());
      return new PoolTransport.Response(200, grant.formatted(lease.toMillis()));
    };
  }

  /** It never asks whether it may go on, so only the client's timer stops it. */
  private void sleepUntilInterrupted() throws InterruptedException {
    started.complete(true);
    try {
      TimeUnit.MINUTES.sleep(1);
    } finally {
      interrupted.complete(System.nanoTime());
    }
  }

  private void assertInTime(long happened, long since, Duration limit) {
    assertThat(Duration.ofNanos(happened - since))
        .isLessThan(limit.plus(WAKE_TIME).plus(stalls.lostSince(since)));
  }

  @Test
  void anItemEndsWithItsLeaseAndItsTaskIsInterruptedAfterTheStopTime() throws Exception {
    CompletableFuture<Item> granted = new CompletableFuture<>();
    ItemTask task =
        item -> {
          granted.complete(item);
          sleepUntilInterrupted();
        };
    try (var _ = Worker.of("cameras").stopTime(STOP_TIME).transport(granting(LEASE)).start(task)) {
      granted.get().awaitEnd();
      assertInTime(System.nanoTime(), asked, LEASE);
      assertInTime(interrupted.get(), asked, LEASE.plus(STOP_TIME));
    }
  }

  @Test
  void aLeadersTaskIsInterruptedWhenItsLeaseEnds() throws Exception {
    try (var _ =
        Candidate.of("billing").transport(granting(LEASE)).start(term -> sleepUntilInterrupted())) {
      assertInTime(interrupted.get(), asked, LEASE);
    }
  }

  /** No timer counts a suspension. The loop asks for the condition whenever it wakes up. */
  @Test
  void theLoopWakesUpTwiceASecondWhileTheDaemonHangs() throws Exception {
    Semaphore wakes = new Semaphore(0);
    Candidate.Builder builder = Candidate.of("billing").transport(granting(LEASE));
    builder.onlyWhile(() -> {
      wakes.release();
      return true;
    });
    started.complete(true);
    try (var _ = builder.start()) {
      wakes.acquire(3); // two are for the first request
      long woken = System.nanoTime();
      wakes.acquire();
      assertInTime(System.nanoTime(), woken, Duration.ofMillis(500));
    }
  }

  @Test
  void anItemsLeaseCountsFromBeforeTheRequest() throws Exception {
    Duration lease = Duration.ofMinutes(10);
    CompletableFuture<Item> granted = new CompletableFuture<>();
    PoolTransport daemon = granting(lease);
    PoolTransport once =
        (method, path, json, timeout) -> {
          PoolTransport.Response response = daemon.send(method, path, json, timeout);
          started.complete(true);
          return response;
        };
    try (var _ = Worker.of("cameras").transport(once).start(granted::complete)) {
      Item item = granted.get();
      Duration left = lease.minusNanos(System.nanoTime() - asked);
      assertThat(item.leaseLeft()).isLessThanOrEqualTo(left.plusMillis(1)); // it is rounded
    }
  }

  @Test
  void heldReadsTheClockItself() {
    assertThat(new Item("door", 7, "", () -> 1).held()).isTrue();
    assertThat(new Item("door", 7, "", () -> 0).held()).isFalse();
    assertThat(new Term(new Item("leader", 7, "", () -> 0)).held()).isFalse();
  }

  /** Without its margin of a second, each lease ends before the next request. */
  @Test
  void aLeaderLeaseIsNotHeldAfterItsEnd() throws Exception {
    TestDaemon.Handler leading =
        call -> {
          if (call.request().startsWith("GET")) {
            call.begin();
            call.event("ring", TestDaemon.ring("v1", "a", "a"));
          } else {
            call.answer("{\"granted\": true, \"epoch\": 7, \"leaseMillis\": 1300}");
          }
        };
    try (TestDaemon daemon = new TestDaemon(leading);
        RingClient client = RingClient.builder("r").daemon(daemon.url()).connect();
        LeaderLease lease = client.lead()) {
      while (!lease.isHeld()) {
        TimeUnit.MILLISECONDS.sleep(5);
      }
      for (long now = System.nanoTime(); lease.isHeld(); now = System.nanoTime()) {
        assertThat(lease.validUntil() - now).isPositive();
        TimeUnit.MILLISECONDS.sleep(5);
      }
    }
  }
}
