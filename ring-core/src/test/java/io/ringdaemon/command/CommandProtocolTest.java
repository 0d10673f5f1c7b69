package io.ringdaemon.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.ChangeCodec;
import io.ringdaemon.change.Effect;
import io.ringdaemon.command.CommandMessage.Accepted;
import io.ringdaemon.command.CommandMessage.Applied;
import io.ringdaemon.command.CommandMessage.Apply;
import io.ringdaemon.command.CommandMessage.Ask;
import io.ringdaemon.command.CommandMessage.Completed;
import io.ringdaemon.command.CommandMessage.NotLeading;
import io.ringdaemon.command.CommandMessage.Permit;
import io.ringdaemon.command.CommandProtocol.Directive;
import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class CommandProtocolTest {
  private static final NodeLife LEADER = new NodeLife("leader", 1);
  private static final NodeLife OTHER = new NodeLife("other", 2);
  private static final Change FORGET = new Change.Forget(List.of("x"), false);
  private static final Result<Effect> DONE =
      Result.done("v2", Effect.of(RingDesc.EMPTY, LeaderRecord.EMPTY));

  private final CommandProtocol<Command, Effect> protocol = new CommandProtocol<>(Effect::memory);
  private final TestView view = new TestView();
  private long millis;

  private static final class TestView implements CommandProtocol.ClusterView<Command> {
    private boolean leads;
    private Optional<NodeLife> leader = Optional.of(LEADER);
    private Optional<NodeLife> writer = Optional.empty();
    private boolean writerIsDead;
    private String version = "v1";

    @Override
    public boolean selfLeads() {
      return leads;
    }

    @Override
    public long epoch() {
      return 7;
    }

    @Override
    public Optional<NodeLife> leader() {
      return leads ? Optional.empty() : leader;
    }

    @Override
    public String version() {
      return version;
    }

    @Override
    public Optional<NodeLife> writer(Command command) {
      return writer;
    }

    @Override
    public boolean writerIsDead(Command command) {
      return writerIsDead;
    }
  }

  private static Request<Command> request(String id, String... versions) {
    return new Request<>(id, FORGET, 0, List.of(versions), "test");
  }

  private long nanos() {
    return millis * 1_000_000;
  }

  private List<Directive<Command, Effect>> ask(Request<Command> request) {
    return protocol.submit(request, nanos(), view);
  }

  private List<Directive<Command, Effect>> receive(
      NodeLife from, CommandMessage<Command, Effect> message) {
    return protocol.onMessage(from, message, nanos(), view);
  }

  private List<Directive<Command, Effect>> tickAfter(long pause) {
    millis += pause;
    return protocol.onTick(nanos(), view);
  }

  private List<Directive<Command, Effect>> done(String id) {
    return protocol.onExecuted(id, DONE, nanos(), view);
  }

  private static Directive<Command, Effect> ask(NodeLife to, Request<Command> request) {
    return new Directive.Send<>(to, new Ask<>(request.withEpoch(7)));
  }

  @Test
  void aCommandIsSentToTheLeaderAndItsResultReturned() {
    assertThat(ask(request("1"))).containsExactly(ask(LEADER, request("1")));
    assertThat(receive(LEADER, new Completed<>("1", DONE)))
        .containsExactly(new Directive.MergeAndAnswer<>(request("1"), DONE));
    assertThat(protocol.busy()).isFalse();
    assertThat(receive(LEADER, new Completed<>("1", DONE))).isEmpty();
  }

  @Test
  void theLeaderAndNodesWithoutALeaderExecuteCommandsThemselves() {
    view.leader = Optional.empty();
    assertThat(ask(request("1"))).containsExactly(new Directive.Execute<>(request("1")));
    assertThat(done("1")).containsExactly(new Directive.Answer<>("1", DONE));
    view.leads = true;
    assertThat(ask(request("2"))).containsExactly(new Directive.Execute<>(request("2")));
  }

  /** As taking a lock: two nodes must not do it side by side. */
  private record Lock() implements Command {
    @Override
    public boolean needsLeader() {
      return true;
    }
  }

  private static final Request<Command> LOCK =
      new Request<>("lock", new Lock(), 0, List.of(), "test");
  private static final Directive<Command, Effect> NOBODY_LEADS =
      new Directive.Answer<>("lock", Result.noLeader("v1"));

  @Test
  void commandsThatNeedALeaderAreRefusedWithoutOne() {
    view.leader = Optional.empty();
    assertThat(ask(LOCK)).containsExactly(NOBODY_LEADS);
    assertThat(protocol.busy()).isFalse();
    view.leader = Optional.of(LEADER);
    ask(LOCK);
    view.leader = Optional.empty();
    assertThat(receive(LEADER, new NotLeading<>("lock", Optional.empty(), 8)))
        .containsExactly(NOBODY_LEADS);
    view.leads = true;
    ask(request("1", "v1"));
    assertThat(ask(LOCK)).as("waits for the one before").isEmpty();
    view.leads = false;
    assertThat(done("1")).contains(NOBODY_LEADS);
  }

  @Test
  void commandsThatNeedALeaderKeepAskingASilentOneUntilTheyTimeOut() {
    var asked = ask(LOCK);
    tickAfter(900);
    assertThat(tickAfter(100)).isEmpty();
    assertThat(tickAfter(2_000)).isEqualTo(asked);
    assertThat(tickAfter(1_000)).endsWith(new Directive.Timeout<>("lock"));
  }

  @Test
  void aCommandIsRetriedAndExecutedLocallyAfterASecondWithoutAnswer() {
    ask(request("1"));
    assertThat(tickAfter(200)).isEmpty();
    assertThat(tickAfter(100)).containsExactly(ask(LEADER, request("1")));
    assertThat(tickAfter(699)).hasSize(1);
    assertThat(tickAfter(1)).containsExactly(new Directive.Execute<>(request("1")));
    assertThat(receive(LEADER, new Completed<>("1", DONE))).isEmpty();
    assertThat(done("1")).containsExactly(new Directive.Answer<>("1", DONE));
  }

  /** The silent leader may have executed it, which can be the reason for the refusal. */
  @Test
  void aRefusalAfterALeaderFellSilentLeavesTheOutcomeOpenAndARetryAsksAgain() {
    Result<Effect> refused = Result.refused("v1", "there is no such instance");
    ask(request("1"));
    tickAfter(1_000);
    assertThat(protocol.onExecuted("1", refused, nanos(), view))
        .containsExactly(new Directive.Timeout<>("1"));

    assertThat(ask(request("1"))).containsExactly(ask(LEADER, request("1")));
    view.leader = Optional.of(OTHER);
    tickAfter(1_000);
    assertThat(receive(OTHER, new Completed<>("1", refused)))
        .containsExactly(new Directive.Timeout<>("1"));

    assertThat(ask(request("1"))).containsExactly(ask(OTHER, request("1")));
    assertThat(receive(OTHER, new Completed<>("1", refused)))
        .containsExactly(new Directive.MergeAndAnswer<>(request("1"), refused));
  }

  @Test
  void aVersionThatASilentLeaderMayHaveChangedIsNotCalledStale() {
    ask(request("1", "v1"));
    view.version = "v2";
    assertThat(tickAfter(1_000)).containsExactly(new Directive.Timeout<>("1"));
    assertThat(protocol.busy()).isFalse();
  }

  @Test
  void anAcceptedCommandTimesOutAfterFourSeconds() {
    ask(request("1"));
    for (int i = 0; i < 7; i++) {
      assertThat(tickAfter(500)).containsExactly(ask(LEADER, request("1")));
      receive(LEADER, new Accepted<>("1"));
    }
    assertThat(tickAfter(500)).contains(new Directive.Timeout<>("1"));
    assertThat(protocol.busy()).isFalse();
  }

  @Test
  void aRetryWithinAMinuteIsNotExecutedAgain() {
    view.leads = true;
    assertThat(receive(OTHER, new Ask<>(request("1")))).hasSize(1);
    assertThat(receive(OTHER, new Ask<>(request("1"))))
        .containsExactly(new Directive.Send<>(OTHER, new Accepted<>("1")));
    assertThat(done("1")).containsExactly(new Directive.Send<>(OTHER, new Completed<>("1", DONE)));
    millis += 59_000;
    assertThat(receive(OTHER, new Ask<>(request("1"))))
        .containsExactly(new Directive.Send<>(OTHER, new Completed<>("1", DONE)));
    assertThat(ask(request("1"))).containsExactly(new Directive.Answer<>("1", DONE));
    millis += 1_000;
    assertThat(ask(request("1"))).containsExactly(new Directive.Execute<>(request("1")));
  }

  @Test
  void anIdUsedForAnotherCommandIsRefused() {
    view.leads = true;
    ask(request("1"));
    done("1");
    Change other = new Change.Forget(List.of("y"), false);
    List<Directive<Command, Effect>> todo = ask(new Request<>("1", other, 0, List.of(), "test"));
    assertThat(todo.toString()).startsWith("[Answer").contains("REFUSED");
  }

  @Test
  void aNodeThatDoesNotLeadRedirectsToTheLeader() {
    assertThat(receive(OTHER, new Ask<>(request("1"))))
        .containsExactly(
            new Directive.Send<>(OTHER, new NotLeading<>("1", Optional.of(LEADER), 7)));
    ask(request("2"));
    assertThat(receive(LEADER, new NotLeading<>("2", Optional.of(OTHER), 8)))
        .containsExactly(ask(OTHER, request("2")));
    assertThat(receive(LEADER, new NotLeading<>("2", Optional.of(OTHER), 8))).isEmpty();
  }

  @Test
  void eachLeaderHasASecondToAnswerAndThereAreAtMostThreeRedirects() {
    ask(request("1"));
    tickAfter(900);
    receive(LEADER, new NotLeading<>("1", Optional.of(OTHER), 8));
    assertThat(tickAfter(300)).containsExactly(ask(OTHER, request("1")));
    receive(OTHER, new NotLeading<>("1", Optional.of(LEADER), 8));
    receive(LEADER, new NotLeading<>("1", Optional.of(OTHER), 8));
    assertThat(tickAfter(1_000)).containsExactly(new Directive.Execute<>(request("1")));
  }

  @Test
  void anOutdatedLeaderDoesNotActOnAnAskUnderAHigherEpoch() {
    view.leads = true;
    assertThat(receive(OTHER, new Ask<>(request("1").withEpoch(8))))
        .containsExactly(new Directive.Send<>(OTHER, new NotLeading<>("1", Optional.empty(), 7)));
  }

  @Test
  void redirectsDoNotLoop() {
    ask(request("1"));
    NodeLife asked = LEADER;
    int asks = 1;
    while (true) {
      NodeLife next = asked.equals(LEADER) ? OTHER : LEADER;
      List<Directive<Command, Effect>> todo =
          receive(asked, new NotLeading<>("1", Optional.of(next), 8));
      if (todo.equals(List.of(new Directive.Execute<>(request("1"))))) {
        break;
      }
      assertThat(todo).containsExactly(ask(next, request("1")));
      asked = next;
      assertThat(++asks).isLessThanOrEqualTo(1 + CommandProtocol.MAX_REDIRECTS);
    }
  }

  @Test
  void aCommandBasedOnAnotherVersionIsStale() {
    view.leads = true;
    assertThat(receive(OTHER, new Ask<>(request("1", "v0", "v9"))))
        .containsExactly(new Directive.Send<>(OTHER, new Completed<>("1", Result.stale("v1"))));
    assertThat(receive(OTHER, new Ask<>(request("2", "v0", "v1")))).hasSize(1);
  }

  @Test
  void aConditionalCommandWaitsForEarlierOnesAndBlocksLaterOnes() {
    view.leads = true;
    ask(request("1"));
    assertThat(ask(request("2"))).containsExactly(new Directive.Execute<>(request("2")));
    assertThat(ask(request("3", "v2"))).isEmpty();
    assertThat(ask(request("4"))).isEmpty();
    done("1");
    view.version = "v2";
    assertThat(done("2"))
        .containsExactly(
            new Directive.Answer<>("2", DONE), new Directive.Execute<>(request("3", "v2")));
    assertThat(done("3"))
        .containsExactly(new Directive.Answer<>("3", DONE), new Directive.Execute<>(request("4")));
  }

  @Test
  void theResultOfAnotherWriterIsMergedBeforeTheNextCommand() {
    view.leads = true;
    view.writer = Optional.of(OTHER);
    Request<Command> first = request("1", "v1");
    assertThat(ask(first)).containsExactly(new Directive.Send<>(OTHER, new Apply<>(first, 0)));
    assertThat(ask(request("2", "v1"))).isEmpty();
    assertThat(tickAfter(300)).containsExactly(new Directive.Send<>(OTHER, new Apply<>(first, 0)));
    assertThat(receive(OTHER, new Applied<>("1", DONE)))
        .containsExactly(new Directive.MergeResult<>(first, DONE));
    assertThat(receive(OTHER, new Applied<>("1", DONE))).isEmpty();
    view.version = "v2";
    assertThat(done("1"))
        .containsExactly(
            new Directive.Answer<>("1", DONE), new Directive.Answer<>("2", Result.stale("v2")));
  }

  @Test
  void aWriterThatDoesNotAnswerIsAskedAgainByARetry() {
    view.leads = true;
    view.writer = Optional.of(OTHER);
    ask(request("1"));
    for (int i = 0; i < 6; i++) {
      assertThat(tickAfter(300))
          .containsExactly(new Directive.Send<>(OTHER, new Apply<>(request("1"), 0)));
    }
    Result<Effect> unanswered = Result.unanswered("v1", "other");
    assertThat(tickAfter(200)).containsExactly(new Directive.Answer<>("1", unanswered));
    assertThat(receive(OTHER, new Applied<>("1", DONE))).isEmpty();
    assertThat(ask(request("1")))
        .containsExactly(new Directive.Send<>(OTHER, new Apply<>(request("1"), 0)));
  }

  @Test
  void commandsForADeadWriterAreUnansweredAtOnce() {
    view.leads = true;
    view.writer = Optional.of(OTHER);
    view.writerIsDead = true;
    assertThat(ask(request("1", "v1")))
        .containsExactly(new Directive.Answer<>("1", Result.unanswered("v1", "other")));
    assertThat(protocol.busy()).isFalse();
  }

  @Test
  void aRepeatedApplyIsExecutedOnce() {
    Apply<Command, Effect> apply = new Apply<>(request("1"), permit("1"));
    assertThat(receive(LEADER, apply))
        .containsExactly(new Directive.ApplyForLeader<>(request("1")));
    assertThat(receive(LEADER, apply)).isEmpty();
    assertThat(protocol.onAppliedForLeader(request("1"), DONE, nanos()))
        .containsExactly(new Directive.Send<>(LEADER, new Applied<>("1", DONE)));
    assertThat(receive(LEADER, new Apply<>(request("1"), 0)))
        .containsExactly(new Directive.Send<>(LEADER, new Applied<>("1", DONE)));
  }

  @Test
  void aNewLeaderGetsTheResultOfTheSameApply() {
    receive(LEADER, new Apply<>(request("1"), permit("1")));
    assertThat(receive(OTHER, new Apply<>(request("1"), 0))).isEmpty();
    assertThat(protocol.onAppliedForLeader(request("1"), DONE, nanos()))
        .containsExactly(new Directive.Send<>(OTHER, new Applied<>("1", DONE)));
  }

  private long permit(String id) {
    millis++;
    assertThat(receive(LEADER, new Apply<>(request(id), 0)))
        .containsExactly(new Directive.Send<>(LEADER, new Permit<>(id, nanos())));
    return nanos();
  }

  @Test
  void aDelayedApplyIsNotExecuted() {
    long permit = permit("1");
    millis += 1_000;
    assertThat(receive(LEADER, new Apply<>(request("1"), permit)))
        .containsExactly(new Directive.Send<>(LEADER, new Permit<>("1", nanos())));
  }

  @Test
  void aPermitIsUsedOnlyIfItExpiresBeforeTheWriterTimeout() {
    view.leads = true;
    view.writer = Optional.of(OTHER);
    ask(request("1"));
    assertThat(receive(LEADER, new Permit<>("1", 5))).as("not whom it asked").isEmpty();
    tickAfter(999);
    assertThat(receive(OTHER, new Permit<>("1", 5)))
        .containsExactly(new Directive.Send<>(OTHER, new Apply<>(request("1"), 5)));
    tickAfter(1);
    assertThat(receive(OTHER, new Permit<>("1", 6))).isEmpty();
  }

  @Test
  void aStoreThatNeverAnswersDoesNotBlockTheQueueForever() {
    view.leads = true;
    receive(OTHER, new Ask<>(request("1", "v1").withEpoch(7)));
    ask(request("2"));
    tickAfter(5_000);
    assertThat(tickAfter(5_000))
        .contains(
            new Directive.Execute<>(request("2")),
            new Directive.Send<>(OTHER, new Completed<>("1", Result.storeUnanswered("v1"))));
  }

  @Test
  void queuedCommandsAreRedirectedWhenTheLeadIsLost() {
    view.leads = true;
    ask(request("1", "v1"));
    receive(OTHER, new Ask<>(request("2")));
    view.leads = false;
    assertThat(done("1"))
        .contains(new Directive.Send<>(OTHER, new NotLeading<>("2", Optional.of(LEADER), 7)));
  }

  @Test
  void pendingCommandsAndResultsAreBounded() {
    for (int i = 0; i < CommandProtocol.MAX_PENDING; i++) {
      assertThat(ask(request("p" + i))).hasSize(1);
    }
    assertThat(ask(request("one more")).toString()).startsWith("[Answer").contains("REFUSED");
    RecentResults<Command, Effect> results = new RecentResults<>(100, Effect::memory);
    for (int i = 0; i < 150; i++) {
      results.add("k" + i, FORGET, DONE, 0);
    }
    assertThat(kept(results, 0)).isEqualTo(100);
    assertThat(results.evicted()).isEqualTo(50);
    RecentResults<Command, Effect> large = new RecentResults<>(10_000, Effect::memory);
    List<String> ids =
        IntStream.range(0, 1_000).mapToObj(i -> "instance-%05d".formatted(i)).toList();
    for (int i = 0; i < 1_000; i++) {
      large.add("the same", FORGET, forgotten(ids), 0);
    }
    assertThat(large.evicted()).isZero();
    for (int i = 0; i < 1_000; i++) {
      large.add("k" + i, FORGET, forgotten(ids), 0);
    }
    assertThat(kept(large, 0)).isLessThan(250);
  }

  @Test
  void changesForOtherNodesAreBoundedToo() {
    view.leads = true;
    long permit = permit("any");
    for (int i = 0; i < CommandProtocol.MAX_PENDING; i++) {
      receive(OTHER, new Ask<>(request("a" + i)));
      receive(LEADER, new Apply<>(request("b" + i), permit));
    }
    assertThat(receive(OTHER, new Ask<>(request("a"))).toString())
        .contains("REFUSED", "too much to do");
    assertThat(receive(LEADER, new Apply<>(request("b"), permit)).toString())
        .contains("REFUSED", "too much to do");
  }

  @Test
  void expiredResultsMakeRoomForNewOnes() {
    RecentResults<Command, Effect> results = new RecentResults<>(10_000, Effect::memory);
    List<String> ids = IntStream.range(0, 1_000).mapToObj(i -> "instance-" + i).toList();
    for (int i = 0; i < 1_000; i++) {
      results.add("k" + i, FORGET, forgotten(ids), i * RecentResults.RETENTION.toNanos() / 50);
    }
    assertThat(kept(results, 999 * RecentResults.RETENTION.toNanos() / 50)).isEqualTo(50);
    assertThat(results.evicted()).isZero();
  }

  private static long kept(RecentResults<Command, Effect> results, long now) {
    return IntStream.range(0, 1_000)
        .filter(i -> results.find("k" + i, FORGET, now).isPresent())
        .count();
  }

  private static Result<Effect> forgotten(List<String> ids) {
    return Result.done(
        "v",
        new Effect(
            ids,
            List.of("absent"),
            List.of("unknown"),
            List.of("living"),
            RingDesc.of(List.of(InstanceDesc.tombstone("x", 5))),
            LeaderRecord.EMPTY));
  }

  static List<CommandMessage<Change, Effect>> messages() {
    Request<Change> forget =
        new Request<>("id", new Change.Forget(List.of("a", "b"), true), 7, List.of("v"), "me");
    return List.of(
        new Ask<>(forget),
        new Ask<>(new Request<>("id", new Change.ForgetUnhealthy(true), 7, List.of(), "me")),
        new Apply<>(new Request<>("id", new Change.SetReadOnly("a", true), 7, List.of(), "me"), -5),
        new Permit<>("id", 9),
        new Ask<>(new Request<>("id", new Change.Resign("a", 9), 7, List.of("v", "w"), "")),
        new Accepted<>("id"),
        new Completed<>("id", forgotten(List.of("a"))),
        new Applied<>("id", Result.refused("v", "why")),
        new Completed<>("id", Result.stale("v")),
        new Completed<>("id", Result.unanswered("v", "other")),
        new NotLeading<>("id", Optional.of(LEADER), 3),
        new NotLeading<>("id", Optional.empty(), 3));
  }

  @ParameterizedTest
  @MethodSource("messages")
  @Tag("slow")
  void messagesSurviveTheRoundTripAndMutatedOnesAreRefusedOrDecoded(
      CommandMessage<Change, Effect> message) {
    byte[] bytes = ChangeCodec.INSTANCE.encode(message);
    assertThat(ChangeCodec.INSTANCE.decode(bytes)).isEqualTo(message);
    SplittableRandom chance = new SplittableRandom(1);
    for (int i = 0; i < 2_000; i++) {
      byte[] mutated = bytes.clone();
      mutated[chance.nextInt(mutated.length)] = (byte) chance.nextInt(256);
      try {
        assertThat(ChangeCodec.INSTANCE.decode(mutated)).isNotNull();
      } catch (MalformedValueException refused) {
        assertThat(refused).hasMessageNotContaining("null");
      }
    }
  }

  @Test
  void aPermitIsReusedWhileCommandsAreInProgress() {
    view.leads = true;
    view.writer = Optional.of(OTHER);
    ask(request("1"));
    receive(OTHER, new Permit<>("1", 5));
    assertThat(ask(request("2")))
        .containsExactly(new Directive.Send<>(OTHER, new Apply<>(request("2"), 5)));
    for (String id : List.of("1", "2")) {
      receive(OTHER, new Applied<>(id, DONE));
      done(id);
    }
    assertThat(ask(request("3")))
        .containsExactly(new Directive.Send<>(OTHER, new Apply<>(request("3"), 0)));
  }

  @Test
  void aBusyLeaderIsWaitedForAndRetriesAreLimited() {
    for (int i = 0; i < 1_500; i++) {
      ask(request("" + i));
    }
    for (int i = 0; i < 15; i++) {
      assertThat(tickAfter(200)).hasSizeLessThanOrEqualTo(CommandProtocol.MAX_RETRIES_PER_TICK);
      receive(LEADER, new Completed<>("" + i, DONE));
    }
    assertThat(tickAfter(1_000)).contains(new Directive.Timeout<>("99"));
  }

  @Test
  void aMessageThatTakesFarMoreMemoryThanBytesIsRefused() {
    byte[] unknownFields = HexFormat.of().parseHex("c23e00".repeat(80_000));
    assertThatThrownBy(() -> ChangeCodec.INSTANCE.decode(unknownFields))
        .isInstanceOf(MalformedValueException.class)
        .hasMessageContaining("memory");
  }

  @Test
  void everyNodeThatAsksForACommandGetsItsResult() {
    view.leads = true;
    NodeLife third = new NodeLife("third", 1);
    receive(OTHER, new Ask<>(request("1")));
    receive(third, new Ask<>(request("1")));
    assertThat(done("1"))
        .containsExactly(
            new Directive.Send<>(OTHER, new Completed<>("1", DONE)),
            new Directive.Send<>(third, new Completed<>("1", DONE)));
  }

  @Test
  void theLeaderIsAskedAgainOnlyEvery300Milliseconds() {
    ask(request("1"));
    int asks = 0;
    for (int i = 0; i < 9; i++) {
      asks += tickAfter(100).size();
    }
    assertThat(asks).isEqualTo(3);
  }

  @Test
  void aResultOfTheLeaderIsKnownToTheNodeThatAsked() {
    ask(request("1"));
    receive(LEADER, new Completed<>("1", DONE));
    assertThat(ask(request("1"))).containsExactly(new Directive.Answer<>("1", DONE));
  }

  @Test
  void changesForTheLeaderThatHaveEndedMakeRoomForOthers() {
    long permit = permit("any");
    for (int i = 0; i < 2 * CommandProtocol.MAX_PENDING; i++) {
      Request<Command> request = request("a" + i);
      assertThat(receive(LEADER, new Apply<>(request, permit)))
          .containsExactly(new Directive.ApplyForLeader<>(request));
      protocol.onAppliedForLeader(request, DONE, nanos());
    }
  }

  private record Edit() implements Command {
    @Override
    public boolean needsLeader() {
      return true;
    }

    @Override
    public boolean isRepeatable() {
      return false;
    }
  }

  private static final Request<Command> EDIT =
      new Request<>("edit", new Edit(), 0, List.of(), "test");

  @Test
  void anEditFollowsARedirectOnlyIfItWasSentOnce() {
    ask(EDIT);
    assertThat(receive(LEADER, new NotLeading<>("edit", Optional.of(OTHER), 8)))
        .containsExactly(ask(OTHER, EDIT));
    tickAfter(300);
    assertThat(receive(OTHER, new NotLeading<>("edit", Optional.of(LEADER), 9)))
        .containsExactly(new Directive.Timeout<>("edit"));
  }

  @Test
  void anEditIsNotExecutedAgainWhenItsResultWasDropped() {
    view.leads = true;
    receive(OTHER, new Ask<>(EDIT));
    done("edit");
    for (int i = 0; i < CommandProtocol.MAX_RESULTS; i++) {
      ask(request("" + i));
      done("" + i);
    }
    assertThat(receive(OTHER, new Ask<>(EDIT)).toString())
        .startsWith("[Send")
        .contains("UNANSWERED");
  }
}
