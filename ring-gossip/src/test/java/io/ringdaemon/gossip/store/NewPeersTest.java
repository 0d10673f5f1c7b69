package io.ringdaemon.gossip.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class NewPeersTest {
  /** Three a second, so most of them have to wait. */
  @Test
  void stateIsExchangedWithEachOfManyNewPeers() {
    GossipNet net = new GossipNet(1, false);
    net.new Node("n0");
    net.runFor(Duration.ofMinutes(1));
    IntStream.range(1, 20).forEach(i -> net.new Node("n" + i));

    assertThat(askedByTheFirst(net)).hasSize(19);
  }

  @Test
  void nodesThatStartTogetherAskFewPeersAndStillAgree() {
    GossipNet net = new GossipNet(1, false);
    IntStream.range(0, 20).forEach(i -> net.new Node("n" + i));
    net.nodes.forEach(node -> node.beat(4, InstanceState.ACTIVE));

    assertThat(askedByTheFirst(net)).hasSizeLessThan(12);
    assertThat(net.equal()).isTrue();
    assertThat(net.nodes)
        .allMatch(node -> node.store.firstContact().toCompletableFuture().isDone());
  }

  /** The peers with which the first node begins an exchange in the next ten seconds. */
  private static Set<NodeLife> askedByTheFirst(GossipNet net) {
    GossipKvStore store = net.nodes.get(0).store;
    Set<NodeLife> asked = new HashSet<>();
    for (int i = 0; i < 100; i++) {
      net.runFor(Duration.ofMillis(100));
      store.history().newest().stream()
          .filter(it -> it.sent() && it.message() instanceof Message.Summary sent && !sent.answer())
          .forEach(it -> asked.add(it.peer()));
    }
    return asked;
  }

  @Test
  @Tag("slow")
  void inALargeClusterComparisonsAfterAChangeShareFewPeers() {
    GossipNet net = new GossipNet(1, false);
    IntStream.range(0, 60).forEach(i -> net.new Node("n" + i));
    net.nodes.get(0).beat(4, InstanceState.ACTIVE);
    net.runFor(Duration.ofSeconds(20));

    List<NodeLife> asked =
        net.nodes.get(0).store.history().newest().stream()
            .filter(it -> it.sent() && it.message().kind().equals("root"))
            .map(it -> it.peer())
            .toList();

    assertThat(asked).hasSizeGreaterThan(8);
    assertThat(Set.copyOf(asked)).hasSizeBetween(2, asked.size() / 2);
  }

  @Test
  @Tag("slow")
  void inALargeClusterAboutEightCallANewcomer() {
    GossipNet net = new GossipNet(1, false);
    IntStream.range(0, 100).forEach(i -> net.new Node("n" + i));
    net.nodes.get(0).beat(4, InstanceState.ACTIVE);
    net.runFor(Duration.ofMinutes(1));
    GossipKvStore newcomer = net.new Node("new").store;
    Set<NodeLife> callers = new HashSet<>();
    for (int i = 0; i < 100; i++) {
      net.runFor(Duration.ofMillis(50));
      newcomer.history().newest().stream()
          .filter(it -> !it.sent() && it.message() instanceof Message.Summary sum && !sum.answer())
          .forEach(it -> callers.add(it.peer()));
    }
    assertThat(callers).hasSizeBetween(2, 20);
    assertThat(net.equal()).isTrue();
  }
}
