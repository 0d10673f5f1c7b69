package io.ringdaemon.lock;

import static io.ringdaemon.lock.LockNodes.createAt;
import static io.ringdaemon.lock.LockNodes.createSession;
import static io.ringdaemon.lock.LockNodes.operation;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.Result;
import io.ringdaemon.lock.Operation.Verb;
import io.ringdaemon.proto.LockMessage;
import io.ringdaemon.ring.Health;
import io.ringdaemon.table.LeaderTable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** How a ring's leader keeps the locks, although messages get lost and nodes disappear. */
class LockKeeperTest {
  private static final Duration TTL = Duration.ofSeconds(10);
  private static final Optional<Health.Reason> DEAD = Optional.of(Health.Reason.DEAD);

  private final LockNodes all = new LockNodes("a", "b", "c", "d");
  private final LockNodes.Node a = all.node("a");
  private final LockNodes.Node b = all.node("b");

  private void runFor(double seconds) {
    all.time.runFor(Duration.ofMillis((long) (1_000 * seconds)));
  }

  private boolean lives(LockNodes.Node node, String session) {
    return node.table().session(session).isPresent();
  }

  private void health(Optional<Health.Reason> reason, String... nodes) {
    List.of(nodes).forEach(node -> all.health(node, reason));
  }

  /** A table with the session "elsewhere", created that many seconds after the test began. */
  private static LockTable sessionOfAnotherLeader(int seconds) {
    LockNodes others = new LockNodes("x");
    others.time.runFor(Duration.ofSeconds(seconds));
    others.node("x").done(createSession("elsewhere", TTL));
    return others.node("x").table();
  }

  private String holder(LockNodes.Node node) {
    return node.table().key("key").map(LockedKey::session).orElse("");
  }

  @Test
  void aLockDelayFromAClockThatWasAheadLastsAMinute() {
    a.done(createSession("s", Duration.ofHours(1)));
    long ahead = all.time.now().plus(Duration.ofHours(5)).toEpochMilli();
    a.merge(
        LockTable.of(
            List.of(
                new LockEntry(LockEntry.key("key"), ahead * 1_000, new LockEntry.Removed(ahead)))));

    runFor(59);
    var _ = a.execute(operation(Verb.LOCK, "s"));
    runFor(3);
    assertThat(holder(a)).isEmpty();
    a.done(operation(Verb.LOCK, "s"));

    assertThat(holder(a)).isEqualTo("s");
  }

  @Test
  void aChangeThatGetsLostIsSentAgain() {
    a.done(createSession("s", TTL));
    all.arrives = message -> !message.is(LockMessage.KindCase.COPY);
    CompletableFuture<Result<LockResult>> answer = a.execute(operation(Verb.LOCK, "s"));
    runFor(0.2);
    assertThat(answer).isNotDone();
    assertThat(holder(a)).as("no other node has stored it").isEmpty();
    all.arrives = message -> true;
    runFor(0.5);
    assertThat(answer).isDone();
    assertThat(holder(a)).isEqualTo("s");
  }

  @Test
  void aChangeIsNoLongerSentOnceItIsStored() {
    a.done(createSession("s", TTL));
    runFor(0.1);
    all.sent.clear();
    runFor(2);
    assertThat(all.sent).isEmpty();
  }

  @Test
  void aChangeGoesToOtherNodesIfTheFirstDontStoreIt() {
    a.done(createSession("s", TTL));
    all.arrives = message -> !message.to().equals("b") && !message.to().equals("c");
    CompletableFuture<Result<LockResult>> answer = a.execute(operation(Verb.LOCK, "s"));
    runFor(1.5);
    assertThat(answer).isDone();
    assertThat(holder(all.node("d"))).isEqualTo("s");
  }

  @Test
  void changesThatWaitBehindALostConfirmationAreStoredAfterIt() {
    runFor(1);
    all.arrives = message -> !message.is(LockMessage.KindCase.STORED);
    CompletableFuture<Result<LockResult>> first = a.execute(createSession("s", TTL));
    runFor(2);
    CompletableFuture<Result<LockResult>> second = a.execute(operation(Verb.LOCK, "s"));

    all.arrives = message -> true;
    runFor(0.5);

    assertThat(List.of(first, second)).allMatch(CompletableFuture::isDone);
    assertThat(holder(a)).isEqualTo("s");
  }

