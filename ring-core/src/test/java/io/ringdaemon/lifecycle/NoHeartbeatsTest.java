package io.ringdaemon.lifecycle;

import static io.ringdaemon.model.InstanceState.ACTIVE;
import static io.ringdaemon.model.InstanceState.LEAVING;
import static io.ringdaemon.model.InstanceState.LEFT;
import static io.ringdaemon.model.InstanceState.PENDING;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** An instance without periodic heartbeats, as in a gossip ring. */
class NoHeartbeatsTest {
  private final VirtualTime time = new VirtualTime(4);
  private final SharedRing ring = new SharedRing(time);

  private Life active() {
    Life life =
        new Life(
            time,
            ring,
            "a",
            new Life.Disk(),
            Liveness.unknown(),
            config ->
                new LifecyclerConfig(
                    config.instanceId(),
                    config.addr(),
                    config.zone(),
                    config.node(),
                    config.numTokens(),
                    config.observePeriod(),
                    Duration.ZERO,
                    config.aloneAfter(),
                    true));
    life.runUntil(ACTIVE);
    life.runFor(Duration.ofSeconds(2));
    return life;
  }

  private void alter(UnaryOperator<InstanceDesc> change) {
    ring.change(all -> {
      InstanceDesc entry = change.apply(all.instance("a").orElseThrow());
      return all.with(entry.withTimestamp(all.timestampFor("a", time.now()) + 100, 1));
    });
  }

  @Test
  void anEntryThatNobodyChangesIsNotWrittenAgain() {
    Life life = active();
    RingDesc before = ring.value();
    ring.attempts = 0;
    life.runFor(Duration.ofHours(1));
    assertThat(ring.attempts).isZero();
    assertThat(ring.value()).isEqualTo(before);
  }

  @Test
  void anEntryAlteredByAnotherNodeIsRestoredAtOnce() {
    Life life = active();
    InstanceDesc before = life.present();
    alter(entry -> entry.withState(PENDING).withTokens(Tokens.of(7)));
    long altered = life.present().timestamp();
    life.runFor(Duration.ofMillis(10));
    assertThat(life.present().sameButForHeartbeat(before)).isTrue();
    assertThat(life.present().timestamp()).isGreaterThan(altered);
  }

  @Test
  void aRemovedEntryComesBackAtOnce() {
    Life life = active();
    InstanceDesc before = life.present();
    ring.change(all -> all.without("a"));
    life.runFor(Duration.ofMillis(10));
    assertThat(life.present().tokens()).isEqualTo(before.tokens());
    assertThat(life.present().state()).isEqualTo(ACTIVE);
  }

  /** Two that want different things would else drive its date into the future. */
  @Test
  void itIsWrittenAgainAtMostOnceASecond() {
    Life life = active();
    ring.attempts = 0;
    for (int i = 0; i < 1_000; i++) {
      alter(entry -> entry.withState(PENDING));
      life.runFor(Duration.ofMillis(10));
    }
    life.runFor(Duration.ofSeconds(2));
    assertThat(ring.attempts).isLessThanOrEqualTo(12);
    assertThat(life.present().state()).isEqualTo(ACTIVE);
  }

  @Test
  void anInstanceIsLeavingUntilItIsRemoved() {
    Life life = active();
    CompletableFuture<Void> left = life.on(Lifecycler::leave);
    life.runFor(Duration.ofMillis(50));
    alter(entry -> entry.withState(ACTIVE));
    life.runFor(Duration.ofMillis(50));
    assertThat(life.present().state()).isEqualTo(LEAVING);
    life.runUntil(LEFT);
    life.runFor(Duration.ofSeconds(5));
    assertThat(left).isCompleted();
    assertThat(life.entry()).isEmpty();
  }
}
