package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.Stalls;
import io.ringdaemon.client.TestDaemon.Call;
import io.ringdaemon.replication.Answer;
import io.ringdaemon.replication.BatchOptions;
import io.ringdaemon.replication.BatchTracker;
import io.ringdaemon.replication.Cancellation;
import io.ringdaemon.replication.QuorumOptions;
import io.ringdaemon.ring.KeyMove;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.ReplicationSet;
import io.ringdaemon.ring.Rings;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A client whose connections break. The client has threads and sockets, so this test needs them,
 * too; it waits for events only, and never for a fixed time.
 */
@Tag("slow") // its sockets have time limits of 600 ms and 2 s
@Timeout(120)
class RingClientTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(10);

  private TestDaemon daemon;
  private TestDaemon second;
  private RingClient client;

  @BeforeEach
  void connect() throws IOException {
    daemon = new TestDaemon();
    second = new TestDaemon();
    client = RingClient.builder("r").daemon(daemon.url()).daemon(second.url()).connect();
  }

  @AfterEach
  void end() throws IOException {
    client.close();
    daemon.close();
    second.close();
  }

  /** The client waits 2 s for a response. After a longer stall, its next request is answered. */
  private Call follow(TestDaemon from, String hash, String self) {
    return Stalls.callAgainIfStalled(
        Duration.ofSeconds(1),
        () -> {
          Call call = from.next("GET");
          try {
            call.begin();
            call.event("ring", TestDaemon.ring(hash, self, "a"));
            while (!client.ring().version().equals(hash) && call.isOpen()) {
              client.awaitChange(client.state(), POLL);
            }
          } catch (SocketException tooLate) {
            call.hangUp();
          }
          assertThat(client.ring().version()).isEqualTo(hash);
          return call;
        });
  }

  @Test
  void aClientFollowsItsDaemonAgainWhenTheConnectionBreaks() throws Exception {
    follow(daemon, "v1", "a").hangUp();
    Call call = follow(daemon, "v2", "a");
    RingState before = client.state();
    call.event("ring", TestDaemon.ring("v3", "a", "a"));
    client.awaitChange(before, LIMIT);
    assertThat(client.problem()).isEmpty();
  }

  /** Pauses grow up to three seconds. */
  @Test
  void aClientAsksEveryFewSecondsHoweverLongItsDaemonsFail() throws Exception {
    for (int round = 0; round < 8; round++) {
      Stalls.repeatIfStalled(
          Duration.ofSeconds(1),
          () -> {
            long began = System.nanoTime();
            daemon.next("GET").hangUp();
            Duration pause = Duration.ofNanos(System.nanoTime() - began);
            second.next("GET").hangUp();
            assertThat(pause).isLessThan(Duration.ofSeconds(5));
          });
    }
    follow(daemon, "v1", "a");
  }

  /** Without an answer, the fifth pause and all later ones would be a second or longer. */
  @Test
  void pausesAreShortAgainAfterADaemonHasAnswered() throws Exception {
    for (int round = 0; round < 5; round++) {
      follow(daemon, "v" + round, "a").hangUp();
    }
    Stalls.repeatIfStalled(
        Duration.ofMillis(500),
        () -> {
          long began = System.nanoTime();
          Call call = follow(daemon, "v" + began, "a");
          call.hangUp();
          assertThat(Duration.ofNanos(call.arrived() - began)).isLessThan(Duration.ofSeconds(1));
        });
  }

  /** A response must begin within two seconds, but the daemon's signs of life are rarer. */
  @Test
  void aClientStaysWithADaemonThatHasNoNews() throws Exception {
    Call call = follow(daemon, "v1", "a");
    call.socket().setSoTimeout(3_000);
    assertThatThrownBy(call.in()::read).isInstanceOf(SocketTimeoutException.class);
  }

  @Test
  void aListenerThatFailsStopsNeitherTheClientNorOtherListeners() throws Exception {
    Call call = follow(daemon, "v1", "a");
    CompletableFuture<Boolean> told = new CompletableFuture<>();
    client.onChange((before, after) -> {
      throw new IllegalStateException("a bug");
    });
    client.onChange((before, after) -> {
      if (after.version().equals("v2")) { // listeners may still be called for v1
        told.complete(true);
      }
    });
    call.event("ring", TestDaemon.ring("v2", "a", "a"));
    assertThat(told).succeedsWithin(LIMIT);
    call.hangUp();
    follow(daemon, "v3", "a");
  }

  @Test
  void aConnectionToAnotherServerIsClosed() throws Exception {
    Call call = daemon.next("GET");
    call.send("HTTP/1.0 200 OK\r\n\r\n");
    call.awaitEnd();
  }

  @Test
  void cancellingTheResultCancelsTheCalls() throws Exception {
    ReplicationSet owners = Rings.of("a:ACTIVE:1", 1, false).owners(0, Operation.READ);
    CompletableFuture<Cancellation> sent = new CompletableFuture<>();
    CompletableFuture<List<Answer<String>>> result =
        client.ask(
            owners,
            (instance, call) -> {
              sent.complete(call);
              return new CompletableFuture<>();
            },
            QuorumOptions.defaults());
    Cancellation call = sent.get(30, TimeUnit.SECONDS);
    result.cancel(false);
    assertThat(call.whenCancelled()).succeedsWithin(LIMIT);
  }

  @Test
  void aClientFollowsAnotherDaemonWhileTheFirstIsDown() throws Exception {
    follow(daemon, "v1", "a");
    daemon.close();
    follow(second, "v2", "b");
    assertThat(client.selfId()).as("that of this host's daemon").isEqualTo("a");
  }

  /** Asking it takes two seconds. */
  @Test
  void changesArriveWhileTheFirstDaemonHangs() throws Exception {
    follow(daemon, "v1", "a").hangUp();
    daemon.next("GET").hangUp();
    Call call = follow(second, "v2", "b");
    Stalls.repeatIfStalled(
        Duration.ofSeconds(1),
        () -> {
          Call hanging = null;
          while (hanging == null) {
            call.event("ring", TestDaemon.ring("v" + System.nanoTime(), "b", "b"));
            hanging = daemon.poll(Duration.ofMillis(200));
          }
          RingState before = client.state();
          call.event("ring", TestDaemon.ring("v" + System.nanoTime(), "b", "b"));
          client.awaitChange(before, LIMIT);
          assertThat(hanging.isOpen()).as("the change has arrived first").isTrue();
        });
  }

  /** It is asked every five seconds, when the other daemon sends something. */
  @Test
  void theFirstDaemonIsAskedAgainAfterItDidNotAnswer() throws Exception {
    daemon.next("GET").hangUp();
    Call call = follow(second, "v1", "b");
    for (int asked = 0, polls = 0; asked < 2; polls++) {
      assertThat(polls).as("signs of life sent").isLessThan(200);
      call.send(":\n");
      Call check = daemon.poll(Duration.ofMillis(200));
      if (check != null) {
        check.hangUp();
        asked++;
      }
    }
  }

  @Test
  void theAgeOfTheViewCountsFromTheLastMessage() throws Exception {
    Call call = follow(daemon, "v1", "a");
    long sent = System.nanoTime();
    RingState before = client.state();
    call.event("ring", TestDaemon.ring("v2", "a", "a"));
    client.awaitChange(before, LIMIT);
    Duration age = client.age();
    assertThat(age).isLessThanOrEqualTo(Duration.ofNanos(System.nanoTime() - sent));
  }

  /** Sends a view with three replicas, and waits for it. The epoch shows that it has arrived. */
  private void send(Call call, long epoch, String instances) throws Exception {
    call.event("ring", TestDaemon.ring(epoch, instances));
    until(() -> client.leader().equals(Optional.of(new Leader("a", epoch))));
  }

  private void until(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      client.awaitChange(client.state(), POLL);
    }
  }

  @Test
  void aKeptRingAgesAndIsReportedWithTheLatestLeader() throws Exception {
    Call call = follow(daemon, "v1", "a");
    send(call, 8, "a:ACTIVE");
    long confirmed = System.nanoTime();
    List<List<KeyMove>> moves = new CopyOnWriteArrayList<>();
    send(call, 9, "a:LEAVING");
    client.onKeysMoved(moves::add);
    call.send(":\n");
    send(call, 10, "a:JOINING");

    assertThat(client.owner("k").id()).isEqualTo("a");
    assertThat(client.problem().orElseThrow()).contains("no instance can serve");
    Duration since = Duration.ofNanos(System.nanoTime() - confirmed);
    assertThat(client.age()).isGreaterThanOrEqualTo(since);

    send(call, 11, "a:ACTIVE");
    assertThat(client.problem()).isEmpty();
    assertThat(moves).isEmpty();
  }

  @Test
  void onlyLookupsWithoutAQuorumUseTheOlderRing() throws Exception {
    Call call = follow(daemon, "v1", "a");
    send(call, 8, "a:ACTIVE b:ACTIVE c:ACTIVE");
    long confirmed = System.nanoTime();
    send(call, 9, "a:ACTIVE b:LEAVING c:LEAVING");

    assertThat(client.owners("k").instances()).hasSize(1);
    assertThat(client.owners("k", Operation.READ).instances()).hasSize(3);
    assertThat(client.problem()).isEmpty();

    assertThat(client.owners("k", Operation.WRITE).instances()).hasSize(3);
    assertThat(client.problem().orElseThrow()).contains("quorum");
    Duration since = Duration.ofNanos(System.nanoTime() - confirmed);
    assertThat(client.age()).isGreaterThanOrEqualTo(since);
    BatchTracker batch =
        client.send(
            List.of("k"),
            Operation.WRITE,
            (instance, indexes, cancellation) -> CompletableFuture.completedStage("done"),
            BatchOptions.DEFAULTS);
    assertThat(batch.result()).succeedsWithin(LIMIT);
  }

  @Test
  void aClosedClientClosesItsConnection() throws Exception {
    Call call = follow(daemon, "v1", "a");
    client.close();
    call.awaitEnd();
  }

  private static String granted(int seconds) {
    return "{\"granted\": true, \"leaseMillis\": " + seconds * 1_000 + ", \"epoch\": 7}";
  }

  /**
   * Answers a request for the lease, and those that follow until the answer is heard: the client
   * waits only 600 ms for each. Returns the last request that was answered.
   */
  private Call answer(Call first, String json, BooleanSupplier heard)
      throws IOException, InterruptedException {
    Call answered = first;
    answered.answer(json);
    while (!heard.getAsBoolean()) {
      assertThat(Duration.ofNanos(System.nanoTime() - first.arrived())).as(json).isLessThan(LIMIT);
      Call next = daemon.poll(POLL);
      if (next != null && heard.getAsBoolean()) {
        next.hangUp();
      } else if (next != null) {
        answered = next;
        answered.answer(json);
      }
    }
    return answered;
  }

  /** The daemon counts from the request, and gives the lease to another process then. */
  @Test
  void aLeaseIsCountedFromItsRequest() throws Exception {
    follow(daemon, "v1", "a");
    try (LeaderLease lease = client.lead()) {
      Call request = answer(daemon.next("POST"), granted(60), lease::isHeld);
      assertThat(lease.await(LIMIT)).isTrue();
      long latest = request.arrived() + Duration.ofSeconds(59).toNanos();
      assertThat(lease.validUntil() - latest).isNegative();
      daemon.next("POST").hangUp();
      Call renewal = daemon.next("POST");
      assertThat(lease.isHeld()).as("although the renewal before got lost").isTrue();
      answer(renewal, "{\"granted\": false, \"waitMillis\": 100}", () -> !lease.isHeld());
      daemon.next("POST").hangUp();
      assertThat(lease.isHeld()).isFalse();
      daemon.close();
    }
  }

  /** A lease is valid for two seconds. */
  @Test
  void aLostRequestForTheLeaseIsRepeatedSoon() throws Exception {
    follow(daemon, "v1", "a");
    try (LeaderLease lease = client.lead()) {
      Stalls.repeatIfStalled(
          Duration.ofSeconds(1),
          () -> {
            Call lost = daemon.next("POST");
            lost.hangUp();
            Call again = daemon.next("POST");
            again.hangUp();
            assertThat(Duration.ofNanos(again.arrived() - lost.arrived()))
                .isLessThan(Duration.ofSeconds(2));
          });
      assertThat(lease.isHeld()).isFalse();
      daemon.close();
    }
  }

  @Test
  void aProcessThatWaitsForTheLeadTellsItsDaemon() throws Exception {
    follow(daemon, "v1", "b");
    try (LeaderLease lease = client.lead()) {
      daemon.next("POST").answer("{\"granted\": false}");
      assertThat(lease.isHeld()).isFalse();
      daemon.close();
    }
  }

  @Test
  void aLeaseIsGivenBackWhenTheWorkHasEnded() throws Exception {
    follow(daemon, "v1", "a");
    LeaderLease lease = client.lead();
    answer(daemon.next("POST"), granted(60), lease::isHeld);
    assertThat(lease.await(LIMIT)).isTrue();
    CompletableFuture<Void> closed = CompletableFuture.runAsync(lease::close);
    daemon.next("DELETE").answer("");
    closed.join();
    assertThat(lease.isHeld()).isFalse();
  }
}