  @Test
  void aChangeNoLongerWaitsWhenAllOtherNodesHaveDied() {
    a.done(createSession("s", TTL));
    all.arrives = message -> false;
    CompletableFuture<Result<LockResult>> answer = a.execute(operation(Verb.LOCK, "s"));
    runFor(1);

    health(DEAD, "b", "c", "d");
    runFor(0.5);

    assertThat(answer).isDone();
    assertThat(holder(a)).isEqualTo("s");
  }

  @Test
  void aNewLeaderAsksAgainIfAPartOfATableGetsLost() {
    runFor(1);
    LockedKey large = new LockedKey(ByteString.copyFrom(new byte[200 << 10]), 0, "", 0, 1, 0);
    for (String key : List.of("x", "y", "z")) {
      long index = all.time.now().toEpochMilli() * 1_000;
      a.merge(LockTable.of(List.of(new LockEntry(LockEntry.key(key), index, large))));
    }
    all.arrives = message -> message.message().getState().getPart() != 1;
    all.lead("b");
    runFor(0.5);

    all.arrives = message -> true;
    runFor(0.5);

    assertThat(b.table().keys("").size()).isEqualTo(3);
  }

  @Test
  void theLeaderDropsTombstonesThatFillItsTable() {
    runFor(1);
    long index = all.time.now().toEpochMilli() * 1_000;
    a.merge(
        LockTable.of(
            IntStream.range(0, 4 * LeaderTable.MAX_TOMBSTONES)
                .mapToObj(
                    i -> new LockEntry(LockEntry.key("k" + i), index, new LockEntry.Removed(0)))
                .toList()));
    assertThat(a.done(createSession("s", TTL)).done()).as("there is no room").isFalse();

    runFor(1);

    assertThat(a.done(createSession("s", TTL)).done()).isTrue();
  }

  @Test
  void aNodeThatComesBackIsAskedForItsTableAgain() {
    runFor(1);
    all.health("b", DEAD);
    runFor(1);
    b.merge(sessionOfAnotherLeader(0));

    all.health("b", Optional.empty());
    runFor(1);

    assertThat(lives(a, "elsewhere")).isTrue();
  }

  @Test
  void aClaimThatGetsLostIsSentAgain() {
    all.arrives = message -> !message.is(LockMessage.KindCase.CLAIM);
    all.lead("b");
    runFor(0.3);
    all.arrives = message -> true;
    runFor(0.7);
    assertThat(b.done(createSession("s", TTL)).failures()).isEmpty();
  }

  @Test
  void aNewLeaderWaitsThreeSecondsForNodesThatDontAnswer() {
    runFor(1);
    all.arrives = message -> !message.from().equals("c");
    all.lead("b");
    CompletableFuture<Result<LockResult>> answer = b.execute(createSession("s", TTL));
    runFor(2.9);
    assertThat(answer).isNotDone();
    runFor(0.3);
    assertThat(answer).isDone();
  }

  @Test
  void aNewLeaderDoesNotWaitForNodesThatDied() {
    runFor(1);
    all.arrives = message -> !message.from().equals("c");
    all.lead("b");
    CompletableFuture<Result<LockResult>> answer = b.execute(createSession("s", TTL));
    runFor(0.5);
    all.health("c", DEAD);
    runFor(0.2);
    assertThat(answer).isDone();
  }

  @Test
  void aNodeThatAnswersLateStoresChangesFromThenOn() {
    all.arrives = message -> message.from().equals("a") && !message.is(LockMessage.KindCase.CLAIM);
    all.lead("a");
    runFor(5);
    all.arrives = message -> true;
    runFor(4);
    a.done(createSession("s", TTL));
    assertThat(lives(b, "s")).isTrue();
  }

  @Test
  void aSessionExpiresTwiceItsTtlAfterItsLastRenewal() {
    a.done(createSession("s", TTL));
    a.done(operation(Verb.LOCK, "s"));
    runFor(15);
    a.done(new LockCommand.RenewSession("s"));
    assertThat(a.left("s")).isEqualTo(TTL.multipliedBy(2));
    runFor(19);
    assertThat(lives(a, "s")).isTrue();
    assertThat(a.left("s")).isEqualTo(Duration.ofSeconds(1));
    runFor(2);
    assertThat(lives(a, "s")).isFalse();
    assertThat(holder(a)).isEmpty();
  }

