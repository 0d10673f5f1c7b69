package io.ringdaemon.gossip.mesh.scalecube;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.peers.HealthScore;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ProbeTimeoutTest {
  private final VirtualTime time = new VirtualTime(1);
  private final HealthScore health = new HealthScore();
  private boolean many = true;
  private final ProbeTimeout timeout =
      new ProbeTimeout(
          time.node().world(), new MeshTiming(Duration.ofMillis(500)), health, () -> many);

  @Test
  void answersInTimeAndOneSlowPeerChangeNothing() {
    answer("a", 250);
    answer("b", 250);
    answer("c", 900);
    answer("c", 900);
    assertThat(timeout.get()).hasMillis(250);
  }

  @Test
  void itIsTwiceWhatTheSecondSlowestPeerTookForFiveSeconds() {
    answer("a", 300);
    answer("b", 900);
    answer("c", 400);
    time.runFor(Duration.ofSeconds(5));
    assertThat(timeout.get()).hasMillis(800);
    time.runFor(Duration.ofMillis(1));
    assertThat(timeout.get()).hasMillis(250);
  }

  @Test
  void itIsAtMostEightTimesTheUsualOne() {
    answer("a", 2_900);
    answer("b", 2_900);
    health.add(7);
    assertThat(timeout.get()).hasMillis(2_000);
  }

  @Test
  void amongFewMembersOnlyTheOwnLatenessCounts() {
    many = false;
    answer("a", 900);
    answer("b", 900);
    health.add(1);
    assertThat(timeout.get()).hasMillis(500);
  }

  private void answer(String peer, int millis) {
    timeout.onAnswer(peer, time.nanoTime() - Duration.ofMillis(millis).toNanos());
  }
}
