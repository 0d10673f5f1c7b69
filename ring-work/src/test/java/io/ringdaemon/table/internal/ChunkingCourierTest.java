package io.ringdaemon.table.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Test;

class ChunkingCourierTest {
  private static final String TOPIC = "test";

  private final VirtualTime time = new VirtualTime(1);
  private final SplittableRandom chance = new SplittableRandom(1);
  private final Map<NodeLife, Node> nodes = new HashMap<>();
  private final byte[] large = new byte[3_000_000];
  private final Node sender = new Node("sender");
  private final Node receiver = new Node("receiver");

  /** How often the next message arrives. */
  private IntSupplier arrivals = () -> 1;

  private final class Node implements Courier {
    private final VirtualTime.Node loop = time.node();
    private final Map<String, Receiver> topics = new HashMap<>();
    private final List<byte[]> received = new ArrayList<>();
    private final ChunkingCourier chunking = new ChunkingCourier(loop.world(), this);
    private final NodeLife self;

    Node(String name) {
      self = new NodeLife(name, 1);
      nodes.put(self, this);
      chunking.receive(TOPIC, (from, message) -> received.add(message));
    }

    void sendLarge(Node to) {
      loop.enter(() -> chunking.send(to.self, TOPIC, large));
    }

    @Override
    public void send(NodeLife to, String topic, byte[] message) {
      assertThat(message.length).isLessThan(200_000);
      Node other = nodes.get(to);
      for (int i = arrivals.getAsInt(); i > 0; i--) {
        other.loop.after(
            Duration.ofMillis(chance.nextInt(1, 30)),
            () -> other.topics.get(topic).received(self, message));
      }
    }

    @Override
    public void receive(String topic, Receiver next) {
      topics.put(topic, next);
    }

    @Override
    public void stopReceiving(String topic) {
      topics.remove(topic);
    }
  }

  ChunkingCourierTest() {
    chance.nextBytes(large);
  }

  private void assertReceived(Node node, int count) {
    assertThat(node.received).hasSize(count).allMatch(it -> Arrays.equals(it, large));
  }

  @Test
  void aLargeMessageArrivesThoughChunksAreLostRepeatedAndOvertaken() {
    arrivals = () -> new int[] {0, 1, 1, 1, 1, 1, 2, 2}[chance.nextInt(8)];
    sender.sendLarge(receiver);
    sender.sendLarge(receiver); // dropped, because the first is under way
    time.runFor(Duration.ofMinutes(1));

    assertReceived(receiver, 1);
    assertThat(sender.chunking.isBusy(receiver.self, TOPIC)).isFalse();
  }

  @Test
  void bothSidesGiveUpOnASilentPeer() {
    sender.sendLarge(receiver);
    time.runFor(Duration.ofMillis(100));
    arrivals = () -> 0;
    time.runFor(Duration.ofSeconds(10));

    assertReceived(receiver, 0);
    assertThat(sender.chunking.isBusy(receiver.self, TOPIC)).isFalse();
    assertThat(receiver.loop.waiting()).as("timers").isZero();
  }

  @Test
  void aReceiverTakesTwoMessagesAtATimeAndTheThirdAfterThem() {
    List.of(sender, new Node("second"), new Node("third")).forEach(it -> it.sendLarge(receiver));
    time.runFor(Duration.ofMillis(990));
    assertReceived(receiver, 2);
    time.runFor(Duration.ofSeconds(2));
    assertReceived(receiver, 3);
  }
}
