package io.ringdaemon.feature.locks;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockRules;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockView;
import io.ringdaemon.lock.LockView.Scope;
import io.ringdaemon.lock.Operation;
import io.ringdaemon.metrics.Metrics;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class LockPollsTest {
  private static final Duration LONG = Duration.ofMinutes(5);

  private final ScheduledThreadPoolExecutor answers = new ScheduledThreadPoolExecutor(1);
  private final NettyLoop loop = new NettyLoop(Metrics.noop());
  private final LockPolls polls = new LockPolls(loop, answers, 1);
  private LockTable table = LockTable.EMPTY;

  @AfterEach
  void stop() {
    loop.stop();
    answers.shutdownNow();
  }

  /** Gives the key another value. */
  private void set(String key) {
    ByteString value = ByteString.copyFromUtf8("after " + table.index());
    table =
        new LockRules(1 << 20)
            .apply(
                table,
                new LockCommand.Transaction(
                    List.of(new Operation(Operation.Verb.SET, key, value, 0, 0, ""))),
                table.index() + 10,
                1)
            .table();
    polls.changed(polls.view().next(table));
  }

  private CompletableFuture<LockView> await(Scope scope) {
    return polls.ask(scope, polls.view().index(scope), LONG);
  }

  /** Until all that was submitted so far has been done, and what that submitted. */
  private void settle() throws Exception {
    answers.submit(() -> {}).get();
    answers.submit(() -> {}).get();
  }

  @Test
  void aChangeAnswersThoseThatWaitForItAndNoOthers() throws Exception {
    set("a/1");
    CompletableFuture<LockView> key = await(Scope.key("a/1"));
    CompletableFuture<LockView> prefix = await(Scope.keys("a/"));
    CompletableFuture<LockView> other = await(Scope.key("a/2"));
    CompletableFuture<LockView> sessions = await(Scope.sessions());
    settle();
    assertThat(polls.waiting()).isEqualTo(4);

    set("a/1");

    assertThat(key.get().index(Scope.key("a/1"))).isEqualTo(table.index());
    assertThat(prefix.get()).isSameAs(key.get());
    settle();
    assertThat(other).isNotDone();
    assertThat(sessions).isNotDone();
    assertThat(polls.waiting()).isEqualTo(2);
  }

  @Test
  void aClientThatIsAnsweredOrGoesLeavesNeitherAPlaceNorATimer() throws Exception {
    answers.setRemoveOnCancelPolicy(true);
    CompletableFuture<LockView> answered = await(Scope.key("a"));
    CompletableFuture<LockView> gone = await(Scope.key("a"));
    settle();
    assertThat(polls.waiting(Scope.key("a"))).isEqualTo(2);

    gone.cancel(false);
    settle();
    assertThat(polls.waiting(Scope.key("a"))).isEqualTo(1);
    set("a");
    answered.get();
    settle();

    assertThat(polls.waiting()).isZero();
    assertThat(answers.getQueue()).isEmpty();
  }

  @Test
  void aClientThatHasWaitedLongEnoughIsAnsweredWithWhatThereIs() throws Exception {
    set("a");

    CompletableFuture<LockView> answer =
        polls.ask(Scope.key("a"), table.index(), Duration.ofMillis(10));

    assertThat(answer.get(1, TimeUnit.MINUTES)).isSameAs(polls.view());
    settle();
    assertThat(polls.waiting()).isZero();
  }
}
