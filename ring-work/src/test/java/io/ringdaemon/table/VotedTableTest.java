package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.Result;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A {@link LeaderTable} with five voters. */
class VotedTableTest extends GossipedTables {
  VotedTableTest() {
    super(5, true);
  }

  @Test
  void messagesAreRepeatedUntilMostVotersAnswer() {
    done(writer(1).apply(READ));
    runFor(1);
    deaf.addAll(List.of(2, 3, 4));
    Writer writer = writer(0);
    runFor(10);
    assertThat(writer.table().current()).isEmpty();
    deaf.remove(2);
    runFor(1);
    down.addAll(List.of(1, 2, 3, 4));
    var change = writer.apply(add(1));
    runFor(5);
    down.clear();
    deaf.add(2);
    runFor(5);
    assertThat(change).isNotDone();
    deaf.remove(2);
    assertThat(done(change)).isEqualTo(1);
  }

  @Test
  void answersDoNotCountOnceTheVotesHaveExpired() {
    Writer writer = writer(0);
    done(writer.apply(READ));
    var change = writer.apply(add(1));
    leader = -1;
    runFor(1);
    assertThat(change).isCompletedWithValueMatching(it -> it.effect().isEmpty());
  }

  /** All voters have the table, with one entry. */
  private Writer established() {
    Writer writer = writer(0);
    done(writer.apply(add(1)));
    runFor(1);
    return writer;
  }

  private void loseDisk(int node) {
    nodes.get(node).onDisk = Optional.empty();
    restart(node);
  }

  @Test
  void withoutTheNumberOfVotersOnlyWhatNeedsAllOfThemIsRefused() {
    sizeKnown = false;
    nodes.forEach(node -> node.onDisk = new NoDisk<>(KEY.codec().empty()).atStart());
    List.of(0, 1, 2, 3, 4).forEach(this::restart);
    established();
    assertThat(done(writer(1).apply(add(1)))).isEqualTo(2);
    runFor(1);

    leader = -1;
    List.of(0, 1, 2).forEach(this::loseDisk);
    Writer next = writer(3);
    var read = next.apply(READ);
    runFor(4);
    assertThat(read.join().why()).contains("3 voters that have kept their data_dir");

    sizeKnown = true;
    assertThat(done(writer(4).apply(READ))).isEqualTo(2);
  }

  @Test
  void aChangeWaitsForThreeDisksAndEachWritesItOnce() {
    Writer writer = established();
    nodes.forEach(node -> node.writes = 0);
    nodes.subList(0, 3).forEach(node -> node.writeTime = Duration.ofSeconds(2));
    var change = writer.apply(add(1));
    runFor(1.9);
    assertThat(change).isNotDone();
    runFor(0.2);
    assertThat(change).isDone();
    assertThat(nodes).allMatch(node -> node.writes == 1);
  }

  @ParameterizedTest
  @CsvSource({"5, 3", "8, 2"})
  void changesThatFollowEachOtherCloselyShareAWriteOnlyAfterABusyBatch(int clients, int writes) {
    Writer writer = established();
    nodes.forEach(node -> node.writes = 0);
    List<CompletableFuture<Result<Integer>>> busy = new ArrayList<>();
    for (int i = 0; i < clients; i++) {
      busy.add(writer.apply(add(1)));
    }
    var _ =
        busy.get(0)
            .thenRun(() -> {
              time.after(Duration.ofMillis(1), () -> busy.add(writer.apply(add(1))));
              time.after(Duration.ofMillis(3), () -> busy.add(writer.apply(add(1))));
            });

    runFor(0.1);

    assertThat(busy).hasSize(clients + 2).allMatch(CompletableFuture::isDone);
    assertThat(nodes.get(0).writes).isEqualTo(writes);
  }

  @Test
  void anAnsweredChangeSurvivesAPowerLossOfAll() {
    Writer writer = established();
    deaf.addAll(List.of(3, 4));
    nodes.get(0).writeTime = Duration.ofSeconds(1);
    done(writer.apply(add(1)));
    leader = -1;
    List.of(0, 1, 2, 3, 4).forEach(this::restart);
    deaf.clear();
    down.addAll(List.of(1, 2));
    assertThat(done(writer(4).apply(READ))).isEqualTo(2);
  }

