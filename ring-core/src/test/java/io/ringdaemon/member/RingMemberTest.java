package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.ring.Health;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What the parts of a member tell each other. */
class RingMemberTest {
  private final TestMembers all = new TestMembers("a", "b");

  @Test
  void aLeaderWhoseHeartbeatsAreRefusedStepsDownAndLeadsLater() {
    TestMembers.Node leader = all.leader();
    leader.store.fails = true;
    all.time.runFor(Duration.ofSeconds(6));
    assertThat(leader.leads()).isFalse();
    leader.store.fails = false;
    all.time.runFor(Duration.ofSeconds(40));
    assertThat(leader.leads()).isTrue();
  }

  @Test
  void anInstanceWhoseNodeOthersCantReachIsDownOnItsNodeToo() {
    TestMembers.Node leader = all.leader();
    leader.loop.enter(() -> leader.member.failingCheck("the disk is slow"));
    leader.unreachable = Optional.of("a port is closed");
    all.time.runFor(Duration.ofSeconds(7));
    assertThat(leader.leads()).isFalse();
    for (TestMembers.Node node : all.nodes.values()) {
      assertThat(health(node, leader).detail()).contains("a port is closed");
    }
    leader.unreachable = Optional.empty();
    all.time.runFor(Duration.ofSeconds(7));
    assertThat(health(leader, leader).detail()).contains("the disk is slow");
  }

  @Test
  void aDryRunReportsAnInstanceOnceForEachOutage() {
    TestMembers.Node leader = all.leader();
    String other = leader.name.equals("a") ? "b" : "a";
    for (boolean down : List.of(true, false, true)) {
      leader.lost = down ? Set.of(other) : Set.of();
      leader.loop.enter(() -> leader.member.refresh(other));
      all.time.runFor(Duration.ofSeconds(90));
    }
    assertThat(leader.member.events()).map(Event::kind).filteredOn("dry-run"::equals).hasSize(2);
  }

  private static Health health(TestMembers.Node seenBy, TestMembers.Node node) {
    return seenBy.member.ring().instance(node.name).orElseThrow().health();
  }
}
