package io.ringdaemon.lock;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.lock.LockResult.Failure;
import io.ringdaemon.lock.Operation.Verb;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LockRulesTest {
  private final LockRules rules = new LockRules(1 << 20);
  private LockTable table = LockTable.EMPTY;
  private long index = 100;
  private long now = 1_000;

  @BeforeEach
  void twoSessions() {
    create("a", false);
    create("b", true);
  }

  private void create(String id, boolean deletes) {
    Duration delay = Duration.ofSeconds(15);
    Session session = new Session("", "node", delay, deletes, Duration.ZERO, true, 0, 0);
    assertThat(run(new LockCommand.CreateSession(id, session)).done()).isTrue();
  }

  private LockResult run(LockCommand command) {
    LockRules.Outcome outcome = rules.apply(table, command, ++index, now);
    table = outcome.table();
    return outcome.result();
  }

  private LockResult run(Operation... operations) {
    return run(new LockCommand.Transaction(Arrays.asList(operations)));
  }

  private static Operation of(Verb verb, String key, String session) {
    return new Operation(verb, key, ByteString.copyFromUtf8(session), 7, 0, session);
  }

  @Test
  void removingKeysMakesRoomHoweverLongTheirNamesAre() {
    int count = 0;
    while (run(of(Verb.SET, "%01000d".formatted(count), "")).done()) {
      count++;
    }
    for (int i = 0; i < 2; i++) {
      assertThat(run(of(Verb.DELETE, "%01000d".formatted(i), "")).done()).isTrue();
    }
    assertThat(run(of(Verb.SET, "%01000d".formatted(count), "")).done()).isTrue();
  }

  private boolean lock(String session) {
    return run(of(Verb.LOCK, "k", session)).done();
  }

  private LockedKey key() {
    return table.key("k").orElseThrow();
  }

  @Test
  void oneSessionHoldsAKeyUntilItReleasesIt() {
    assertThat(lock("a")).isTrue();
    assertThat(lock("b")).isFalse();
    assertThat(lock("a")).as("again").isTrue();
    assertThat(key().lockIndex()).isEqualTo(1);
    assertThat(run(of(Verb.UNLOCK, "k", "b")).done()).isFalse();
    assertThat(run(of(Verb.UNLOCK, "k", "a")).done()).isTrue();
    assertThat(lock("b")).as("without delay").isTrue();
    assertThat(key().lockIndex()).isEqualTo(2);
  }

  @Test
  void nobodyAcquiresAKeyDuringTheLockDelayOfAnEndedSession() {
    assertThat(lock("a")).isTrue();
    run(new LockCommand.DestroySession("a"));
    assertThat(key().session()).isEmpty();
    assertThat(lock("b")).isFalse();
    now += 14_999;
    assertThat(lock("b")).isFalse();
    now += 1;
    assertThat(lock("b")).isTrue();
    assertThat(key().lockIndex()).isEqualTo(2);
  }

  @Test
  void keysOfASessionThatDeletesAreUnderLockDelayToo() {
    assertThat(lock("b")).isTrue();
    run(new LockCommand.DestroySession("b"));
    assertThat(table.key("k")).isEmpty();
    assertThat(lock("a")).isFalse();
    assertThat(run(of(Verb.SET, "k", "")).done()).as("a plain write").isTrue();
    assertThat(lock("a")).as("the delay isn't over").isFalse();
    now += 15_000;
    assertThat(lock("a")).isTrue();
  }

  @Test
  void unknownSessionsAreErrorsNotRefusals() {
    assertThat(run(of(Verb.LOCK, "k", "x")).failures())
        .containsExactly(new Failure(0, true, "invalid session \"x\""));
    assertThat(run(of(Verb.LOCK, "k", "")).failures())
        .containsExactly(new Failure(0, true, "missing session"));
    assertThat(run(new LockCommand.RenewSession("x")).failures())
        .containsExactly(new Failure(0, true, "Session id 'x' not found"));
  }

  @Test
  void aTransactionIsDoneAsAWhole() {
    assertThat(lock("a")).isTrue();
    LockTable before = table;
    LockResult result =
        run(of(Verb.SET, "other", ""), of(Verb.CHECK_SESSION, "k", "b"), of(Verb.GET, "none", ""));
    assertThat(result.failures()).extracting(Failure::operation).containsExactly(1, 2);
    assertThat(table).isSameAs(before);
    assertThat(run(of(Verb.SET, "other", ""), of(Verb.CHECK_SESSION, "k", "a")).done()).isTrue();
    assertThat(table.key("other")).isPresent();
  }

  @Test
  void aWriteThatChangesNothingWakesNobody() {
    run(of(Verb.SET, "k", ""));
    LockTable before = table;
    run(of(Verb.SET, "k", ""));
    assertThat(table).isSameAs(before);
  }

  @Test
  void aPlainWriteKeepsHolderAndLockIndex() {
    assertThat(lock("a")).isTrue();
    run(of(Verb.SET, "k", ""));
    assertThat(key().session()).isEqualTo("a");
    assertThat(key().lockIndex()).isEqualTo(1);
  }

  @Test
  void namesThatOtherNodesRefuseAreRefused() {
    assertThat(run(of(Verb.SET, "x".repeat(1_022), "")).done()).isTrue();
    assertThat(run(of(Verb.SET, "x".repeat(1_023), "")).failures())
        .containsExactly(new Failure(0, true, "The key is too long"));
  }

  @Test
  void aTransactionCannotReturnMoreThanAMessageHolds() {
    run(new Operation(Verb.SET, "k", ByteString.copyFrom(new byte[300 << 10]), 0, 0, ""));
    Operation get = of(Verb.GET, "k", "");
    assertThat(run(get, get).results()).hasSize(2);
    assertThat(run(get, get, get).done()).isFalse();
    assertThat(run(of(Verb.DELETE, "k", ""), get, get, get).done()).isFalse();
    assertThat(table.key("k")).isPresent();
  }

  @Test
  void aTreeOfAnySizeCanBeDeleted() {
    List<LockEntry> keys =
        IntStream.range(0, 20_000)
            .mapToObj(i ->
                new LockEntry(
                    LockEntry.key("tree/" + i),
                    LockEntry.PER_SECOND,
                    new LockedKey(ByteString.EMPTY, 0, "", 0, 1, 0)))
            .toList();
    table = LockTable.of(keys);
    assertThat(run(of(Verb.DELETE_TREE, "tree/", "")).done()).isTrue();
    assertThat(table.tombstones()).isEqualTo(20_000);
  }

  @Test
  void memoryIsLimited() {
    ByteString value = ByteString.copyFrom(new byte[400 << 10]);
    assertThat(run(new Operation(Verb.SET, "1", value, 0, 0, "")).done()).isTrue();
    assertThat(run(new Operation(Verb.SET, "2", value, 0, 0, "")).done()).isTrue();
    assertThat(run(new Operation(Verb.SET, "3", value, 0, 0, "")).failures())
        .extracting(Failure::invalid)
        .containsExactly(true);
    assertThat(run(Operation.of(Verb.DELETE_TREE, "")).done()).isTrue();
    assertThat(run(new Operation(Verb.SET, "3", value, 0, 0, "")).done()).isTrue();
  }

  /** Two tables that are merged after a partition can exceed the limit. */
  @Test
  void aKeyCanBeReleasedWhileTheTableIsOverItsLimit() {
    assertThat(lock("a")).isTrue();
    LockCommand release = new LockCommand.Transaction(List.of(of(Verb.UNLOCK, "k", "a")));

    assertThat(new LockRules(1).apply(table, release, ++index, now).result().done()).isTrue();
  }

  @Test
  void aSessionExpiresAfterTwiceItsTtl() {
    Duration ttl = Duration.ofSeconds(10);
    Session session = new Session("", "node", Duration.ZERO, false, ttl, true, 0, 0);
    LockTable entries = LockTable.EMPTY.with(new LockEntry(LockEntry.session("c"), 1, session));
    SessionTimers timers = new SessionTimers();
    assertThat(timers.expired(entries, 0)).isEmpty();
    timers.renew("c", session, ttl.toNanos());
    assertThat(timers.expired(entries, 3 * ttl.toNanos() - 1)).isEmpty();
    assertThat(timers.expired(entries, 3 * ttl.toNanos())).containsExactly("c");
  }

  @Test
  void deletingAKeyDoesNotEndItsLockDelay() {
    assertThat(lock("a")).isTrue();
    run(new LockCommand.DestroySession("a"));
    assertThat(run(of(Verb.DELETE, "k", "")).done()).isTrue();
    assertThat(lock("b")).isFalse();
    now += 15_000;
    assertThat(lock("b")).isTrue();
  }
}
