package io.ringdaemon.daemon.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.MeshState;
import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.Liveness.State;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RunningDaemonsTest {
  private static final NodeLife NODE = new NodeLife("b", 1);

  private State inMesh = State.DEAD;
  private final RunningDaemons daemons = new RunningDaemons("a", node -> inMesh);
  private InstanceDesc entry =
      InstanceDesc.of("instance", "127.0.0.1:1", "")
          .withState(InstanceState.ACTIVE)
          .withVersions(
              Map.of(
                  InstanceDesc.RING_DAEMON,
                  ProtocolLevel.latest().number(),
                  MeshState.COMPONENT,
                  MeshState.CUT_OFF))
          .withOrigin(new Origin(NODE, ""));
  private long now;

  private List<RunningDaemon> update() {
    Health well = new Health(true, Optional.empty(), Instant.EPOCH, "");
    Instance instance = new Instance(entry, Tokens.NONE, well, Instant.EPOCH, false);
    return daemons.update(List.of(instance), id -> Optional.empty(), now);
  }

  /** Who is out of reach after that time. */
  private List<String> run(int seconds, boolean heartbeats) {
    for (int i = 0; i < seconds; i++) {
      now += Duration.ofSeconds(1).toNanos();
      entry = heartbeats ? entry.withTimestamp(entry.timestamp() + 1, 1) : entry;
      update();
    }
    return daemons.outOfReach(now);
  }

  @Test
  void oneThatGoesOnWritingIsOutOfReachUntilGossipFindsIt() {
    assertThat(run(22, true)).isEmpty();
    assertThat(run(3, true)).containsExactly("b");
    inMesh = State.ALIVE;
    assertThat(run(1, true)).isEmpty();
  }

  @Test
  void oneThatHasCrashedOrStoodStillIsNot() {
    run(2, true); // its last write arrives late
    assertThat(run(50, false)).isEmpty();
    assertThat(run(5, true)).isEmpty();
  }

  @Test
  void aNewProcessGetsTheWholeTimeAgain() {
    run(22, true);
    entry = entry.withOrigin(new Origin(new NodeLife("b", 2), ""));
    assertThat(run(22, true)).isEmpty();
  }

  @Test
  void fieldsThatAnotherProgramDropsAreRemembered() {
    List<RunningDaemon> before = update();
    entry = entry.withOrigin(Origin.UNKNOWN).withVersions(Map.of());
    assertThat(update()).hasSize(1).isEqualTo(before);
  }

  @Test
  void otherProgramsAndDaemonsWithoutTheOptionDoNotCount() {
    entry = entry.withVersions(Map.of(InstanceDesc.RING_DAEMON, ProtocolLevel.latest().number()));
    assertThat(update()).isEmpty();
    entry = entry.withOrigin(Origin.UNKNOWN).withVersions(Map.of());
    assertThat(update()).isEmpty();
  }
}
