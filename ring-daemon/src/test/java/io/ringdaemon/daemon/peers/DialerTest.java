package io.ringdaemon.daemon.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.peers.Dialer.Target;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DialerTest {
  private final SplittableRandom chance = new SplittableRandom(1);

  private static List<Target> targets(int count, boolean runs) {
    return IntStream.range(0, count)
        .mapToObj(i -> new Target(runs + "-" + i, "127.0.0.1:" + (i + 1), runs))
        .toList();
  }

  private List<Target> calls(List<Target> unreached, int peers, int seconds) {
    Dialer dialer = new Dialer(chance, 0);
    List<Target> calls = new ArrayList<>();
    for (int tick = 0; tick <= 5 * seconds; tick++) {
      calls.addAll(dialer.due(unreached, peers, Duration.ofMillis(200L * tick).toNanos()));
    }
    return calls;
  }

  @Test
  void aNewcomerCallsThreeAtOnceAndInTheEndAll() {
    List<Target> all = targets(20, true);
    assertThat(calls(all, 0, 0)).hasSize(3);
    assertThat(calls(all, 0, 30)).containsAll(all);
  }

  @Test
  void thoseWithPeersLeaveTheFirstCallToANewcomer() {
    assertThat(calls(targets(1, true), 1, 3)).isEmpty();
    assertThat(calls(targets(1, true), 1, 7)).hasSize(1);
  }

  @Test
  void fiftyHostsThatLostFiftyOthersMakeAboutTwoCallsASecondTogether() {
    int calls = IntStream.range(0, 50).map(any -> calls(targets(50, true), 49, 60).size()).sum();
    assertThat(calls).isBetween(60, 180);
  }

  @Test
  void oldKeysOfObserversAndRunningDaemonsDoNotCrowdEachOtherOut() {
    List<Target> all = new ArrayList<>(targets(500, false));
    all.addAll(targets(5, true));
    assertThat(calls(all, 0, 0)).extracting(Target::runs).containsExactly(true, true, false);
  }
}
