package io.ringdaemon.member;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How long a node that starts waits for a peer whose instance is JOINING. */
class LoadingTest {
  private final VirtualTime time = new VirtualTime(1);

  @ParameterizedTest
  @CsvSource({"true, 60, 0", "true, 0, 3", "false, 60, 10"})
  void aPeerWhoseCheckFailsGetsAnObservePeriodIfItHasJustStarted(
      boolean failing, int secondsSinceItsStart, int secondsToLoad) {
    Instant now = time.now();
    var peer = new NodeLife("b", now.minusSeconds(secondsSinceItsStart).toEpochMilli());
    InstanceDesc entry =
        InstanceDesc.of("b", "b:80", "")
            .withState(InstanceState.JOINING)
            .withOrigin(new InstanceDesc.Origin(peer, failing ? "refused" : ""));
    var health =
        new Health(!failing, Optional.of(Health.Reason.CHECK).filter(any -> failing), now, "");
    Ring ring =
        Ring.of(
            new RingOptions("test", 1, false, ofMinutes(1)),
            "",
            now,
            List.of(new Instance(entry, Tokens.NONE, health, now, false)));
    Liveness liveness =
        new Liveness() {
          @Override
          public Report of(NodeLife node) {
            return new Report(State.ALIVE, now);
          }

          @Override
          public List<NodeLife> savedPeers() {
            return List.of(peer);
          }
        };
    VirtualTime.Node node = time.node();
    var loading = new Loading(node.world(), liveness, () -> ring, () -> false, ofSeconds(3));

    node.enter(() -> loading.start(CompletableFuture.completedFuture(null), ofSeconds(2)));
    time.runUntil(ofMinutes(1), loading.done()::isDone);

    Instant expected = now.plusSeconds(secondsToLoad);
    assertThat(time.now()).isBetween(expected, expected.plus(ofMillis(100)));
  }
}
