package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.command.Result;
import io.ringdaemon.kv.Key;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What every {@link SharedTable} guarantees. The table is a counter: the number of its entries. */
abstract class SharedTableContract {
  static final Key<RingDesc> KEY = new Key<>("table", RingCodec.INSTANCE);
  static final SharedTable.Rule<RingDesc, Integer> READ =
      state -> SharedTable.Outcome.unchanged(state.table().entries().size(), state);

  final VirtualTime time = new VirtualTime(1);

  record Writer(VirtualTime.Node loop, SharedTable<RingDesc> table) {
    CompletableFuture<Result<Integer>> apply(SharedTable.Rule<RingDesc, Integer> rule) {
      List<CompletableFuture<Result<Integer>>> answer = new ArrayList<>();
      loop.enter(() -> answer.add(table.apply(rule).toCompletableFuture()));
      return answer.get(0);
    }
  }

  /** Lets one of at least three nodes change the table. Nothing has told it of earlier changes. */
  abstract Writer writer(int node);

  /** For this long, no change can be stored. */
  abstract void delayStoring(Duration duration);

  /** Whether this node's store refuses to write. */
  abstract void failStore(int node, boolean fails);

  SharedTable.Rule<RingDesc, Integer> add(int entries) {
    return state -> {
      int size = state.table().entries().size();
      RingDesc added =
          RingDesc.of(
              IntStream.range(size, size + entries)
                  .mapToObj(i -> InstanceDesc.tombstone("entry-" + i, time.now().getEpochSecond()))
                  .toList());
      return new SharedTable.Outcome<>(
          size + entries, state.table().merge(added).value(), added, Map.of());
    };
  }

  int done(CompletableFuture<Result<Integer>> answer) {
    time.runUntil(Duration.ofSeconds(10), answer::isDone);
    return answer.join().effect().orElseThrow(() -> new AssertionError(answer.join().why()));
  }

  void runFor(double seconds) {
    time.runFor(Duration.ofMillis((long) (1_000 * seconds)));
  }

  @Test
  void aRuleSeesWhatOtherNodesHaveChanged() {
    for (int i = 1; i <= 6; i++) {
      assertThat(done(writer(i % 3).apply(add(1)))).isEqualTo(i);
    }
  }

  @Test
  void aRuleThatChangesNothingSeesTheLatestTable() {
    done(writer(0).apply(add(1)));
    assertThat(done(writer(2).apply(READ))).isEqualTo(1);
  }

  @Test
  void rulesThatOverlapAreAppliedOneAfterTheOther() {
    Writer writer = writer(0);
    List<CompletableFuture<Result<Integer>>> answers = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      answers.add(writer.apply(add(1)));
      runFor(0.002);
    }
    assertThat(answers).map(this::done).containsExactlyInAnyOrder(1, 2, 3, 4, 5);
  }

  @Test
  void nobodyIsToldOfAChangeBeforeItIsStored() {
    Writer writer = writer(0);
    done(writer.apply(add(1)));
    delayStoring(Duration.ofSeconds(2));
    var change = writer.apply(add(1));
    var read = writer.apply(READ);
    runFor(1.9);
    assertThat(change).isNotDone();
    assertThat(read.getNow(Result.done("", 1)).effect()).contains(1);
    assertThat(done(change)).isEqualTo(2);
  }

  @Test
  void anAnsweredChangeSurvivesTheNodeThatMadeIt() {
    Writer writer = writer(0);
    done(writer.apply(add(1)));
    writer.loop().kill();
    assertThat(done(writer(2).apply(add(1)))).isEqualTo(2);
  }

  @Test
  void aChangeThatTheStoreRefusesIsNotConfirmedAndLaterOnesAre() {
    Writer writer = writer(0);
    done(writer.apply(add(1)));
    failStore(0, true);
    var answer = writer.apply(add(1)).exceptionally(failure -> Result.refused("", ""));
    runFor(1);
    assertThat(answer).isCompletedWithValueMatching(it -> it.effect().isEmpty());
    failStore(0, false);
    runFor(4);
    assertThat(done(writer.apply(add(1)))).isBetween(2, 3);
  }

  @Test
  void itAnswersWhatFollowsFromWhereItIsKept() {
    Writer writer = writer(0);
    done(writer.apply(add(1)));
    SharedTable<RingDesc> table = writer.table();
    boolean hasStoreLock = !table.isGossiped() && !table.hasManyWriters();

    writer
        .loop()
        .enter(() -> {
          RingDesc current = table.current().orElseThrow();
          assertThat(table.lostUntil()).isZero();
          assertThat(table.tooLarge(current, 1)).isEmpty();
          assertThat(table.fullness(current, 0)).isZero();
          assertThat(table.sync()).isCompleted();
          assertThat(table.leaderOverlap())
              .isEqualTo(hasStoreLock ? TableBackend.LOCK_TIME : Duration.ZERO);
        });
  }
}
