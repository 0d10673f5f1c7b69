package io.ringdaemon.lifecycle;

import static io.ringdaemon.model.InstanceState.ACTIVE;
import static io.ringdaemon.model.InstanceState.JOINING;
import static io.ringdaemon.model.InstanceState.PENDING;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.ReplicationSet;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An instance that is unhealthy when it registers takes no keys until it has been healthy. */
class WaitingTest {
  private final VirtualTime time = new VirtualTime(1);
  private final SharedRing ring = new SharedRing(time);
  private final Life.Disk disk = new Life.Disk();

  private Life start(String id, Life.Disk its, UnaryOperator<LifecyclerConfig> settings) {
    Life life = new Life(time, ring, id, its, Liveness.unknown(), settings);
    life.lifecycler.restartGrace(ofSeconds(30));
    return life;
  }

  /** Starts an instance whose check fails, and lets ten observe periods pass. */
  private Life failing(String id, Life.Disk its, UnaryOperator<LifecyclerConfig> settings) {
    Life life = start(id, its, settings);
    check(life, "refused");
    life.runFor(ofSeconds(10));
    return life;
  }

  private Life failing() {
    return failing("a", disk, config -> config);
  }

  private Life active(UnaryOperator<LifecyclerConfig> settings) {
    Life life = start("a", disk, settings);
    life.runUntil(ACTIVE);
    return life;
  }

  private static void check(Life life, String why) {
    life.node.enter(() -> life.lifecycler.failingCheck(why));
  }

  /** Returns its tokens once it is ACTIVE. */
  private static Tokens pass(Life life) {
    check(life, "");
    life.runUntil(ACTIVE);
    return life.present().tokens();
  }

  private void stop(Life life) {
    time.runUntil(ofSeconds(5), life.on(Lifecycler::leave)::isDone);
    kill(life);
  }

  private void kill(Life life) {
    life.node.kill();
    time.runFor(ofSeconds(1));
  }

  private static void assertWaits(Life life) {
    assertThat(life.present().state()).isEqualTo(JOINING);
    assertThat(life.present().tokens()).isEqualTo(Tokens.NONE);
  }

  @Test
  void itsTokensAndItsObservePeriodBeginAtTheFirstPass() {
    Life life = failing();
    life.runFor(ofMinutes(10));
    assertWaits(life);
    assertThat(life.journal).containsExactly("joining: stays JOINING until it is healthy: refused");

    check(life, "");
    life.runFor(ofMillis(900));
    InstanceDesc entry = life.present();
    assertThat(entry.state()).isEqualTo(JOINING);
    assertThat(entry.tokens().size()).isEqualTo(4);
    assertThat(disk.tokens).contains(entry.tokens());
    assertThat(entry.registered())
        .as("when keys moved, for shards with a lookback")
        .isGreaterThanOrEqualTo(time.now().getEpochSecond() - 1);

    life.runFor(ofMillis(200));
    assertThat(life.states).containsExactly(PENDING, JOINING, ACTIVE);
  }

  @ParameterizedTest
  @CsvSource({"1,false", "2,false", "3,false", "5,false", "1,true", "2,true", "3,true", "5,true"})
  void noKeyGetsOtherOwnersOrAnotherQuorum(int replicas, boolean zones) {
    var options = new RingOptions("test", replicas, zones, ofMinutes(1));
    Life first = active(config -> config);
    start("b", new Life.Disk(), config -> config).runUntil(ACTIVE);
    start("c", new Life.Disk(), config -> config).runUntil(ACTIVE);
    List<String> before = lookups(first, options);

    for (String id : List.of("d", "e", "f", "g")) {
      failing(id, new Life.Disk(), config -> config);
      assertThat(first.watcher.ring().hasInstance(id)).isTrue();
      assertThat(lookups(first, options)).isEqualTo(before);
    }
  }

  private List<String> lookups(Life at, RingOptions options) {
    Ring view = Ring.of(options, "", time.now(), at.watcher.ring().instances());
    List<String> answers = new ArrayList<>();
    for (Operation operation : Operation.ALL) {
      for (int key = 0; key < 256; key++) {
        ReplicationSet set = view.owners(key << 24, operation);
        answers.add(set.instances().stream().map(Instance::id).toList() + " " + set.maxErrors());
      }
    }
    return answers;
  }

