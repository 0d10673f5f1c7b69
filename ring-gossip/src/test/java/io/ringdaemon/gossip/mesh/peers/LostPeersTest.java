package io.ringdaemon.gossip.mesh.peers;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Peers that disappeared are tried again for a day, and more often after many were lost. */
class LostPeersTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  @Test
  void lostAddressesAreKeptForADayAndTheNewest256() {
    LostPeers lost = new LostPeers();
    for (int i = 0; i < 300; i++) {
      lost.lost("10.0.0.1:" + (i + 1), "a", 1_000, i * SECOND);
    }
    assertThat(lost.names(300 * SECOND)).hasSize(LostPeers.MAX).doesNotContainKey("10.0.0.1:44");
    assertThat(lost.names(Duration.ofHours(24).toNanos() + 200 * SECOND)).hasSize(100);
    lost.remove("10.0.0.1:300");
    assertThat(lost.names(Duration.ofHours(24).toNanos() + 200 * SECOND)).hasSize(99);
  }

  @Test
  void peersThatCannotReachThisNodeSuspectItAgainAndAgain() {
    SuspicionsOfSelf suspicions = new SuspicionsOfSelf();
    assertThat(suspicions.add(0)).isFalse();
    assertThat(suspicions.add(100 * SECOND)).isFalse();
    assertThat(suspicions.add(200 * SECOND)).as("three within more than 3 minutes").isFalse();
    assertThat(suspicions.add(250 * SECOND)).isTrue();
  }

  @Test
  void losingAThirdOfThePeersWithinAMinuteIsDetected() {
    LostPeers lost = new LostPeers();
    lost.lost("10.0.0.1:1", "a", 5, 0);
    assertThat(lost.lostMany(SECOND)).isFalse();
    lost.lost("10.0.0.1:2", "b", 4, SECOND);
    assertThat(lost.lostMany(2 * SECOND)).isTrue();
    assertThat(lost.lostMany(360 * SECOND)).isTrue();
    assertThat(lost.lostMany(362 * SECOND)).isFalse();
  }
}
