package io.ringdaemon.store.consul;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.SteppedLoop;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A lock in Consul is kept while it can be renewed, and left to others when it can't. */
@Tag("slow") // the lock gives each request two seconds of real time
class LockInVirtualTimeTest {
  private static final Duration LONG = Duration.ofSeconds(30); // three times a session's TTL

  private final SteppedLoop loop = new SteppedLoop(ConsulLock.RENEWAL_TIMEOUT.dividedBy(2));
  private FakeConsul consul;
  private ConsulLock lock;
  private int lost;

  @BeforeEach
  void start() throws Exception {
    consul = new FakeConsul();
    ConsulConfig config =
        new ConsulConfig(
            consul.address(),
            "",
            Duration.ofSeconds(30),
            Duration.ofSeconds(30),
            false,
            ConsulConfig.WatchRate.DEFAULT,
            Optional.empty());
    ConsulBackend backend = new ConsulBackend(loop.world(), config);
    // The lock gives each request two seconds of real time, too few to load the classes it needs.
    backend.http().put("/v1/warm-up", new byte[1]).join();
    Entry.json(new ConsulHttp.ConsulResponse(200, 1, "{\"ID\":\"warm-up\"}", false));
    lock = new ConsulLock(loop.world(), backend, "lock", "me");
  }

  @AfterEach
  void stop() {
    consul.close();
  }

  private <T> CompletableFuture<T> on(Supplier<CompletionStage<T>> work) {
    return CompletableFuture.supplyAsync(work, loop).thenCompose(stage -> stage);
  }

  private <T> T done(CompletableFuture<T> work) {
    loop.until("it is done", work::isDone);
    return work.join();
  }

  private CompletableFuture<Void> acquire() {
    return on(() -> lock.acquire(() -> lost++));
  }

  private boolean holds() {
    return lock.heldUntil() - loop.nanoTime() > 0;
  }

  @Test
  void aHolderThatRenewsItKeepsIt() {
    done(acquire());

    loop.runFor(LONG);

    assertThat(lost).isZero();
    assertThat(holds()).isTrue();
    assertThat(consul.count("/session/renew/")).as("sessions expire after 10 s").isGreaterThan(3);
    assertThat(consul.count("?acquire=")).as("others look at the key").isGreaterThan(6);
  }

  @Test
  void aRenewalThatFailsIsRepeatedBeforeTheLockExpires() {
    done(acquire());
    for (int i = 0; i < 3; i++) {
      consul.fail(2);
      loop.runFor(Duration.ofSeconds(10));
    }

    assertThat(lost).isZero();
    assertThat(holds()).isTrue();
  }

  @Test
  void aHolderThatCanNotRenewItLosesItOnceAndCanAcquireItAgain() {
    done(acquire());
    consul.fail(Integer.MAX_VALUE);
    long cutOff = loop.nanoTime();

    loop.until("it is lost", () -> lost == 1);

    assertThat(Duration.ofNanos(loop.nanoTime() - cutOff))
        .isLessThanOrEqualTo(ConsulLock.RENEWAL_TIMEOUT);
    assertThat(holds()).isFalse();
    consul.fail(0);
    consul.endSessions();
    done(acquire());
    loop.runFor(LONG);
    assertThat(lost).isEqualTo(1);
  }

  @Test
  void aHolderWhoseKeyWasTakenLosesIt() {
    done(acquire());
    consul.give("another");

    loop.until("it is lost", () -> lost == 1);
    loop.until("its session has ended", () -> consul.sessions().isEmpty());
  }

  @Test
  void aHolderWhoseSessionHasEndedLosesIt() {
    done(acquire());
    consul.endSessions();

    loop.until("it is lost", () -> lost == 1);
  }

  @Test
  void aCandidateKeepsItsSessionAndWaitsForAHolderThatIsAlive() {
    consul.give("another");
    CompletableFuture<Void> waiting = acquire();
    for (int second = 0; second < 20; second++) {
      loop.runFor(Duration.ofSeconds(1));
      consul.renewKey();
    }
    assertThat(waiting).isNotDone();
    assertThat(consul.holder()).isEqualTo("another");
    assertThat(consul.count("/session/renew/")).isGreaterThan(2);

    consul.give("");

    done(waiting);
  }

  @Test
  void aHolderThatIsSilentIsReplaced() {
    consul.give("another");
    CompletableFuture<Void> waiting = acquire();
    loop.runFor(ConsulLock.RENEWAL_TIMEOUT.minusSeconds(1));
    assertThat(waiting).isNotDone();

    done(waiting);

    assertThat(consul.holder()).isEqualTo("session-1");
  }

