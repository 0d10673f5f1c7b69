package io.ringdaemon.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.LeaderRecord.Claim;
import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.kv.FailingStore;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.ring.RingWatcher;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ElectionTest {
  private static final Key<LeaderRecord> KEY = new Key<>("leader", LeaderRecordCodec.INSTANCE);

  private static final Key<RingDesc> RING = new Key<>("ring", RingCodec.INSTANCE);

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final InMemoryKvStore store = new InMemoryKvStore(node.world());
  private final List<Courier.Receiver> receivers = new ArrayList<>();
  private Election election;

  private final Courier courier =
      new Courier() {
        @Override
        public void send(NodeLife to, String topic, byte[] message) {}

        @Override
        public void receive(String topic, Receiver receiver) {
          receivers.add(receiver);
        }

        @Override
        public void stopReceiving(String topic) {}
      };

  private boolean diskFails;
  private @Nullable LeaderLock lock;

  private final EpochStore disk =
      new EpochStore() {
        @Override
        public CompletionStage<OptionalLong> load() {
          return unless(diskFails, CompletableFuture.completedFuture(OptionalLong.empty()));
        }

        @Override
        public CompletionStage<Void> save(long epoch) {
          return unless(diskFails, CompletableFuture.completedFuture(null));
        }
      };

  /** The leader record's store. */
  private final FailingStore records = new FailingStore(store);

  private static <T> CompletionStage<T> unless(boolean fails, CompletionStage<T> answer) {
    return fails ? CompletableFuture.failedFuture(new IllegalStateException("it fails")) : answer;
  }

  private void start() {
    RingOptions options = new RingOptions("test", 1, false, Duration.ofMinutes(1));
    var watcher = new RingWatcher(node.world(), options, store, RING, Liveness.unknown());
    election =
        new Election(
            new Election.Config("me", new NodeLife("me", 1), Policy.LOWEST_TOKEN, Duration.ZERO, 0),
            new Election.Context(
                node.world(),
                records,
                KEY,
                watcher,
                disk,
                (other, timeout) -> CompletableFuture.completedFuture(true),
                courier,
                lock,
                Metrics.noop(),
                (kind, text) -> {}));
  }

  /** Starts the election, in a ring that has only this node's instance. */
  private void register() {
    node.execute(this::start);
    heartbeat();
  }

  private void heartbeat() {
    InstanceDesc own =
        InstanceDesc.of("me", "me:80", "")
            .withState(InstanceState.ACTIVE)
            .withTokens(Tokens.of(1))
            .withVersions(Map.of(InstanceDesc.RING_DAEMON, ProtocolLevel.latest().number()))
            .withTimestamp(time.now().getEpochSecond(), 1);
    node.execute(() -> store.cas(RING, ring -> ring.with(own)));
  }

  private boolean isReleasedAfterHandOverFrom(String name, long life) {
    Claim released = store.get(KEY).claim().orElseThrow().release();
    byte[] message = LeaderRecordCodec.INSTANCE.encode(LeaderRecord.EMPTY.withClaim(released));
    node.execute(
        () -> receivers.forEach(receiver -> receiver.received(new NodeLife(name, life), message)));
    time.runFor(Duration.ofMillis(10));
    return store.get(KEY).claim().orElseThrow().released();
  }

  @Test
  void onlyTheLeaderItselfCanHandOver() {
    node.execute(this::start);
    Claim claim = new Claim(7, "leader", "leader:80", "leader", 2, 0, false);
    node.execute(() -> store.cas(KEY, held -> held.withClaim(claim)));
    time.runFor(Duration.ofMillis(10));
    assertThat(receivers).hasSize(1);
    assertThat(isReleasedAfterHandOverFrom("other", 2)).isFalse();
    assertThat(isReleasedAfterHandOverFrom("leader", 1)).as("an earlier life").isFalse();
    assertThat(isReleasedAfterHandOverFrom("leader", 2)).isTrue();
  }

  /** What happens before its next tick must not make the lead valid again. */
  @Test
  void afterAPauseTheNodeDoesNotReportThatItLeads() {
    register();
    time.runUntil(Duration.ofSeconds(10), () -> election != null && election.leads());
    List<Boolean> leads = new ArrayList<>();
    node.execute(() -> {
      node.work(Duration.ofSeconds(2));
      election.heartbeat(true);
      leads.add(election.leads());
    });
    time.runFor(Duration.ofMillis(1));
    assertThat(leads).containsExactly(false);
  }

  @Test
  void aNodeLeadsSoonAfterItsDiskWorksAgain() {
    diskFails = true;
    register();
    time.runFor(Duration.ofSeconds(30));
    assertThat(election.leads()).isFalse();
    diskFails = false;
    time.runUntil(Duration.ofSeconds(11), election::leads);
  }

  @Test
  void aLeaderReportsAFailingDiskAndKeepsLeading() {
    register();
    time.runUntil(Duration.ofSeconds(10), () -> election != null && election.leads());
    diskFails = true;
    time.runFor(Duration.ofSeconds(30));
    heartbeat();
    time.runUntil(Duration.ofSeconds(32), () -> election.leadership().obstacle().isPresent());
    assertThat(election.leads()).isTrue();
    diskFails = false;
    time.runUntil(Duration.ofSeconds(12), () -> election.leadership().obstacle().isEmpty());
  }

  @Test
  void aNodeLeadsSoonAfterItsStoreWorksAgain() {
    records.fails = true;
    register();
    time.runFor(Duration.ofSeconds(30));
    assertThat(election.leads()).isFalse();
    records.fails = false;
    time.runUntil(Duration.ofSeconds(2), election::leads);
  }

  @Test
  void aLeaderCanLeaveAlthoughItsStoreFails() {
    register();
    time.runUntil(Duration.ofSeconds(10), () -> election != null && election.leads());
    records.fails = true;
    List<String> left = new ArrayList<>();
    node.execute(() -> election.leave().thenRun(() -> left.add("left")));
    time.runFor(Duration.ofMillis(1));
    assertThat(left).hasSize(1);
  }

  @Test
  void aLeaderLeadsWithoutInterruptionWhileNothingHappens() {
    register();
    time.runUntil(Duration.ofSeconds(10), () -> election != null && election.leads());
    for (int i = 0; i < 400; i++) {
      time.runFor(Duration.ofMillis(100));
      assertThat(election.leads()).isTrue();
    }
  }

  /** A lock that is always free, and may be held until a given time. */
  private static final class Lock implements LeaderLock {
    private long until;

    @Override
    public CompletionStage<Void> acquire(Runnable lost) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public long heldUntil() {
      return until;
    }

    @Override
    public CompletionStage<Boolean> vacant() {
      return CompletableFuture.completedFuture(true);
    }

    @Override
    public CompletionStage<Void> release() {
      return CompletableFuture.completedFuture(null);
    }
  }

  @Test
  void aLeaderReportsThatItLeadsOnlyWhileItsLockIsValid() {
    Lock held = new Lock();
    held.until = Duration.ofMinutes(1).toNanos();
    lock = held;
    register();
    time.runUntil(Duration.ofSeconds(10), () -> election != null && election.leads());
    time.runUntil(Duration.ofMinutes(1), () -> !election.leads());
    assertThat(node.nanoTime()).isEqualTo(held.until);
  }
}
