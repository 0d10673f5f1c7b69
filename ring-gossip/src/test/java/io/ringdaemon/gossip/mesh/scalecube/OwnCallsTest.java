package io.ringdaemon.gossip.mesh.scalecube;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class OwnCallsTest {
  private static final NodeLife PEER = new NodeLife("peer", 1);

  private final OwnCalls calls = new OwnCalls(Duration.ofMillis(500), 0);
  private long now;

  /** The process runs, and perhaps a peer pings it twice a second. */
  private void run(int millis, boolean isPinged) {
    for (int passed = 0; passed < millis; passed += 500) {
      calls.onTick(now, now + 1_000);
      now += 500;
      if (isPinged) {
        calls.onPing(PEER, now);
      }
    }
  }

  @Test
  void aNodeIsBlockedFiveSecondsAfterItsFirstCallBack() {
    run(1_500 + 4_500, true);
    assertThat(calls.areInDoubt(now)).isTrue();
    run(500, true);
    assertThat(calls.areBlocked(now)).isTrue();
    assertThat(calls.callers(Duration.ofSeconds(5), now)).containsExactly(PEER);

    calls.onAnswer(now);

    assertThat(calls.areBlocked(now)).isFalse();
    assertThat(calls.onPing(PEER, now)).isFalse();
  }

  @Test
  void silenceIsNoSign() {
    run(60_000, false);

    assertThat(calls.areBlocked(now)).isFalse();
    assertThat(calls.areInDoubt(now)).isFalse();
  }

  @Test
  void aPeerThatStallsAfterItsPingIsNoSign() {
    run(1_500, true);
    run(20_000, false);
    run(1_000, true);

    assertThat(calls.areBlocked(now)).isFalse();
  }

  @Test
  void theNodesOwnStallsDoNotCount() {
    run(1_500 + 3_000, true);
    now += 20_000;
    run(500, true);

    assertThat(calls.areBlocked(now)).isFalse();
  }

  @Test
  void aCallerThatHasGoneIsForgotten() {
    run(10_000, true);
    run(5_500, false);

    assertThat(calls.callers(Duration.ofSeconds(5), now)).isEmpty();
  }
}
