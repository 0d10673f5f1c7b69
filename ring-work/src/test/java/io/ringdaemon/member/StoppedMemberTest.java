package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Rings, locks and partitions can be removed from the configuration of a running daemon. */
class StoppedMemberTest {
  @Test
  void whatIsStoppedHasNoTimersWatchesOrReceivers() {
    TestLocks locks = new TestLocks("a", "b");
    TestMembers all = locks.members;
    TestMembers.Node node = all.leader();
    assertThat(node.store.watches).isPositive();
    assertThat(node.receivers).isNotEmpty();

    node.loop.enter(() -> {
      node.partitions.stop();
      locks.of(node).stop();
      node.member.leave().thenRun(node.member::stop);
    });
    all.time.runFor(Duration.ofMinutes(2));

    assertThat(node.store.watches).isZero();
    assertThat(node.receivers).isEmpty();
    assertThat(node.loop.waiting()).isZero();
  }
}
