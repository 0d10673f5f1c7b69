package io.ringdaemon.gossip.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class NewPeersTest {
  /** Three a second, so most of them have to wait. */
  @Test
  void stateIsExchangedWithEachOfManyNewPeers() {
    GossipNet net = new GossipNet(1, false);
    IntStream.range(0, 20).forEach(i -> net.new Node("n" + i));
    GossipKvStore store = net.nodes.get(0).store;
    Set<NodeLife> asked = new HashSet<>();
    for (int i = 0; i < 100; i++) {
      net.runFor(Duration.ofMillis(100));
      store.history().newest().stream()
          .filter(it -> it.sent() && it.message() instanceof Message.Summary sent && !sent.answer())
          .forEach(it -> asked.add(it.peer()));
    }
    assertThat(asked).hasSize(19);
  }
}
