package io.ringdaemon.client;

import static io.ringdaemon.client.TestViews.LIMIT;
import static io.ringdaemon.client.TestViews.ids;
import static io.ringdaemon.client.TestViews.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.ring.EmptyRingException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** When a client's listener is called, and which keys the client calls its own. */
@Timeout(120)
class HandoverTest {
  private static final String ALL = "0-4294967295";

  /** Its token is above 200, so the instance with the lowest token owns it. */
  private static final String KEY = "hello";

  private static final String A = "a:1:ACTIVE:healthy:x:100";
  private static final String B = "b:1:ACTIVE:healthy:y:200";
  private static final String C = "c:1:ACTIVE:healthy:z:50";

  private final TestTime time = new TestTime();
  private final RingClient client = TestViews.unconnected(time.timing);
  private final List<String> gains = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    client.close();
  }

  private void show(String... instances) throws IOException {
    TestViews.show(client, "a", TestViews.json(1, true, instances));
  }

  private void settled(String json) throws Exception {
    TestViews.show(client, "a", json);
    client.awaitHandovers(LIMIT);
  }

  private void record(Handover change) {
    gains.add(change.gained().text());
  }

  @Test
  void theListenerIsCalledForEachChangeThatCanMoveKeys() throws Exception {
    client.onHandover(this::record);
    int calls = 0;
    for (String b :
        List.of(
            B,
            "b:2:ACTIVE:healthy:y:200",
            "b:2:LEAVING:healthy:y:200",
            "b:2:LEAVING:down:y:200",
            "b:2:LEAVING:down:z:200",
            "b:2:LEAVING:down:z:201",
            "c:2:LEAVING:down:z:201")) {
      settled(TestViews.json(1, true, A, b));
      assertThat(gains).as(b).hasSize(++calls);
    }
    settled(TestViews.json(2, true, A, "c:2:LEAVING:down:z:201"));
    assertThat(gains).hasSize(++calls);

    settled(TestViews.json(2, true, A.replace("healthy", "suspect"), "c:2:LEAVING:failing:z:201"));
    client.views().confirm();
    client.awaitHandovers(LIMIT);
    assertThat(gains).hasSize(calls);
  }

  @Test
  void anotherHashOfKeysGainsEverything() throws Exception {
    client.onHandover(this::record);
    settled(TestViews.json(1, true, A));
    settled(TestViews.json(1, true, A).replace("mixed", "fnv1a"));
    assertThat(gains).containsExactly(ALL, ALL);
  }

  @Test
  void aSlowListenerDelaysNoViewAndGetsOneCallForAllThatItMissed() throws Exception {
    BlockingQueue<Handover> calls = new LinkedBlockingQueue<>();
    Semaphore finish = new Semaphore(0);
    client.onHandover(change -> {
      calls.add(change);
      finish.acquire();
    });
    show(A, B, "d:1:JOINING:healthy:z:150", "e:1:ACTIVE:down:z:160");
    Handover first = calls.take();
    assertThat(ids(first.peers())).containsExactly("b", "d");
    assertThat(first.lost(KEY)).isFalse();

    show(A, B, C);
    assertThat(client.owner(KEY).id()).isEqualTo("c");
    assertThat(first.lost(KEY)).as("by the latest view").isTrue();
    assertThat(ids(first.holders(KEY))).containsExactly("c");
    assertThat(first.ring().hasInstance("c")).isFalse();

    show(A);
    finish.release();
    assertThat(calls.take().gained().text()).isEqualTo("100-199");

    show(A, C);
    show(A);
    finish.release(2);
    assertThat(calls.take().gained().isEmpty()).as("changed, and changed back").isTrue();
    client.awaitHandovers(LIMIT);
    assertThat(calls).isEmpty();
  }

  @Test
  void aListenerThatFailsIsCalledAgainFromTheViewThatItFinished() throws Exception {
    client.onHandover(change -> {
      if (change.ring().instanceCount() == 2) {
        Thread.currentThread().interrupt();
        throw new AssertionError("no space left");
      }
      record(change);
    });
    settled(TestViews.json(1, true, A, B, C));
    show(A, B);
    until(() -> time.pausesOf("handover").stream().filter(millis -> millis == 2_000).count() > 4);
    assertThat(time.pausesOf("handover").stream().distinct())
        .containsExactly(100L, 200L, 400L, 800L, 1_600L, 2_000L);
    assertThat(client.problem().orElseThrow()).contains("no space left");

    settled(TestViews.json(1, true, A));
    assertThat(gains).containsExactly("50-99", "0-49,100-4294967295");
    assertThat(client.problem()).isEmpty();
  }

  @Test
  void theListenerWaitsUntilThisHostsInstanceIsKnown() throws Exception {
    String ofDaemons = TestViews.json(1, true, A).replaceFirst("\"spread\": \"hosts\",", "");
    client.onHandover(this::record);
    TestViews.show(client, "", ofDaemons);
    client.awaitHandovers(LIMIT);
    settled(ofDaemons);
    assertThat(gains).containsExactly(ALL);
  }

  @Test
  void closingTheClientEndsAListenerThatBlocks() throws Exception {
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    client.onHandover(change -> {
      thread.complete(Thread.currentThread());
      new CountDownLatch(1).await();
    });
    show(A);
    Thread blocked = thread.get();
    client.close();
    until(() -> !blocked.isAlive());
  }

  @Test
  void noKeyIsMineOnceTheDaemonHasBeenSilentForItsGraceAndTenSeconds() throws Exception {
    assertThat(client.isMine(KEY)).as("before the first view").isFalse();
    assertThat(client.holds(KEY)).isFalse();
    show(A, B);
    time.advanceSeconds(39);
    assertThat(client.isMine(KEY)).isTrue();
    assertThat(client.holds(KEY)).isTrue();
    time.advanceSeconds(1);
    assertThat(client.isMine(KEY)).isFalse();
    assertThat(client.holds(KEY)).isFalse();
    assertThat(client.owner(KEY).id()).as("routing continues").isEqualTo("a");
    client.views().confirm();
    assertThat(client.isMine(KEY)).isTrue();
  }

  @Test
  void aKeptViewMakesNoKeyMine() throws Exception {
    show(A);
    show(A.replace("ACTIVE", "LEAVING"));
    assertThat(client.owner(KEY).id()).isEqualTo("a");
    assertThat(client.isMine(KEY)).isFalse();
    assertThat(client.holds(KEY)).isFalse();
    assertThat(client.holders(KEY)).isEmpty();
  }

  @Test
  void aJoiningInstanceHoldsKeysButHandlesNone() throws Exception {
    show(A.replace("ACTIVE", "JOINING"), B);
    assertThat(ids(client.holders(KEY))).containsExactly("a", "b");
    assertThat(client.holds(KEY)).isTrue();
    assertThat(client.isMine(KEY)).isFalse();
    show(A, C.replace("ACTIVE", "JOINING"));
    assertThat(client.isMine(KEY)).isTrue();
  }

  @Test
  void aLookupCanAskForANumberOfOwners() throws Exception {
    assertThatThrownBy(() -> client.owners(KEY, 2)).isInstanceOf(EmptyRingException.class);
    show(A, B, C);
    assertThat(ids(client.owners(KEY, 2).instances())).containsExactly("c", "a");
    assertThat(ids(client.owners(KEY, 9).instances())).containsExactly("c", "a", "b");
    assertThatThrownBy(() -> client.owners(KEY, 0)).hasMessageContaining("1 or more");
  }

  @Test
  void awaitWaitsUntilAnInstanceServesButFailsOnlyWithoutAView() throws Exception {
    assertThatThrownBy(() -> client.await(Duration.ZERO)).isInstanceOf(TimeoutException.class);
    show(A.replace("ACTIVE", "JOINING"));
    client.await(Duration.ofMillis(1));

    FutureTask<String> lookup =
        new FutureTask<>(() -> {
          client.await(Duration.ofMinutes(5));
          return client.owner(KEY).id();
        });
    Thread waiting = RingClient.thread(lookup, "lookup");
    waiting.start();
    until(() -> waiting.getState() == Thread.State.TIMED_WAITING || lookup.isDone());
    show(A);
    assertThat(lookup.get()).isEqualTo("a");
  }
}