  /** The renewals of the time between aren't stored, so only the leader of that time knows them. */
  @Test
  void aNodeThatLeadsAgainGivesSessionsTheirWholeTime() {
    a.done(createSession("s", TTL));
    runFor(5);
    all.lead("b");
    for (int i = 0; i < 4; i++) {
      runFor(5);
      b.done(new LockCommand.RenewSession("s"));
    }
    all.lead("a");
    runFor(5);
    assertThat(lives(a, "s")).isTrue();
  }

  @Test
  void sessionsDontExpireWhileTheLeaderIsPaused() {
    a.done(createSession("s", TTL));
    runFor(10);
    a.loop.freeze(Duration.ofSeconds(30));
    runFor(35);
    assertThat(lives(a, "s")).isTrue();
    a.done(new LockCommand.RenewSession("s"));
  }

  @Test
  void theLeaderKnowsSessionsThatArriveByGossip() {
    a.done(createSession("own", TTL));

    a.merge(sessionOfAnotherLeader(0));
    assertThat(a.done(operation(Verb.LOCK, "elsewhere")).failures()).isEmpty();
  }

  @Test
  void aSessionFromALeaderWhoseClockIsAheadCanBeEnded() {
    runFor(1);
    a.merge(sessionOfAnotherLeader(30));

    a.done(new LockCommand.DestroySession("elsewhere"));

    assertThat(lives(a, "elsewhere")).isFalse();
  }

  @Test
  void aCommandThatWaitsBehindAnotherEndsWhenTheLeadIsLost() {
    runFor(1);
    all.arrives = message -> !message.is(LockMessage.KindCase.COPY);
    var _ = a.execute(createSession("s", TTL));
    runFor(0.1);
    CompletableFuture<Result<LockResult>> answer = a.execute(operation(Verb.LOCK, "s"));

    all.lead("b");
    runFor(0.2);

    assertThat(answer)
        .isCompletedWithValueMatching(it -> it.why().equals(LockKeeper.LEADERSHIP_LOST));
  }

  @Test
  void aCommandEndsWhenTheLeadIsLostBeforeItIsStored() {
    a.done(createSession("s", TTL));
    all.arrives = message -> !message.is(LockMessage.KindCase.COPY);
    CompletableFuture<Result<LockResult>> answer = a.execute(operation(Verb.LOCK, "s"));
    runFor(0.1);
    all.lead("b");
    runFor(0.2);
    assertThat(answer).isDone();
    assertThat(answer.join().why()).isEqualTo(LockKeeper.LEADERSHIP_LOST);
  }

  @Test
  void aCommandEndsWhenTheLeadIsLostBeforeTheOthersHaveAnswered() {
    runFor(1);
    all.arrives = message -> false;
    all.lead("b");
    CompletableFuture<Result<LockResult>> answer = b.execute(createSession("s", TTL));
    runFor(0.1);
    all.lead("a");
    runFor(0.2);
    assertThat(answer).isDone();
    assertThat(answer.join().why()).isEqualTo(LockKeeper.NO_LEADER);
  }

  @Test
  void aNodeThatWasRefusedCanLeadLater() {
    a.done(createSession("s", TTL));
    a.loop.freeze(Duration.ofSeconds(1)); // it learns from the claim that it no longer leads
    all.lead("b");
    runFor(2);
    all.lead("a");
    runFor(1);
    assertThat(a.done(operation(Verb.LOCK, "s")).failures()).isEmpty();
  }

  @Test
  void aRepeatedTransactionIsRecognizedByTheSameLeader() {
    LockCommand release = executedRelease();
    assertThat(a.done(release).repeated()).isTrue();
  }

  @Test
  void aRepeatedTransactionIsRecognizedByANodeThatStoredIt() {
    LockCommand release = executedRelease();
    all.arrives = message -> !message.is(LockMessage.KindCase.STATE);
    all.lead("b");
    runFor(4);
    assertThat(b.done(release).repeated()).isTrue();
  }

  @Test
  void aRepeatedTransactionIsRecognizedByALeaderThatAskedTheOthers() {
    LockCommand release = executedRelease();
    all.lead("d"); // got no copy
    runFor(1);
    assertThat(all.node("d").done(release).repeated()).isTrue();
  }

