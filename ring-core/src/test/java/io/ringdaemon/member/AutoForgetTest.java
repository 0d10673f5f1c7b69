package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AutoForgetTest {
  private static final AutoForget RULE = new AutoForget(true, Duration.ofMinutes(10), false, false);
  private static final Liveness ALL_DEAD =
      node -> new Liveness.Report(Liveness.State.DEAD, Instant.EPOCH);

  private final UnhealthyTimes unhealthy = new UnhealthyTimes();

  private static long minutes(long count) {
    return Duration.ofMinutes(count).toNanos();
  }

  private static Instance instance(String id, Origin origin, boolean healthy) {
    return instance(id, origin, healthy, Instant.EPOCH);
  }

  private static Instance instance(String id, Origin origin, boolean healthy, Instant since) {
    InstanceDesc desc =
        InstanceDesc.of(id, id + ":80", "")
            .withState(InstanceState.ACTIVE)
            .withOrigin(origin)
            .withVersions(
                origin.known()
                    ? Map.of(InstanceDesc.RING_DAEMON, ProtocolLevel.latest().number())
                    : Map.of());
    Optional<Health.Reason> reason =
        healthy ? Optional.empty() : Optional.of(Health.Reason.HEARTBEAT);
    Health health = new Health(healthy, reason, since, "");
    return new Instance(desc, Tokens.NONE, health, Instant.EPOCH, false);
  }

  /** Ten instances of ring-daemons, of which {@code ill} are unhealthy. */
  private static Ring ring(Set<String> ill) {
    return ring(
        IntStream.range(0, 10)
            .mapToObj(i -> "i-" + i)
            .map(id -> instance(id, new Origin(new NodeLife(id, 1), ""), !ill.contains(id))));
  }

  private static Ring ring(Stream<Instance> instances) {
    RingOptions options = new RingOptions("test", 3, false, Duration.ofMinutes(1));
    return Ring.of(options, "0", Instant.EPOCH, instances.toList());
  }

  @Test
  void onlyTheUnhealthyAreForgottenAndOnlyAfterTheTimeIsOver() {
    Ring ring = ring(Set.of("i-3"));
    unhealthy.update(ring, ALL_DEAD, 0);
    assertThat(RULE.due(ring, "i-0", true, ALL_DEAD, unhealthy, minutes(10))).isEmpty();
    assertThat(RULE.due(ring, "i-0", true, ALL_DEAD, unhealthy, minutes(11)))
        .containsExactly("i-3");
    AutoForget disabled = new AutoForget(false, RULE.after(), true, false);
    assertThat(disabled.due(ring, "i-0", true, ALL_DEAD, unhealthy, minutes(11))).isEmpty();
  }

  @Test
  void theTimeRestartsForAnInstanceThatRecovered() {
    Origin origin = new Origin(new NodeLife("a", 1), "");
    unhealthy.update(ring(Stream.of(instance("a", origin, false))), ALL_DEAD, 0);
    Instant again = Instant.EPOCH.plusSeconds(300);
    Ring failedAgain = ring(Stream.of(instance("a", origin, false, again)));
    unhealthy.update(failedAgain, ALL_DEAD, minutes(5));
    assertThat(RULE.due(failedAgain, "i-0", true, ALL_DEAD, unhealthy, minutes(14))).isEmpty();
    assertThat(RULE.due(failedAgain, "i-0", true, ALL_DEAD, unhealthy, minutes(16)))
        .containsExactly("a");
  }

  @Test
  void theLeaderNeverForgetsItself() {
    Ring ring = ring(Set.of("i-3"));
    unhealthy.update(ring, ALL_DEAD, 0);
    assertThat(RULE.due(ring, "i-3", true, ALL_DEAD, unhealthy, minutes(11))).isEmpty();
  }

  @Test
  void anInstanceWhoseNodeIsAliveIsKept() {
    Ring ring = ring(Set.of("i-3"));
    unhealthy.update(ring, ALL_DEAD, 0);
    Liveness alive = node -> new Liveness.Report(Liveness.State.ALIVE, Instant.EPOCH);
    assertThat(RULE.due(ring, "i-0", true, alive, unhealthy, minutes(11))).isEmpty();
  }

  @Test
  void anInstanceWhoseNodeIsNotKnownIsKeptWhileTheMeshIsFull() {
    Ring ring = ring(Set.of("i-3"));
    unhealthy.update(ring, ALL_DEAD, 0);
    boolean[] full = {true};
    Liveness mesh =
        new Liveness() {
          @Override
          public Report of(NodeLife node) {
            return Report.UNKNOWN;
          }

          @Override
          public boolean full() {
            return full[0];
          }
        };
    assertThat(RULE.due(ring, "i-0", true, mesh, unhealthy, minutes(11))).isEmpty();
    full[0] = false;
    assertThat(RULE.due(ring, "i-0", true, mesh, unhealthy, minutes(11))).containsExactly("i-3");
  }

  @Test
  void instancesOfOtherProgramsAreKeptUnlessConfigured() {
    Ring ring = ring(Stream.of(instance("foreign", Origin.UNKNOWN, false)));
    unhealthy.update(ring, ALL_DEAD, 0);
    assertThat(RULE.due(ring, "i-0", true, ALL_DEAD, unhealthy, minutes(11))).isEmpty();
    AutoForget all = new AutoForget(true, RULE.after(), true, false);
    assertThat(all.due(ring, "i-0", true, ALL_DEAD, unhealthy, minutes(11)))
        .containsExactly("foreign");
  }

  @Test
  void onlyTheLeaderForgetsInstancesOfRingDaemons() {
    Ring ring = ring(Set.of("i-3"));
    unhealthy.update(ring, ALL_DEAD, 0);
    AutoForget all = new AutoForget(true, RULE.after(), true, false);
    assertThat(all.due(ring, "i-0", false, ALL_DEAD, unhealthy, minutes(11))).isEmpty();
  }

  /** One of another program is alive, one dead, for 9 minutes. Then {@code disturbance} happens. */
  private void countsAgainAfter(Consumer<Ring> disturbance) {
    Instance dead = instance("dead", Origin.UNKNOWN, false);
    Ring ring = ring(Stream.of(dead, instance("living", Origin.UNKNOWN, true)));
    AutoForget all = new AutoForget(true, RULE.after(), true, false);
    updateUntil(ring, 0, 9);
    disturbance.accept(ring(Stream.of(dead)));
    updateUntil(ring, 10, 19);
    assertThat(all.due(ring, "i-0", false, ALL_DEAD, unhealthy, minutes(19))).isEmpty();
    updateUntil(ring, 19, 21);
    assertThat(all.due(ring, "i-0", false, ALL_DEAD, unhealthy, minutes(21)))
        .containsExactly("dead");
  }

  private void updateUntil(Ring ring, long from, long to) {
    for (long at = minutes(from); at <= minutes(to); at += Duration.ofSeconds(5).toNanos()) {
      unhealthy.update(ring, ALL_DEAD, at);
    }
  }

  @Test
  void otherProgramsAreForgottenOnlyWhileTheViewIsUpToDate() {
    countsAgainAfter(stopped -> {});
    unhealthy.update(ring(Set.of()), ALL_DEAD, 0);
    countsAgainAfter(noHeartbeats -> updateUntil(noHeartbeats, 9, 10));
    unhealthy.update(ring(Set.of()), ALL_DEAD, 0);
    Liveness alone =
        new Liveness() {
          @Override
          public Report of(NodeLife node) {
            return Report.UNKNOWN;
          }

          @Override
          public boolean reachesMost() {
            return false;
          }
        };
    countsAgainAfter(ring -> unhealthy.update(ring, alone, minutes(10)));
  }

  /** The mesh knows which ring-daemons are dead, whether or not other programs are heard. */
  @Test
  void theTimeOfARingDaemonGoesOnWhileOtherProgramsAreSilent() {
    Instance daemon = instance("daemon", new Origin(new NodeLife("daemon", 1), ""), false);
    Ring ring = ring(Stream.of(daemon, instance("foreign", Origin.UNKNOWN, false)));
    updateUntil(ring, 0, 11);
    assertThat(RULE.due(ring, "i-0", true, ALL_DEAD, unhealthy, minutes(11)))
        .containsExactly("daemon");
  }

  @Test
  void atMostATenthIsForgottenAtATimeTheLongestUnhealthyFirst() {
    unhealthy.update(ring(Set.of("i-5")), ALL_DEAD, 0);
    Ring ring = ring(Set.of("i-3", "i-5", "i-7"));
    unhealthy.update(ring, ALL_DEAD, minutes(1));
    List<String> due = RULE.due(ring, "i-0", true, ALL_DEAD, unhealthy, minutes(12));
    assertThat(due).containsExactly("i-5");
  }

  /** After a start, none of their heartbeats has arrived yet. */
  @Test
  void instancesOfOtherProgramsHaveAtLeastTheHeartbeatTimeout() {
    AutoForget soon = new AutoForget(true, Duration.ofSeconds(10), true, false);
    Ring ring = ring(Stream.of(instance("foreign", Origin.UNKNOWN, false)));
    unhealthy.update(ring, ALL_DEAD, 0);
    long timeout = ring.options().heartbeatTimeout().toNanos();
    assertThat(soon.due(ring, "i-0", true, ALL_DEAD, unhealthy, timeout)).isEmpty();
    assertThat(soon.due(ring, "i-0", true, ALL_DEAD, unhealthy, timeout + 1))
        .containsExactly("foreign");
  }
}
