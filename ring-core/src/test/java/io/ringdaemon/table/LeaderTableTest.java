package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Three nodes without voters. {@code LockKeeperTest} has more faults. */
class LeaderTableTest extends GossipedTables {
  LeaderTableTest() {
    super(3, false);
  }

  @Test
  void aLeaderDropsTombstonesAboveTheLimit() {
    Writer writer = writer(0);
    done(writer.apply(add(LeaderTable.MAX_TOMBSTONES + 1)));
    runFor(1);
    assertThat(done(writer.apply(READ))).isEqualTo(LeaderTable.MAX_TOMBSTONES);
  }
}
