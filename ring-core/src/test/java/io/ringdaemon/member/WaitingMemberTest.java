package io.ringdaemon.member;

import static io.ringdaemon.model.InstanceState.ACTIVE;
import static io.ringdaemon.model.InstanceState.JOINING;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.member.TestMembers.Node;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.token.HashFunction;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Nothing but its keys and the lead waits for the health check of a new instance. */
class WaitingMemberTest {
  private final TestMembers all = new TestMembers();

  private Node failing(String name, String peer) {
    all.beforeStart =
        node -> {
          node.savedPeers = List.of(new NodeLife(peer, 1));
          node.member.failingCheck("refused");
        };
    return all.add(name, HashFunction.FNV1A, false);
  }

  private static void check(Node node, String why) {
    node.loop.enter(() -> node.member.failingCheck(why));
  }

  private static InstanceState state(Node node) {
    return node.member.ring().instance(node.name).orElseThrow().state();
  }

  @Test
  void aClusterInWhichAllWaitIsLoadedOwnsPartitionsAndIsLedByTheFirstThatPasses() {
    Node a = failing("a", "b");
    Node b = failing("b", "a");
    all.time.runFor(ofSeconds(6)); // with the first heartbeats, "b" knows "a" too

    assertThat(List.of(a, b)).allMatch(node -> node.member.loaded() && state(node) == JOINING);
    assertThat(a.partitions.ring().desc().owners()).hasSize(2);

    check(b, "");
    assertThat(all.leader()).isSameAs(b);
    assertThat(state(a)).isEqualTo(JOINING);
  }

  @Test
  void aDrainedInstanceWaitsAlthoughItsCheckPasses() {
    Node node = failing("a", "b");
    node.loop.enter(() -> node.member.drain(true));
    all.time.runFor(ofSeconds(5));
    check(node, "");
    all.time.runFor(ofSeconds(5));
    assertThat(node.member.ring().tokenCount()).isZero();

    node.loop.enter(() -> node.member.drain(false));
    all.time.runFor(ofSeconds(2));
    assertThat(state(node)).isEqualTo(ACTIVE);
  }
}
