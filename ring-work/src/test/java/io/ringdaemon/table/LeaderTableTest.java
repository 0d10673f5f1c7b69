package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Three nodes without voters. {@code LockKeeperTest} has more faults. */
class LeaderTableTest extends GossipedTables {
  LeaderTableTest() {
    super(3, false);
  }

  @Test
  void nodesThatSeemUpButStoreNothingAreLeftOutUntilTheyAnswer() {
    Writer writer = writer(0);
    done(writer.apply(add(1)));
    deaf.addAll(List.of(1, 2));
    var first = writer.apply(add(1));
    runFor(2.9);
    assertThat(first).isNotDone();
    assertThat(done(first)).isEqualTo(2);
    var second = writer.apply(add(1));
    runFor(0.01);
    assertThat(second).isDone();

    deaf.clear();
    runFor(4);
    done(writer.apply(add(1)));
    assertThat(nodes.get(1).store.get(KEY).entry("entry-3")).isPresent();
  }

  @Test
  void aNewLeaderWaitsForATableAsLongAsItsPartsArrive() {
    deaf.add(2);
    done(writer(0).apply(fill()));
    deaf.clear();
    latency = Duration.ofMillis(250);
    assertThat(done(writer(2).apply(READ))).isEqualTo(100);
  }

  @Test
  void aLeaderDropsTombstonesAboveTheLimit() {
    Writer writer = writer(0);
    done(writer.apply(add(LeaderTable.MAX_TOMBSTONES + 1)));
    runFor(1);
    assertThat(done(writer.apply(READ))).isEqualTo(LeaderTable.MAX_TOMBSTONES);
  }
}
