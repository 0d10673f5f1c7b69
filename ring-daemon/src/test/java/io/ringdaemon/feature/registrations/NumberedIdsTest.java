package io.ringdaemon.feature.registrations;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class NumberedIdsTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node loop = time.node();
  private final Map<String, Courier.Receiver> receivers = new HashMap<>();
  private final NumberedIds arbiter = daemon("a");
  private final NumberedIds second = daemon("b");
  private final NumberedIds third = daemon("c");
  private int toLose; // messages

  private NumberedIds daemon(String name) {
    Courier courier =
        new Courier() {
          @Override
          public void send(NodeLife to, String topic, byte[] message) {
            Receiver receiver = receivers.get(to.name());
            if (toLose-- <= 0 && receiver != null) {
              loop.execute(() -> receiver.received(new NodeLife(name, 1), message));
            }
          }

          @Override
          public void receive(String topic, Receiver receiver) {
            receivers.put(name, receiver);
          }

          @Override
          public void stopReceiving(String topic) {}
        };
    return new NumberedIds(loop.world(), courier, () -> new NodeLife("a", 1), Optional.of("host"));
  }

  private boolean reserves(NumberedIds daemon, String ring, String id) {
    CompletableFuture<Boolean> answer = daemon.reserve(ring, id);
    time.runUntil(Duration.ofSeconds(3), answer::isDone);
    return answer.join();
  }

  @Test
  void onlyOneOfTheDaemonsThatAskAtOnceGetsAnId() {
    List<CompletableFuture<Boolean>> answers =
        List.of(
            second.reserve("cache", "host-1"),
            arbiter.reserve("cache", "host-1"),
            third.reserve("cache", "host-1"));
    time.runFor(SECOND);
    assertThat(answers.stream().map(it -> it.getNow(false))).containsOnlyOnce(true);
    assertThat(reserves(third, "cache", "host-2")).isTrue();
    assertThat(reserves(third, "other", "host-1")).isTrue();
  }

  @Test
  void aReservationEndsWhenItsProcessLeavesOrAfterTenSeconds() {
    assertThat(reserves(second, "cache", "host-1")).isTrue();
    third.free("cache", "host-1");
    assertThat(reserves(third, "cache", "host-1")).isFalse();
    second.free("cache", "host-1");
    assertThat(reserves(third, "cache", "host-1")).isTrue();
    time.runFor(Duration.ofSeconds(10));
    assertThat(reserves(second, "cache", "host-1")).isTrue();
  }

  @Test
  void aLostQuestionIsRepeated() {
    assertThat(reserves(second, "cache", "host-1")).isTrue();
    toLose = 2;
    assertThat(reserves(third, "cache", "host-1")).isFalse();
  }

  @Test
  void anArbiterThatDoesNotAnswerOnlyDelays() {
    receivers.remove("a");
    assertThat(reserves(second, "cache", "host-1")).isTrue();
  }

  @Test
  void otherIdsNeedNoReservation() {
    assertThat(second.reserve("cache", "host-9000")).isCompletedWithValue(true);
    assertThat(second.reserve("cache", "worker-1")).isCompletedWithValue(true);
  }
}
