package io.ringdaemon.lifecycle;

import static io.ringdaemon.model.InstanceState.ACTIVE;
import static io.ringdaemon.model.InstanceState.JOINING;
import static io.ringdaemon.model.InstanceState.PENDING;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Two nodes that keep an instance of one id: the older life stays, the younger waits. */
class RivalTest {
  private final VirtualTime time = new VirtualTime(3);
  private final SharedRing ring = new SharedRing(time);
  private final Set<String> alive = new HashSet<>(Set.of("node-a", "other"));

  private Liveness.Report liveness(NodeLife node) {
    return new Liveness.Report(
        alive.contains(node.name()) ? Liveness.State.ALIVE : Liveness.State.DEAD, Instant.EPOCH);
  }

  private Life start() {
    return new Life(time, ring, "a", new Life.Disk(), this::liveness, config -> config);
  }

  private void write(String node, long life) {
    ring.change(all ->
        all.with(
            InstanceDesc.of("a", "a:80", "zone-a")
                .withState(JOINING)
                .withTokens(Tokens.of(1, 2, 3, 4))
                .withOrigin(new Origin(new NodeLife(node, life), ""))
                .withTimestamp(all.timestampFor("a", time.now()), 1)));
  }

  @Test
  void anInstanceYieldsToAnEarlierProcessUntilThatIsDead() {
    Life life = start();
    life.runUntil(ACTIVE);
    write("other", 1);
    life.runFor(Duration.ofSeconds(30));
    assertThat(life.state()).isEqualTo(PENDING);
    assertThat(life.present().origin().node().name()).isEqualTo("other");
    alive.remove("other");
    life.runUntil(ACTIVE);
    ring.attempts = 0;
    life.runFor(Duration.ofMinutes(1));
    assertThat(ring.attempts).as("one heartbeat each five seconds").isBetween(10, 14);
  }

  @Test
  void aLaterProcessThatTookTheEntryLosesItAgain() {
    Life life = start();
    life.runUntil(ACTIVE);
    write("other", life.life + 1);
    life.runFor(Duration.ofSeconds(1));
    assertThat(life.state()).isEqualTo(ACTIVE);
    assertThat(life.present().origin().node().name()).isEqualTo("node-a");
  }

  @Test
  void itsOwnEntryIsNoRivalWhenTheAnswerToTheFirstWriteWasLost() {
    ring.failing = true;
    Life life = start();
    life.runFor(Duration.ofSeconds(5));
    write("node-a", life.life);
    ring.failing = false;
    life.runFor(Duration.ofSeconds(5));
    assertThat(life.state()).isEqualTo(ACTIVE);
  }
}