  @Test
  void fullDisksStopChangesButNotRulesAboutOtherEntries() {
    Writer writer = established();
    nodes.subList(0, 3).forEach(node -> node.diskFull = true);
    var change = writer.apply(add(1));
    List<CompletableFuture<Result<Integer>>> reads = new ArrayList<>();
    for (String id : List.of("entry-0", "entry-1")) {
      writer.loop().enter(() -> reads.add(writer.table().applyTo(id, READ).toCompletableFuture()));
    }
    runFor(11);
    assertThat(reads).map(CompletableFuture::isDone).containsExactly(true, false);
    assertThat(change).isNotDone();
    assertThat(writer.apply(add(1)).join().why())
        .isEqualTo("fewer than 3 voters can write to their data_dir");

    nodes.get(0).diskFull = false;
    assertThat(done(change)).isEqualTo(2);
    assertThat(done(writer.apply(add(1)))).isEqualTo(3);
    runFor(1);
    assertThat(writer.table().obstacle()).isEmpty();
  }

  @Test
  void aVoterThatLostItsDiskDoesNotVouchEvenAfterAnotherRestart() {
    Writer first = established();
    down.addAll(List.of(3, 4));
    done(first.apply(add(1)));
    leader = -1;
    loseDisk(2);
    RingDesc gossiped = nodes.get(3).store.get(KEY);
    nodes.get(2).loop.enter(() -> nodes.get(2).store.accept(KEY, gossiped));
    runFor(1);
    restart(2);
    down.clear();
    down.addAll(List.of(0, 1));
    Writer next = writer(2);
    var read = next.apply(READ);
    runFor(4);
    assertThat(read.join().why())
        .endsWith("3 voters that have kept their data_dir, or of all 5, but has 2 and 3");
    assertThat(next.table().obstacle()).contains(read.join().why());

    down.remove(1);
    runFor(1);
    assertThat(done(next.apply(READ))).isEqualTo(2);
  }

  @Test
  @Tag("slow")
  void aBlankVoterGetsTheWholeTableAndThenVouches() {
    Writer first = established();
    done(first.apply(add(9_000))); // several parts
    loseDisk(2);
    deaf.add(2);
    runFor(1);
    deaf.clear();
    runFor(4);
    down.addAll(List.of(0, 1));
    restart(2);
    assertThat(nodes.get(2).store.get(KEY).entries()).hasSize(9_001);
    assertThat(done(writer(2).apply(READ))).isEqualTo(9_001);
  }

  /** All voters have a large table, with 101 entries. */
  private void filled() {
    done(established().apply(fill()));
    runFor(1);
  }

  private void assertRestored(int node) {
    Node voter = nodes.get(node);
    time.runUntil(
        Duration.ofMinutes(1), () -> voter.onDisk.filter(TableDisk.Copy::complete).isPresent());
    assertThat(voter.onDisk.orElseThrow().table().entries()).hasSize(101);
  }

  @Test
  void batchesSnapshotsAndAnswersToClaimsLeaveRoomOnAConnection() {
    filled();
    loseDisk(2);
    assertRestored(2);
    leader = -1;
    loseDisk(3);
    runFor(1);
    assertThat(done(writer(3).apply(READ))).isEqualTo(101);
    assertThat(maxUnderWay).isBetween(400_000, 600_000);
  }

  @Test
  void onlyTheMissingPartIsRepeated() {
    filled();
    latency = Duration.ofMillis(100);
    loseDisk(2);
    sentBytes = 0;
    time.runUntil(Duration.ofSeconds(10), () -> sentBytes > 1_000_000);
    deaf.add(2);
    runFor(10);
    deaf.clear();
    assertRestored(2);
    assertThat(sentBytes).isLessThan(1_800_000);
  }

  @Test
  void aVoterThatHasTheEntriesByGossipIsSentOnlyOnePart() {
    filled();
    loseDisk(2);
    RingDesc gossiped = nodes.get(0).store.get(KEY);
    nodes.get(2).loop.enter(() -> nodes.get(2).store.accept(KEY, gossiped));
    sentBytes = 0;
    assertRestored(2);
    assertThat(sentBytes).isLessThan(200_000);
  }

  @Test
  void aLeaderThatIsFetchingATableReportsNoMissingVoters() {
    filled();
    latency = Duration.ofMillis(250);
    leader = -1;
    loseDisk(2);
    assertThat(done(writer(2).apply(READ))).isEqualTo(101);
  }

