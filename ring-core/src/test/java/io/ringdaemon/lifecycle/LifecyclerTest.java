package io.ringdaemon.lifecycle;

import static io.ringdaemon.model.InstanceState.ACTIVE;
import static io.ringdaemon.model.InstanceState.JOINING;
import static io.ringdaemon.model.InstanceState.LEAVING;
import static io.ringdaemon.model.InstanceState.LEFT;
import static io.ringdaemon.model.InstanceState.PENDING;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.TokenGenerator;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The life of an instance from registration to removal. Includes the cases of dskit's lifecycler
 * tests, such as abrupt restarts, a changed number of tokens, and a store that lost its data.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the effects are checked
class LifecyclerTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final VirtualTime time = new VirtualTime(1);
  private final SharedRing ring = new SharedRing(time);
  private final Life.Disk disk = new Life.Disk();

  private Life start(UnaryOperator<LifecyclerConfig> settings) {
    return new Life(time, ring, "a", disk, Liveness.unknown(), settings);
  }

  private Life start() {
    return start(config -> config);
  }

  private Life active() {
    Life life = start();
    life.runUntil(ACTIVE);
    return life;
  }

  private static UnaryOperator<LifecyclerConfig> tokens(int count) {
    return config ->
        new LifecyclerConfig(
            config.instanceId(),
            config.addr(),
            config.zone(),
            config.node(),
            count,
            config.observePeriod(),
            config.heartbeatPeriod(),
            config.aloneAfter(),
            config.unregisterOnShutdown());
  }

  private void leftover(InstanceDesc entry) {
    ring.change(all -> all.with(entry.withTimestamp(time.now().getEpochSecond(), 1)));
  }

  private static InstanceDesc entry(io.ringdaemon.model.InstanceState state, long... tokens) {
    return InstanceDesc.of("a", "old:1", "old").withState(state).withTokens(Tokens.of(tokens));
  }

  @Test
  void itRegistersObservesAndIsActiveWithItsTokensOnDisk() {
    Life life = active();
    assertThat(life.states).containsExactly(PENDING, JOINING, ACTIVE);
    assertThat(life.present().tokens().size()).isEqualTo(4);
    assertThat(disk.tokens).hasValue(life.present().tokens());
    assertThat(life.present().registered()).isEqualTo(time.now().getEpochSecond() - 1);
  }

  @Test
  void aRestartAfterAKillKeepsTokensRegistrationAndReadOnlyAndShowsTheNewAddressAtOnce() {
    Life first = active();
    assertThat(first.on(lifecycler -> lifecycler.readOnly(true, all -> true))).isNotNull();
    first.runFor(SECOND);
    InstanceDesc before = first.present();
    first.node.kill();
    time.runFor(Duration.ofMinutes(5));
    Life second =
        start(config ->
            new LifecyclerConfig(
                "a", "new:90", "new", config.node(), 4, SECOND, SECOND, SECOND, true));
    second.runUntil(JOINING);
    InstanceDesc after = second.present();
    assertThat(after.tokens()).isEqualTo(before.tokens());
    assertThat(after.registered()).isEqualTo(before.registered());
    assertThat(after.readOnly()).isEqualTo(before.readOnly());
    assertThat(after.addr()).isEqualTo("new:90");
    assertThat(after.zone()).isEqualTo("new");
    second.runUntil(ACTIVE);
  }

  @ParameterizedTest
  @EnumSource(names = {"PENDING", "JOINING", "ACTIVE", "LEAVING"})
  void anOldEntryInAnyStateIsReusedWithItsTokens(io.ringdaemon.model.InstanceState state) {
    time.runFor(SECOND);
    leftover(entry(state, 1, 2, 3, 4).withRegistered(77));
    Life life = active();
    assertThat(life.present().tokens()).isEqualTo(Tokens.of(1, 2, 3, 4));
    assertThat(life.present().registered()).isEqualTo(77);
    assertThat(life.states).containsExactly(PENDING, JOINING, ACTIVE);
  }

  @Test
  void anUnknownTimeOfRegistrationStaysUnknown() {
    leftover(entry(ACTIVE, 1, 2, 3, 4));
    Life life = active();
    life.runFor(Duration.ofMinutes(1));
    assertThat(life.present().registered()).isZero();
  }

  @Test
  void tooFewTokensAreFilledUpAndTooManyDroppedByChance() {
    leftover(entry(ACTIVE, 1, 2, 3, 4));
    Life more = start(tokens(6));
    more.runUntil(ACTIVE);
    assertThat(more.present().tokens().size()).isEqualTo(6);
    assertThat(more.present().tokens().longs().boxed()).contains(1L, 2L, 3L, 4L);
    more.node.kill();
    Life fewer = start(tokens(3));
    fewer.runUntil(ACTIVE);
    Tokens kept = fewer.present().tokens();
    assertThat(kept.size()).isEqualTo(3);
    assertThat(more.present().tokens().longs().boxed().toList())
        .containsAll(kept.longs().boxed().toList());
    assertThat(disk.tokens).hasValue(kept);
  }

  @Test
  void newTokensAreNotClaimedByOtherInstances() {
    TokenGenerator lowestFree =
        (count, taken) ->
            Tokens.ofInts(
                IntStream.range(1, 100).filter(taken.negate()).limit(count).boxed().toList());
    OwnEntry own = new OwnEntry(time.node().world(), Life.config("a", 1), lowestFree);
    RingDesc others =
        RingDesc.of(
            List.of(
                InstanceDesc.of("b", "b:1", "").withTokens(Tokens.of(1, 4)).withTimestamp(1, 1)));
    assertThat(own.completed(others, Tokens.of(2))).isEqualTo(Tokens.of(2, 3, 5, 6));
  }

  @Test
  void theRingsTokensCountMoreThanTheFileAndTheFileWhenTheRingHasNone() {
    disk.tokens = java.util.Optional.of(Tokens.of(5, 6, 7, 8));
    leftover(entry(ACTIVE, 1, 2, 3, 4));
    Life life = active();
    assertThat(life.present().tokens()).isEqualTo(Tokens.of(1, 2, 3, 4));
    life.node.kill();
    ring.change(all -> all.without("a"));
    disk.tokens = java.util.Optional.of(Tokens.of(5, 6, 7, 8));
    time.runFor(SECOND);
    Life fromDisk = active();
    assertThat(fromDisk.present().tokens()).isEqualTo(Tokens.of(5, 6, 7, 8));
  }

  @Test
  void aForgottenInstanceComesBackWithTokensAndFlagButRegisteredAnew() {
    Life life = active();
    var changed = life.on(lifecycler -> lifecycler.readOnly(true, all -> true));
    life.runFor(Duration.ofSeconds(20));
    assertThat(changed).isCompletedWithValue(true);
    InstanceDesc before = life.present();
    ring.change(all -> all.without("a"));
    life.runFor(SECOND);
    InstanceDesc after = life.present();
    assertThat(after.tokens()).isEqualTo(before.tokens());
    assertThat(after.state()).isEqualTo(ACTIVE);
    assertThat(after.readOnly()).isEqualTo(before.readOnly());
    assertThat(after.registered()).isGreaterThan(before.registered());
    assertThat(life.journal).anyMatch(line -> line.startsWith("returned"));
  }

  @Test
  void zoneAddressAndVersionsWrittenOverByOthersAreRestoredByTheNextHeartbeat() {
    Life life = start(config -> config.withVersions(Map.of(9L, 3L)));
    life.runUntil(ACTIVE);
    InstanceDesc own = life.present();
    assertThat(own.versions()).containsEntry(9L, 3L).containsKey(InstanceDesc.RING_DAEMON);
    ring.change(all ->
        all.with(
            InstanceDesc.of("a", "elsewhere:1", "")
                .withState(own.state())
                .withTokens(own.tokens())
                .withRegistered(own.registered())
                .withOrigin(own.origin())
                .withTimestamp(own.timestamp() + 1, own.sequence())));
    life.runFor(Duration.ofSeconds(6));
    assertThat(life.present().zone()).isEqualTo("zone-a");
    assertThat(life.present().addr()).isEqualTo("a:80");
    assertThat(life.present().versions()).isEqualTo(own.versions());
  }

  @Test
  void readOnlyIsWrittenAtOnceWithItsTimeAndUnchangedWritesNothing() {
    Life life = active();
    assertThat(life.present().readOnly()).isEqualTo(ReadOnly.NEVER);
    var on = life.on(lifecycler -> lifecycler.readOnly(true, all -> true));
    life.runFor(Duration.ofMillis(1));
    assertThat(on).isCompletedWithValue(true);
    long at = time.now().getEpochSecond();
    assertThat(life.present().readOnly()).isEqualTo(new ReadOnly(true, at));
    InstanceDesc written = life.present();
    var again = life.on(lifecycler -> lifecycler.readOnly(true, all -> true));
    life.runFor(Duration.ofMillis(1));
    assertThat(again).isCompletedWithValue(false);
    assertThat(life.present()).isEqualTo(written);
    life.runFor(Duration.ofSeconds(30));
    assertThat(life.present().readOnly()).isEqualTo(new ReadOnly(true, at));
  }

  @Test
  void readOnlyIsConfirmedOnlyOnceItIsOnDisk() {
    Life life = active();
    disk.written = new CompletableFuture<>();
    var on = life.on(lifecycler -> lifecycler.readOnly(true, all -> true));
    life.runFor(SECOND);
    assertThat(life.present().readOnly().on()).isTrue();
    assertThat(on).isNotDone();
    disk.written.complete(null);
    assertThat(on).isCompletedWithValue(true);
  }

  @Test
  void readOnlyIsKeptOverLeavingAndStartingAgain() {
    Life first = active();
    var on = first.on(lifecycler -> lifecycler.readOnly(true, all -> true));
    first.runFor(Duration.ofMillis(1));
    assertThat(on).isCompletedWithValue(true);
    ReadOnly set = first.present().readOnly();
    first.run(Lifecycler::leave);
    first.runUntil(LEFT);
    assertThat(first.entry()).isEmpty();
    Life second = active();
    assertThat(second.present().readOnly()).isEqualTo(set);
    second.run(lifecycler -> lifecycler.readOnly(false, all -> true));
    second.runFor(Duration.ofMillis(1));
    second.node.kill();
    InstanceDesc old = second.present().withReadOnly(set);
    ring.change(all -> all.with(old.withTimestamp(old.timestamp() + 1, old.sequence())));
    Life third = active();
    assertThat(third.present().readOnly().on()).as("the later change counts").isFalse();
  }

  @Test
  void aSavedFlagWithAnImpossibleTimeIsTakenAsChangedNow() {
    for (long impossible : new long[] {-5, Long.MAX_VALUE}) {
      disk.tokens = java.util.Optional.of(Tokens.NONE);
      disk.readOnly = new ReadOnly(true, impossible);
      long now = time.now().getEpochSecond();
      Life life = active();
      assertThat(life.present().readOnly()).isEqualTo(new ReadOnly(true, now));
      life.run(Lifecycler::leave);
      life.runUntil(LEFT);
    }
  }

  @Test
  void readOnlySetByOthersInTheStoreIsSavedToo() {
    Life life = active();
    ReadOnly set = new ReadOnly(true, time.now().getEpochSecond());
    InstanceDesc own = life.present();
    ring.change(
        all -> all.with(own.withReadOnly(set).withTimestamp(own.timestamp() + 1, own.sequence())));
    life.runFor(SECOND);
    assertThat(disk.readOnly).isEqualTo(set);
    assertThat(disk.tokens).hasValue(life.present().tokens());
  }

  @Test
  @Tag("slow")
  void damagedTokensAreReportedForADay() {
    disk.damaged = true;
    Life life = active();
    assertThat(life.journal).singleElement().asString().contains("storage", "no tokens in here");
    life.runFor(Duration.ofHours(23));
    assertThat(life.lifecycler.storageTrouble()).contains("no tokens in here");
    life.runFor(Duration.ofHours(2));
    assertThat(life.lifecycler.storageTrouble()).isEmpty();
  }

  @Test
  void anEntryThatTheStoreRefusesIsReported() {
    ring.failing = true;
    Life life = start();
    life.runFor(Duration.ofSeconds(10));
    assertThat(life.lifecycler.pendingReason().orElseThrow().text()).contains("can't write");
    ring.failing = false;
    life.runUntil(ACTIVE);
  }

  @Test
  void aDiskThatWasFullGetsTheTokensOnceThereIsRoom() {
    disk.full = true;
    Life life = active();
    assertThat(life.lifecycler.storageTrouble()).contains("disk full");
    life.runFor(Duration.ofMinutes(30));
    assertThat(disk.attempts).as("ever more seldom").isBetween(30, 80);
    disk.full = false;
    life.runFor(Duration.ofMinutes(1));
    assertThat(disk.tokens).hasValue(life.present().tokens());
    assertThat(life.lifecycler.storageTrouble()).isEmpty();
    int attempts = disk.attempts;
    life.runFor(Duration.ofMinutes(10));
    assertThat(disk.attempts).isEqualTo(attempts);
  }

  @Test
  void aFailedSaveIsNotRepeatedOverALaterOneAndThePausesBeginAnew() {
    disk.full = true;
    Life life = active();
    life.runFor(Duration.ofMinutes(30));
    disk.full = false;
    life.run(lifecycler -> lifecycler.readOnly(true, all -> true));
    life.runFor(Duration.ofMinutes(2));
    assertThat(disk.readOnly.on()).isTrue();
    disk.full = true;
    life.run(lifecycler -> lifecycler.readOnly(false, all -> true));
    life.runFor(SECOND);
    disk.full = false;
    life.runFor(Duration.ofSeconds(3));
    assertThat(disk.readOnly.on()).isFalse();
  }

  @Test
  void heartbeatsThatTakeLongerThanAPeriodAreNotRefused() {
    Life life = active();
    List<Boolean> taken = new ArrayList<>();
    life.lifecycler.listenToWrites(taken::add);
    ring.slow = Duration.ofSeconds(3);
    life.runFor(Duration.ofMinutes(2));
    assertThat(taken).hasSizeGreaterThan(5).doesNotContain(false);
    ring.slow = Duration.ofSeconds(30);
    life.runFor(Duration.ofMinutes(1));
    assertThat(taken).as("silent for two periods").contains(false);
  }

  @Test
  void tokensReplacedWhileItBeginsToLeaveStayReplaced() {
    Life life = active();
    long stolen = life.present().tokens().at(0);
    ring.slow = Duration.ofMillis(500);
    steal(stolen);
    life.runFor(Duration.ofMillis(100));
    life.run(Lifecycler::leave);
    time.runUntil(Duration.ofSeconds(10), () -> life.present().state() == LEAVING);
    assertThat(life.present().tokens().longs()).hasSize(4).doesNotContain(stolen);
  }

  private void steal(long token) {
    ring.change(all ->
        all.with(
            InstanceDesc.of("0-smaller", "s:1", "")
                .withState(ACTIVE)
                .withTokens(Tokens.of(token))
                .withTimestamp(time.now().getEpochSecond(), 1)));
  }

  @Test
  void readOnlyBeforeRegisteringAndAfterLeavingIsAnError() {
    ring.failing = true;
    Life life = start();
    life.runFor(SECOND);
    var early = life.on(lifecycler -> lifecycler.readOnly(true, all -> true));
    life.runFor(SECOND);
    assertThat(early).isCompletedExceptionally();
    assertThat(early.handle((value, error) -> error).join()).isInstanceOf(NotInRingException.class);
  }

  @Test
  void aStuckHeartbeatCannotUndoLeaving() {
    Life life = active();
    ring.slow = Duration.ofSeconds(2);
    time.runUntil(Duration.ofSeconds(10), () -> life.present().sequence() > 2);
    life.runFor(Duration.ofSeconds(4));
    var left = life.on(Lifecycler::leave);
    ring.check((before, after) ->
        after.instance("a").ifPresent(one -> assertThat(one.state()).isNotEqualTo(JOINING)));
    boolean[] leaving = new boolean[1];
    ring.check((before, after) ->
        after
            .instance("a")
            .ifPresent(one -> {
              leaving[0] |= one.state() == LEAVING;
              assertThat(leaving[0] && one.state() != LEAVING).isFalse();
            }));
    life.runFor(Duration.ofSeconds(30));
    assertThat(left).isCompleted();
    assertThat(life.entry()).isEmpty();
    assertThat(leaving[0]).isTrue();
  }

  @Test
  void itIsShownLeavingThenRemovedOnce() {
    Life life = active();
    var left = life.on(Lifecycler::leave);
    var again = life.on(Lifecycler::leave);
    life.runFor(Duration.ofMillis(250));
    assertThat(life.present().state()).isEqualTo(LEAVING);
    assertThat(again).isNotCompleted();
    life.runFor(SECOND);
    assertThat(left).isCompleted();
    assertThat(again).isCompleted();
    assertThat(life.entry()).isEmpty();
    assertThat(life.states).endsWith(ACTIVE, LEAVING, LEFT);
    life.runFor(Duration.ofMinutes(2));
    assertThat(life.entry()).isEmpty();
  }

  @Test
  void itStaysInTheRingIfConfigured() {
    Life life = start(Life::kept);
    life.runUntil(ACTIVE);
    var left = life.on(Lifecycler::leave);
    life.runFor(SECOND);
    assertThat(left).isCompleted();
    assertThat(life.present().state()).isEqualTo(LEAVING);
    assertThat(life.state()).isEqualTo(LEFT);
    assertThat(disk.tokens).hasValue(life.present().tokens());
  }

  @Test
  void leavingBeforeItRegisteredLeavesNothingBehind() {
    ring.slow = SECOND;
    Life life = start();
    life.runFor(Duration.ofMillis(1500)); // the first write has arrived, its answer has not
    assertThat(life.state()).isEqualTo(PENDING);
    assertThat(life.entry()).isPresent();
    var left = life.on(Lifecycler::leave);
    life.runFor(Duration.ofMinutes(1));
    assertThat(left).isCompleted();
    assertThat(life.entry()).isEmpty();
    assertThat(life.state()).isEqualTo(LEFT);
  }

  @Test
  void tokensLostWhileJoiningAreReplacedAndObservedForAWholePeriodAgain() {
    Life life = start();
    life.runUntil(JOINING);
    life.runFor(Duration.ofMillis(700));
    long stolen = life.present().tokens().at(0);
    ring.change(all ->
        all.with(
            InstanceDesc.of("0-smaller", "s:1", "")
                .withState(ACTIVE)
                .withTokens(Tokens.of(stolen))
                .withTimestamp(time.now().getEpochSecond(), 1)));
    life.runFor(Duration.ofMillis(900));
    assertThat(life.present().tokens().longs()).hasSize(4).doesNotContain(stolen);
    assertThat(life.state()).isEqualTo(JOINING);
    life.runFor(Duration.ofMillis(200));
    assertThat(life.state()).isEqualTo(ACTIVE);
  }

  @Test
  void tokensLostWhileActiveAreReplacedAndTheOthersKept() {
    Life life = active();
    Tokens before = life.present().tokens();
    long stolen = before.at(0);
    steal(stolen);
    life.runFor(SECOND);
    Tokens after = life.present().tokens();
    assertThat(after.size()).isEqualTo(4);
    assertThat(after.longs()).doesNotContain(stolen).contains(before.at(1), before.at(2));
    assertThat(disk.tokens).hasValue(after);
  }

  @Test
  void tokensLostWhileJoiningAreReplacedAndObservedForAWholePeriod() {
    Life life = start();
    life.runUntil(JOINING);
    life.runFor(Duration.ofMillis(600));
    long stolen = life.present().tokens().at(0);
    steal(stolen);
    life.runFor(Duration.ofMillis(900));
    assertThat(life.present().tokens().longs()).doesNotContain(stolen).hasSize(4);
    assertThat(life.state()).as("observed for 900 ms").isEqualTo(JOINING);
    life.runFor(Duration.ofMillis(200));
    assertThat(life.state()).isEqualTo(ACTIVE);
  }

  @Test
  void itWritesAgainWhenTheStoreIsBack() {
    ring.failing = true;
    Life life = start();
    life.runFor(Duration.ofMinutes(1));
    assertThat(life.state()).isEqualTo(PENDING);
    ring.failing = false;
    life.runUntil(ACTIVE);
  }

  @Test
  void itBecomesActiveAlthoughTheStoreFailsWhenTheObservePeriodEnds() {
    Life life = start();
    life.runUntil(JOINING);
    ring.failing = true;
    life.runFor(Duration.ofSeconds(10));
    assertThat(life.state()).isEqualTo(JOINING);
    ring.failing = false;
    life.runUntil(ACTIVE);
  }

  @Test
  void itBecomesActiveAlthoughAWriteIsInProgressWhenTheObservePeriodEnds() {
    Life life = start();
    life.runUntil(JOINING);
    ring.slow = SECOND;
    life.run(lifecycler -> lifecycler.failingCheck("warming up"));
    life.runUntil(ACTIVE);
  }

  @Test
  void itIsRemovedAlthoughItCouldNotBeShownAsLeaving() {
    Life life = active();
    ring.failing = true;
    var left = life.on(Lifecycler::leave);
    life.runFor(Duration.ofMillis(100));
    ring.failing = false;
    life.runFor(SECOND);
    assertThat(left).isCompleted();
    assertThat(life.entry()).isEmpty();
  }

  @Test
  void leavingEndsAlthoughTheStoreIsDown() {
    Life life = active();
    ring.failing = true;
    var left = life.on(Lifecycler::leave);
    life.runFor(SECOND);
    assertThat(left).isCompletedExceptionally();
    assertThat(life.state()).isEqualTo(LEFT);
  }

  @Test
  void writesToAFailingStoreArePaused() {
    Life life = active();
    ring.change(all -> all.without("a"));
    ring.failing = true;
    ring.attempts = 0;
    life.runFor(Duration.ofSeconds(10));
    assertThat(ring.attempts).isBetween(10, 60);
    ring.failing = false;
    life.runFor(SECOND);
    assertThat(life.present().state()).isEqualTo(ACTIVE);
  }

  @Test
  void anEntryThatAForeignWriterStrippedOfItsOriginIsStillOurs() {
    Life life = active();
    InstanceDesc ours = life.present();
    int attempts = ring.attempts;
    ring.change(all -> all.with(ours.withOrigin(InstanceDesc.Origin.UNKNOWN)));
    life.runFor(Duration.ofMillis(500));
    assertThat(ring.attempts).as("nothing is written in haste").isEqualTo(attempts);
    assertThat(life.journal).noneMatch(line -> line.startsWith("returned"));
    life.runFor(Duration.ofSeconds(6));
    assertThat(life.present().origin()).isEqualTo(ours.origin());
    assertThat(life.present().tokens()).isEqualTo(ours.tokens());
    assertThat(life.present().registered()).isEqualTo(ours.registered());
    assertThat(life.state()).isEqualTo(ACTIVE);
  }

  @Test
  void anEntryOfAnotherProgramWithOurIdIsNotTakenForOurs() {
    Life life = active();
    InstanceDesc ours = life.present();
    InstanceDesc theirs =
        InstanceDesc.of("a", "elsewhere:80", "")
            .withState(ACTIVE)
            .withTokens(ours.tokens())
            .withTimestamp(ours.timestamp() + 1, 0);
    ring.change(all -> all.with(theirs));
    life.runFor(SECOND);
    assertThat(life.present().origin()).isEqualTo(ours.origin());
    assertThat(life.journal).anyMatch(line -> line.startsWith("returned"));
  }

  @Test
  void anInstanceThatHasLeftNoLongerTriesToSaveItsTokens() {
    disk.full = true;
    Life life = active();
    life.on(Lifecycler::leave);
    life.runFor(Duration.ofSeconds(2));
    int attempts = disk.attempts;
    life.runFor(Duration.ofMinutes(10));
    assertThat(disk.attempts).isEqualTo(attempts);
  }

  @Test
  void anInstanceThatFindsNoPeersRegistersAlone() {
    ring.firstContact = new CompletableFuture<>();
    Life life = start();
    life.runFor(Duration.ofMillis(1_900));
    assertThat(life.entry()).isEmpty();
    life.runFor(Duration.ofMillis(200));
    assertThat(life.entry()).isPresent();
    life.run(lifecycler -> ring.firstContact.complete(null));
    life.runUntil(ACTIVE);
  }
}
