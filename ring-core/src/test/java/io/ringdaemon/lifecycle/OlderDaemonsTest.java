package io.ringdaemon.lifecycle;

import static io.ringdaemon.model.InstanceState.ACTIVE;
import static io.ringdaemon.model.InstanceState.LEAVING;
import static io.ringdaemon.model.InstanceState.PENDING;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When a daemon stays out of a ring because a release before the last one runs there. */
class OlderDaemonsTest {
  private static final long THIS_RELEASE = ProtocolLevel.latest().number();
  private static final long LAST_RELEASE = THIS_RELEASE - 1;
  private static final long TOO_OLD = THIS_RELEASE - 2;

  private final VirtualTime time = new VirtualTime(3);
  private final SharedRing ring = new SharedRing(time);
  private final Life.Disk disk = new Life.Disk();
  private final Set<String> dead = new HashSet<>();
  private final List<String> refused = new ArrayList<>();
  private final Liveness liveness =
      new Liveness() {
        @Override
        public Report of(NodeLife node) {
          return new Report(dead.contains(node.name()) ? State.DEAD : State.UNKNOWN, Instant.EPOCH);
        }

        @Override
        public List<String> olderDaemons() {
          return refused;
        }
      };

  private Life start() {
    Life life = new Life(time, ring, "a", disk, liveness, config -> config);
    life.runFor(Duration.ofSeconds(10));
    return life;
  }

  /** Level 0 stands for another program. */
  private void register(String id, long level, InstanceState state) {
    ring.change(all ->
        all.with(
            InstanceDesc.of(id, id + ":80", "")
                .withState(state)
                .withTokens(Tokens.of(id.charAt(0)))
                .withVersions(level == 0 ? Map.of() : Map.of(InstanceDesc.RING_DAEMON, level))
                .withOrigin(new Origin(new NodeLife("node-" + id, 1), ""))
                .withTimestamp(all.timestampFor(id, time.now()), 1)));
  }

  @Test
  void itStaysOutAndNamesTheHostUntilTheOlderDaemonIsDown() {
    register("old", TOO_OLD, ACTIVE);
    register("between", LAST_RELEASE, ACTIVE);
    Life life = start();

    assertThat(life.entry()).isEmpty();
    assertThat(life.lifecycler.pendingReason().orElseThrow().text())
        .startsWith("a release before 0.12.0 is running on node-old. Stop the daemon there");

    life.runFor(Duration.ofMinutes(1)); // without a heartbeat
    assertThat(life.state()).isEqualTo(ACTIVE);
  }

  @Test
  void aDaemonThatGossipRefusesCountsWithoutAnEntry() {
    refused.add("node-old");
    Life life = start();
    assertThat(life.state()).isEqualTo(PENDING);

    refused.clear();
    life.runFor(Duration.ofSeconds(2));
    assertThat(life.state()).isEqualTo(ACTIVE);
  }

  @Test
  void anEntryThatOnlyTheWriteFindsCountsToo() {
    ring.slow = Duration.ofSeconds(3);
    Life life = new Life(time, ring, "a", disk, liveness, config -> config);
    life.runFor(Duration.ofSeconds(1));
    register("old", TOO_OLD, ACTIVE);
    life.runFor(Duration.ofSeconds(20));

    assertThat(life.entry()).isEmpty();
  }

  @Test
  void stoppedDaemonsOtherProgramsAndTheLastReleaseDontCount() {
    register("a", TOO_OLD, ACTIVE); // this daemon's entry, from before its upgrade
    register("killed", TOO_OLD, ACTIVE);
    dead.add("node-killed");
    register("stopped", TOO_OLD, LEAVING);
    register("program", 0, ACTIVE);
    register("last", LAST_RELEASE, ACTIVE);

    assertThat(start().state()).isEqualTo(ACTIVE);
  }

  @Test
  void itJoinsBesideARunningDaemonOfThisReleaseButNotBesideADeadOne() {
    register("old", TOO_OLD, ACTIVE);
    register("new", THIS_RELEASE, ACTIVE);
    dead.add("node-new");
    Life life = start();
    assertThat(life.state()).isEqualTo(PENDING);

    register("second", THIS_RELEASE, ACTIVE);
    life.runFor(Duration.ofSeconds(2));
    assertThat(life.state()).isEqualTo(ACTIVE);
  }

  @Test
  void itsDiskRemembersThatItWasInTheRing() {
    Life first = start();
    var left = first.on(Lifecycler::leave);
    first.runFor(Duration.ofSeconds(10));
    assertThat(left).isCompleted();
    first.node.kill();
    assertThat(first.entry()).isEmpty();
    register("old", TOO_OLD, ACTIVE);

    assertThat(start().state()).isEqualTo(ACTIVE);
  }

  @Test
  void withoutADiskItsEntryShowsThatItWasInTheRing() {
    register("a", THIS_RELEASE, LEAVING);
    register("old", TOO_OLD, ACTIVE);

    assertThat(start().state()).isEqualTo(ACTIVE);
  }
}