  @Test
  void theNodeGoesOnAfterAnObservePeriodAndIsNotHeldUpAgain() {
    Life life = start("a", disk, config -> config);
    check(life, "refused");
    life.runFor(ofMillis(900));
    assertThat(life.lifecycler.delayedByHealth()).isFalse();
    assertThat(life.lifecycler.joinsAnew()).isTrue();

    life.runFor(ofMillis(200));
    assertThat(life.lifecycler.delayedByHealth()).isTrue();
    assertThat(life.lifecycler.joinsAnew()).isFalse();

    check(life, "");
    life.runFor(ofMillis(500));
    assertThat(life.lifecycler.phase()).isInstanceOf(Phase.Joining.class);
    assertThat(life.lifecycler.delayedByHealth()).isTrue();
  }

  @Test
  void aCheckThatPassesSoonIsNoDelay() {
    Life life = start("a", disk, config -> config);
    check(life, "not checked yet");
    life.runFor(ofMillis(500));
    check(life, "");
    life.runFor(ofMillis(900));
    assertThat(life.state()).isEqualTo(JOINING);
    assertThat(life.lifecycler.delayedByHealth()).isFalse();
    life.runUntil(ACTIVE);
    assertThat(life.journal).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void savedTokensOutlastStopsAndCrashesWhileItWaits(boolean entryStays) {
    UnaryOperator<LifecyclerConfig> settings = entryStays ? Life::kept : config -> config;
    Life first = active(settings);
    Tokens tokens = first.present().tokens();
    stop(first);

    Life stopped = failing("a", disk, settings);
    assertWaits(stopped);
    time.runUntil(ofSeconds(5), stopped.on(it -> it.readOnly(true, any -> true))::isDone);
    stop(stopped);
    Life crashed = failing("a", disk, settings);
    assertWaits(crashed);
    kill(crashed);

    Life last = failing("a", disk, settings);
    assertWaits(last);
    assertThat(pass(last)).isEqualTo(tokens);
  }

  @Test
  void tokensThatOnlyItsEntryHasStayThere() {
    Life first = active(Life::kept);
    Tokens tokens = first.present().tokens();
    stop(first);

    Life second = failing("a", new Life.Disk(), Life::kept);
    assertThat(second.present().state()).isEqualTo(JOINING);
    assertThat(second.disk.tokens).contains(tokens);
    kill(second);

    assertThat(pass(failing("a", new Life.Disk(), Life::kept))).isEqualTo(tokens);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEntryThatIsStillActiveDoesNotWait(boolean diskIsLost) {
    Life first = active(config -> config);
    Tokens tokens = first.present().tokens();
    kill(first);

    Life next = failing("a", diskIsLost ? new Life.Disk() : disk, config -> config);
    assertThat(next.present().state()).isEqualTo(ACTIVE);
    assertThat(next.present().tokens()).isEqualTo(tokens);
  }

  @Test
  void aRestartIsAnOrdinaryStop() {
    Life life = failing();
    assertThat(life.lifecycler.staysOnRestart()).isFalse();
    time.runUntil(ofSeconds(5), life.on(Lifecycler::restart)::isDone);
    assertThat(life.entry()).isEmpty();
  }

  @Test
  void itReturnsWithoutTokensIfItIsForgotten() {
    Life life = failing();
    ring.change(all -> all.without("a"));
    life.runFor(ofSeconds(3));
    assertWaits(life);
    assertThat(pass(life).size()).isEqualTo(4);
  }

  @Test
  void aClaimThatFailsIsRepeated() {
    Life life = failing();
    ring.failing = true;
    check(life, "");
    life.runFor(ofSeconds(3));
    assertWaits(life);
    ring.failing = false;
    life.runUntil(ACTIVE);
  }

  @Test
  void itCanLeaveWhileItClaimsItsTokens() {
    Life life = failing();
    ring.slow = ofMillis(200);
    check(life, "");
    stop(life);
    assertThat(life.entry()).isEmpty();
    assertThat(life.states).doesNotContain(ACTIVE);
  }
}
