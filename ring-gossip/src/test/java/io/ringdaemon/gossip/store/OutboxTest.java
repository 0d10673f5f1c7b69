package io.ringdaemon.gossip.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The messages differ in their sizes, by which the tests name them. */
class OutboxTest {
  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node loop = time.node();
  private final TestMesh mesh = new TestMesh(time, 1);
  private final Outbox outbox = new Outbox(loop.world(), mesh.join("a", loop), Metrics.noop());
  private final List<Integer> sentAsBulk = new ArrayList<>();
  private final Deque<CompletableFuture<Boolean>> underWay = new ArrayDeque<>();

  @BeforeEach
  void holdLargeMessages() {
    mesh.onBulk =
        message -> {
          sentAsBulk.add(message.length);
          underWay.add(new CompletableFuture<>());
          return underWay.getLast();
        };
  }

  private boolean send(String kind, int size) {
    return outbox.send(
        new NodeLife("b", 1),
        new Message.Direct(Courier.topic(kind, "ring"), new byte[size]),
        new byte[size]);
  }

  @Test
  void votesAndCommandsPassWhileTopicsTakeTurnsAndTablesKeepTheirOrder() {
    List.of(100_001, 100_002, 100_003, 4).forEach(size -> send("pools", size));
    send("change", 100_005);
    send("change", 20);
    send("vote", 300);
    assertThat(mesh.bytes).isEqualTo(100_321);

    while (!outbox.isEmpty()) {
      underWay.remove().complete(true);
    }
    assertThat(sentAsBulk).containsExactly(100_001, 100_002, 100_005, 100_003, 4);
  }

  @Test
  void aRepetitionIsDroppedUntilAWhileAfterItsOriginalHasArrived() {
    send("pools", 50_000);
    time.runFor(Duration.ofMillis(300));
    assertThat(send("pools", 50_000)).isFalse();
    underWay.remove().complete(true);
    time.runFor(Duration.ofSeconds(1));
    assertThat(send("pools", 50_000)).isFalse();
    time.runFor(Duration.ofMillis(300));
    assertThat(send("pools", 50_000)).isTrue();
  }

  @Test
  void aFullTopicShutsOutNoOtherAndAFailedConnectionFreesAll() {
    assertThat(IntStream.range(500_000, 500_010).filter(size -> send("pools", size)).count())
        .isEqualTo(6);
    assertThat(send("jobs", 500_000)).isTrue();

    underWay.remove().complete(false);
    assertThat(outbox.isEmpty()).isTrue();
    assertThat(send("pools", 500_001)).isTrue();
  }
}
