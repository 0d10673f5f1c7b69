package io.ringdaemon.daemon.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoneMember;
import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.election.LeaderRecordCodec;
import io.ringdaemon.election.WorkLease;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.table.SimStore;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.web.Predecessor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Leases of the only node, in virtual time. */
class LeaseServiceTest {
  private static final Duration SOON = Duration.ofMinutes(1);
  private static final Key<LeaderRecord> RECORD =
      new Key<>(LoneMember.KEY + "/leader", LeaderRecordCodec.INSTANCE);

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final KvStore store = new InMemoryKvStore(node.world());
  private int failing;
  private RingMember member;
  private LeaseService leases;

  /** The store as the service reaches it: the next {@link #failing} writes fail. */
  private final KvStore unreliable =
      new KvStore() {
        @Override
        public <V extends Mergeable<V>> V get(Key<V> key) {
          return store.get(key);
        }

        @Override
        public <V extends Mergeable<V>> CompletionStage<V> cas(
            Key<V> key, UnaryOperator<V> update) {
          return failing-- > 0
              ? CompletableFuture.failedFuture(new IllegalStateException("unreachable"))
              : store.cas(key, update);
        }

        @Override
        public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
          return store.watch(key, watcher);
        }

        @Override
        public CompletionStage<Void> firstContact() {
          return store.firstContact();
        }
      };

  @BeforeEach
  void start() {
    node.enter(() -> {
      member = LoneMember.start(node.world(), store);
      leases = new LeaseService(node.world(), unreliable, member, LoneMember.NODE.life());
    });
  }

  private <T> T on(Supplier<T> work) {
    CompletableFuture<T> done = new CompletableFuture<>();
    node.enter(() -> done.complete(work.get()));
    return done.join();
  }

  private boolean granted(String holder) {
    return on(() -> leases.ask(holder)).granted();
  }

  private void resign() {
    on(() -> member.election().orElseThrow().resign());
  }

  private LeaderRecord record() {
    return on(() -> store.get(RECORD));
  }

  @Test
  void theEndOfTheWorkIsRecordedEvenIfTheFirstWritesFail() {
    time.runUntil(SOON, () -> granted("command"));
    long epoch = record().epoch();
    failing = 3;

    resign();
    time.runFor(Duration.ofMillis(500));
    assertThat(record().ended().epoch()).as("the command still runs").isLessThan(epoch);
    on(() -> leases.release("command"));

    time.runUntil(SOON, () -> record().ended().epoch() == epoch);
  }

  @Test
  void aNodeThatLeavesWaitsUntilTheCommandHasEnded() {
    time.runUntil(SOON, () -> granted("command"));

    CompletableFuture<Void> left = on(() -> leases.part().toCompletableFuture());
    time.runFor(Duration.ofSeconds(2));
    assertThat(left).isNotDone();
    on(() -> leases.release("command"));

    time.runUntil(Duration.ofSeconds(1), left::isDone);
  }

  @Test
  void aNodeThatLeavesWaitsNoLongerThanALeaseLasts() {
    time.runUntil(SOON, () -> granted("command"));

    CompletableFuture<Void> left = on(() -> leases.part().toCompletableFuture());

    time.runUntil(WorkLease.LEASE.plusSeconds(1), left::isDone);
  }

  @Test
  void thePreviousLeaderWasReplacedWhenTheNextOneClaimed() {
    time.runUntil(SOON, () -> granted("command"));
    on(() -> leases.release("command"));
    resign();
    time.runUntil(SOON, () -> leases.predecessor().isPresent());
    Predecessor before = leases.predecessor().orElseThrow();
    assertThat(before.until()).isEqualTo(time.now());

    time.runFor(Duration.ofSeconds(5));
    LeaderRecord.Ended later = new LeaderRecord.Ended(before.epoch(), "z");
    on(() -> store.cas(RECORD, held -> held.withEnded(later)));
    time.runFor(Duration.ofSeconds(1));

    assertThat(record().ended()).isEqualTo(later);
    assertThat(leases.predecessor().orElseThrow().until()).isEqualTo(before.until());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRenewalWaitsOutALapse(boolean keepsLock) {
    SimStore locks = new SimStore(time);
    KvStore own = new InMemoryKvStore(node.world());
    member = on(() -> LoneMember.start(node.world(), own, locks.connect("self", node)));
    leases = on(() -> new LeaseService(node.world(), own, member, LoneMember.NODE.life()));
    time.runUntil(SOON, () -> granted("command"));
    node.freeze(Duration.ofMillis(1_100));
    time.runFor(Duration.ofMillis(1_099));
    if (!keepsLock) {
      locks.endLock();
    }

    var renewed = on(() -> leases.afterLapse().thenApply(over -> leases.ask("command").granted()));

    assertThat(renewed).isNotDone();
    time.runFor(Duration.ofMillis(100));
    assertThat(renewed).isCompletedWithValue(keepsLock);
  }
}