  private LockCommand executedRelease() {
    a.done(createSession("s", TTL));
    a.done(operation(Verb.LOCK, "s"));
    LockCommand release = operation(Verb.UNLOCK, "s").identified(7);
    assertThat(a.done(release).repeated()).isFalse();
    return release;
  }

  @Test
  void theKeysOfADeadNodeAreReleased() {
    a.done(createAt("s", "c"));
    a.done(operation(Verb.LOCK, "s"));
    runFor(15);
    assertThat(holder(a)).isEqualTo("s");
    all.health("c", DEAD);
    runFor(9);
    all.health("c", Optional.empty());
    runFor(2);
    assertThat(holder(a)).as("the node was restarted").isEqualTo("s");
    all.health("c", DEAD);
    runFor(9);
    assertThat(holder(a)).isEqualTo("s");
    runFor(2);
    assertThat(holder(a)).isEmpty();
  }

  @Test
  void theKeysOfAForgottenNodeAreReleased() {
    a.done(createAt("s", "c"));
    a.done(operation(Verb.LOCK, "s"));
    runFor(15);
    all.forget("c");
    runFor(11);
    assertThat(holder(a)).isEmpty();
  }

  @Test
  void aSessionIsKeptWhileItsNodeJoinsTheRing() {
    all.forget("c");
    a.done(createAt("s", "c"));
    runFor(9);
    assertThat(lives(a, "s")).isTrue();
    all.health("c", Optional.empty());
    runFor(10);
    assertThat(lives(a, "s")).isTrue();
  }

  @Test
  void aLeaderThatLosesMostOthersEndsNoneOfTheirSessions() {
    a.done(createAt("s", "c"));
    runFor(15);
    for (String lost : new String[] {"b", "c", "d"}) {
      all.health(lost, DEAD);
    }
    runFor(60);
    assertThat(lives(a, "s")).isTrue();
  }

  @Test
  void aNodeHasItsWholeTimeToComeBackAfterTheLeaderWasCutOff() {
    a.done(createAt("s", "c"));
    all.health("c", DEAD);
    runFor(5);
    health(DEAD, "b", "d");
    runFor(30);

    health(Optional.empty(), "b", "d");

    runFor(9);
    assertThat(lives(a, "s")).isTrue();
    runFor(2);
    assertThat(lives(a, "s")).isFalse();
  }

  @Test
  void aLeaderThatIsCutOffFromNodesThatOnceDiedEndsOnlyItsOwnSessions() {
    health(DEAD, "b", "c");
    runFor(15);
    health(Optional.empty(), "b", "c");
    runFor(1);
    a.done(createAt("s", "d"));
    a.done(
        new LockCommand.CreateSession(
            "own", new Session("", "a", Duration.ZERO, false, TTL, false, 0, 0)));

    health(DEAD, "b", "c", "d");
    runFor(60);

    assertThat(lives(a, "s")).isTrue();
    assertThat(lives(a, "own")).isFalse();
  }

  @Test
  void nodesThatDieOneAfterTheOtherLoseTheirSessions() {
    a.done(createAt("s", "d"));
    for (String lost : new String[] {"b", "c", "d"}) {
      runFor(15);
      all.health(lost, DEAD);
    }
    runFor(11);
    assertThat(lives(a, "s")).isFalse();
  }

  /** After a partition, a key may be held by a session that the other side has ended. */
  @Test
  void aKeyWhoseHolderNoLongerExistsIsReleased() {
    a.done(createSession("s", TTL));
    a.done(operation(Verb.LOCK, "s"));
    LockTable table = a.table();
    long index = table.index() + 1;
    a.merge(LockTable.of(List.of(removed("s", index))));
    runFor(1);
    assertThat(holder(a)).isEmpty();
  }

  private static LockEntry removed(String session, long index) {
    return new LockEntry(LockEntry.session(session), index, new LockEntry.Removed(0));
  }

  @Test
  void aStoppedKeeperHasNoTimersAndReceivesNothing() {
    runFor(1);
    a.stop();
    runFor(1);
    assertThat(a.loop.waiting()).isZero();
    assertThat(a.receivers).isEmpty();
  }
}
