package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.Result;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.Operation;
import io.ringdaemon.lock.Operation.Verb;
import io.ringdaemon.lock.Session;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands of clients succeed although there is no leader for a moment, or its answer is lost. */
@Tag("slow")
class LockMemberTest {
  private final TestLocks locks = new TestLocks("a", "b");
  private final TestMembers all = locks.members;

  private CompletableFuture<Result<LockResult>> submit(TestMembers.Node node, LockCommand command) {
    CompletableFuture<Result<LockResult>> answer = new CompletableFuture<>();
    node.loop.enter(() ->
        locks
            .of(node)
            .submit(command, "test")
            .whenComplete((result, failure) -> {
              if (failure == null) {
                answer.complete(result);
              } else {
                answer.completeExceptionally(failure);
              }
            }));
    return answer;
  }

  private LockResult done(CompletableFuture<Result<LockResult>> answer) {
    all.time.runUntil(Duration.ofSeconds(10), answer::isDone);
    return answer.join().effect().orElseThrow();
  }

  private static LockCommand create(String id) {
    return new LockCommand.CreateSession(
        id, new Session("", "", Duration.ZERO, false, Duration.ofMinutes(5), false, 0, 0));
  }

  private static LockCommand operation(Verb verb) {
    return new LockCommand.Transaction(
        List.of(new Operation(verb, "key", ByteString.EMPTY, 0, 0, "s")));
  }

  @Test
  void aCommandWaitsForALeader() {
    assertThat(all.nodes.values()).noneMatch(TestMembers.Node::leads);
    assertThat(done(submit(all.nodes.get("b"), create("s"))).done()).isTrue();
  }

  @Test
  void aCommandIsRefusedIfThereIsNoLeaderForSevenSeconds() {
    TestMembers.Node leader = all.leader();
    leader.loop.enter(leader.member::leave);
    TestMembers.Node other = all.leader();
    other.loop.enter(other.member::leave);
    all.time.runFor(Duration.ofSeconds(5));
    CompletableFuture<Result<LockResult>> answer = submit(other, create("s"));
    all.time.runFor(Duration.ofMillis(6_900));
    assertThat(answer).isNotDone();
    all.time.runFor(Duration.ofMillis(200));
    assertThat(answer).isDone();
    assertThat(answer.join().outcome()).isEqualTo(Result.Outcome.REFUSED);
  }

  /** The leader releases the key, but its answer gets lost. */
  private CompletableFuture<Result<LockResult>> releaseWithoutAnswer(
      TestMembers.Node leader, TestMembers.Node other) {
    done(submit(other, create("s")));
    done(submit(other, operation(Verb.LOCK)));
    all.arrives = (from, topic) -> !from.equals(leader.name) || !topic.startsWith("change/");
    CompletableFuture<Result<LockResult>> release = submit(other, operation(Verb.UNLOCK));
    all.time.runFor(Duration.ofMillis(4_500));
    assertThat(release).isNotDone();
    return release;
  }

  private TestMembers.Node otherThan(TestMembers.Node leader) {
    return all.nodes.values().stream().filter(node -> node != leader).findFirst().orElseThrow();
  }

  @Test
  void aReleaseSucceedsAlthoughTheFirstAnswersAreLost() {
    TestMembers.Node leader = all.leader();
    CompletableFuture<Result<LockResult>> release = releaseWithoutAnswer(leader, otherThan(leader));
    all.arrives = (from, topic) -> true;
    LockResult result = done(release);
    assertThat(result.failures()).isEmpty();
    assertThat(result.results()).as("the leader remembers the result").hasSize(1);
  }

  @Test
  void aReleaseSucceedsAlthoughTheLeaderDiedBeforeItsAnswerArrived() {
    TestMembers.Node leader = all.leader();
    CompletableFuture<Result<LockResult>> release = releaseWithoutAnswer(leader, otherThan(leader));
    leader.kill();
    LockResult result = done(release);
    assertThat(result.failures()).isEmpty();
    assertThat(result.repeated()).isTrue();
  }

  @Test
  void aRefusalAfterALostAnswerLeavesTheOutcomeUnknown() {
    TestMembers.Node leader = all.leader();
    TestMembers.Node other = otherThan(leader);
    CompletableFuture<Result<LockResult>> release = releaseWithoutAnswer(leader, other);
    other.loop.enter(other.member::leave);
    leader.loop.enter(leader.member::leave);
    all.arrives = (from, topic) -> !topic.startsWith("change/");
    all.time.runUntil(Duration.ofSeconds(10), release::isDone);

    assertThatThrownBy(release::join).hasCauseInstanceOf(TimeoutException.class);
  }

  @Test
  void aNewSessionWaitsForASlowLeader() {
    TestMembers.Node leader = all.leader();
    all.arrives = (from, topic) -> !from.equals(leader.name) || !topic.startsWith("change/");
    CompletableFuture<Result<LockResult>> session = submit(otherThan(leader), create("s"));
    all.time.runFor(Duration.ofSeconds(25));
    assertThat(session).isNotDone();
    all.arrives = (from, topic) -> true;
    assertThat(done(session).done()).isTrue();
  }

  @Test
  void aListenerHearsOfEachChange() {
    TestMembers.Node leader = all.leader();
    done(submit(leader, create("s")));
    assertThat(locks.seen.get(leader)).hasSize(1);
    assertThat(locks.seen.get(leader).get(0).changed()).containsExactly("s/s");
  }
}