  @Test
  void aCandidateRepeatsRequestsThatFail() {
    consul.give("another");
    CompletableFuture<Void> waiting = acquire();
    loop.until("it has looked", () -> consul.count("GET") > 0);
    consul.fail(3);
    loop.until("it has looked again", () -> consul.count("GET") > 4);
    consul.give("");

    done(waiting);
  }

  @Test
  void aCandidateThatWasTooLateTriesAgain() {
    consul.beFaster();
    CompletableFuture<Void> waiting = acquire();
    loop.until("it has tried", () -> consul.count("?acquire=") == 1);
    consul.give("");

    done(waiting);
  }

  @Test
  void aReleasedLockLeavesNoSessionAndIsFree() {
    done(acquire());
    done(on(lock::release));

    loop.until("the session has ended", () -> consul.sessions().isEmpty());
    assertThat(consul.holder()).isEmpty();
    assertThat(done(on(lock::vacant))).isTrue();
    assertThat(lost).isZero();
    done(acquire());
  }

  @Test
  void aCandidateThatNoLongerWaitsLeavesNoSession() {
    consul.give("another");
    CompletableFuture<Void> waiting = acquire();
    loop.until("it waits", () -> consul.count("GET") > 0);

    done(on(lock::release));

    assertThat(waiting).isCompletedExceptionally();
    loop.until("the session has ended", () -> consul.sessions().isEmpty());
  }

  @Test
  void aSessionThatArrivesAfterTheReleaseIsEnded() {
    CompletableFuture<Void> waiting = acquire();
    CompletableFuture<Void> released = on(lock::release); // the session isn't created yet

    done(released);

    assertThat(waiting).isCompletedExceptionally();
    loop.until("a session was created", () -> consul.count("/session/create") == 1);
    loop.until("and has ended", () -> consul.count("/session/destroy/") == 1);
    assertThat(consul.sessions()).isEmpty();
  }

  @Test
  void aReleaseThatFailsIsOverWhenTheLockHasExpired() {
    done(acquire());
    consul.fail(Integer.MAX_VALUE);
    CompletableFuture<Void> released = on(lock::release);
    loop.until("it has tried", () -> consul.count("?release=") + consul.count("/destroy/") > 0);
    loop.until("it has seen the failure", loop::hasDeadline);

    Duration step = Duration.ofSeconds(1);
    for (long i = 1; i < ConsulLock.RENEWAL_TIMEOUT.dividedBy(step); i++) {
      loop.advance(step);
    }
    assertThat(released).isNotDone();

    loop.advance(step);
    done(released);
  }

  @Test
  void aLockWhoseHolderRenewsItIsNotVacantHoweverLongThatTakes() {
    consul.give("another");
    for (int second = 0; second < 20; second++) {
      assertThat(done(on(lock::vacant))).isFalse();
      consul.renewKey();
      loop.standStill(Duration.ofSeconds(1));
    }
    assertThat(done(on(lock::vacant))).isFalse();
    loop.standStill(ConsulLock.RENEWAL_TIMEOUT.plusMillis(1));
    assertThat(done(on(lock::vacant))).isTrue();
  }

  @Test
  void aSlowAnswerDoesNotProlongTheLock() {
    consul.beforeAnswer(
        url -> loop.standStill(Duration.ofSeconds(url.contains("?acquire=") ? 2 : 0)));
    long began = loop.nanoTime();

    done(acquire());

    assertThat(Duration.ofNanos(lock.heldUntil() - began)).isLessThan(ConsulLock.RENEWAL_TIMEOUT);
  }

  @Test
  void aFailedRemovalOfASilentHolderIsRepeated() {
    consul.give("another");
    consul.beforeAnswer(
        url -> consul.fail(url.contains("?cas=") && consul.count("?cas=") == 1 ? 1 : 0));

    done(acquire());

    assertThat(consul.count("?cas=")).isGreaterThan(1);
  }

  @Test
  void aCandidateWithoutASessionIsRefusedAndCanAskAgain() {
    consul.fail(1);
    loop.until("no session is created", acquire()::isCompletedExceptionally);

    consul.give("another");
    consul.beforeAnswer(url -> consul.renewKey());
    CompletableFuture<Void> waiting = acquire();
    loop.until("it waits", () -> consul.count("GET") > 0);
    consul.endSessions();
    consul.give("another");
    loop.until("its session has ended", waiting::isCompletedExceptionally);

    consul.give("");
    done(acquire());
  }
}