  /** Gives one large entry another token. */
  private SharedTable.Rule<RingDesc, Integer> editLarge(int token) {
    return state -> {
      InstanceDesc before = state.table().entry("large-0").orElseThrow();
      InstanceDesc next =
          before
              .withTokens(
                  Tokens.ofInts(IntStream.range(0, 3_000).map(i -> i == 0 ? token : (1 << 30) + i)))
              .withTimestamp(before.timestamp() + 1, 1);
      return new SharedTable.Outcome<>(
          token, state.table().with(next), RingDesc.of(List.of(next)), Map.of());
    };
  }

  private void assertSameOnAllDisks() {
    runFor(1);
    assertThat(nodes)
        .allMatch(it -> it.onDisk.orElseThrow().equals(nodes.get(0).onDisk.orElseThrow()));
  }

  @Test
  void aLargeEntryTravelsAsADeltaToThoseThatHaveItsLastVersion() {
    Writer writer = established();
    done(writer.apply(fill()));
    deaf.add(1);
    done(writer.apply(editLarge(1)));
    deaf.clear();

    sentBytes = 0;
    done(writer.apply(editLarge(2)));
    assertSameOnAllDisks();
    assertThat(sentBytes).as("whole for the one that missed a change").isBetween(15_000L, 17_000L);

    sentBytes = 0;
    done(writer.apply(editLarge(3)));
    assertSameOnAllDisks();
    assertThat(sentBytes).isLessThan(1_000);
  }

  @Test
  void aRepeatedDeltaIsNotConfirmedByThoseThatMissedTheFirst() {
    Writer writer = established();
    done(writer.apply(fill()));
    runFor(1);
    deaf.addAll(List.of(1, 2, 3, 4));
    var change = writer.apply(editLarge(1));
    runFor(1);
    deaf.clear();
    done(change);
    assertSameOnAllDisks();
  }

  @Test
  void mostVotersCanBeReplacedOnceAllAnswer() {
    established();
    leader = -1;
    List.of(0, 1, 2, 3).forEach(this::loseDisk);
    assertThat(done(writer(0).apply(READ))).isEqualTo(1);
  }

  @Test
  void blankVotersAreANewClusterUnlessAnInstanceIsMissing() {
    down.add(3);
    deaf.add(4);
    Writer writer = writer(0);
    for (int missing : List.of(3, 4)) {
      runFor(4);
      assertThat(writer.table().current()).isEmpty();
      nodes.get(missing).registered = false;
    }
    assertThat(done(writer.apply(add(1)))).isEqualTo(1);
  }

  @Test
  void votersThatHaveAllMetSurviveAFailureBeforeTheFirstLeader() {
    runFor(1);
    down.addAll(List.of(3, 4));
    assertThat(done(writer(0).apply(add(1)))).isEqualTo(1);
  }

  @Test
  void emptyTablesOfMostVotersDoNotShowThatNothingWasLost() {
    runFor(1);
    down.addAll(List.of(3, 4));
    done(writer(0).apply(add(1)));
    leader = -1;
    down.clear();
    deaf.add(0);
    List.of(1, 2).forEach(this::loseDisk);
    runFor(1);
    deaf.clear();
    runFor(1);
    assertThat(nodes.get(1).onDisk).isEmpty();
  }

  @Test
  void aChangeFromALeaderWithoutVotersReplacesTheSnapshot() {
    down.add(4);
    Node voter = nodes.get(1);
    var copy = TableMessage.newBuilder().setEpoch(1).setCopy(ByteString.EMPTY).build();
    voter.loop.enter(() -> voter.receiver.received(new NodeLife("0", 1), copy.toByteArray()));
    runFor(1);
    assertThat(voter.onDisk.orElseThrow().complete()).isTrue();
  }

  @Test
  void whatAnInterruptedTermLeftIsCommittedBeforeAnybodyReadsIt() {
    Writer writer = established();
    nodes.subList(1, 4).forEach(node -> node.diskFull = true);
    var _ = writer.apply(add(1));
    runFor(1);
    leader = -1;
    runFor(1);
    leader = 0; // with the same epoch
    var read = writer.apply(READ);
    runFor(2);
    assertThat(read).isNotDone();
    nodes.get(1).diskFull = false;
    assertThat(done(read)).isEqualTo(2);
  }
}
