package io.ringdaemon.daemon.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.peers.RunningDaemon.Fitness;
import io.ringdaemon.internal.MeshState;
import io.ringdaemon.node.Liveness.State;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MeshJoinTest {
  @ParameterizedTest
  @CsvSource({
    "true,  ALIVE,   false, true", // met, but its values haven't arrived
    "true,  ALIVE,   true,  false",
    "true,  UNKNOWN, false, true",
    "true,  UNKNOWN, true,  true", // on a side that nobody here knows
    "true,  DEAD,    false, true",
    "true,  DEAD,    true,  false",
    "false, ALIVE,   false, false", // both start at once
    "false, UNKNOWN, false, true",
    "false, UNKNOWN, true,  false" // it has admitted nothing
  })
  void aRunningDaemonIsAwaitedWithoutLimit(
      boolean joined, State inMesh, boolean synced, boolean awaited) {
    long state = joined ? MeshState.CONNECTED : MeshState.JOINING;
    var other =
        new RunningDaemon(
            new NodeLife("b", 1), state, Fitness.LEADER, inMesh, OptionalLong.empty());
    var join =
        new MeshJoin(true, true, synced, true, List.of(other), List.of(), Duration.ofDays(1));
    assertThat(join.obstacle().orElse("")).isEqualTo(awaited ? "waiting for gossip from b" : "");
  }

  private static boolean joins(
      boolean read, boolean announced, boolean hasValues, List<String> observers, int seconds) {
    return new MeshJoin(
            read, announced, false, hasValues, List.of(), observers, Duration.ofSeconds(seconds))
        .obstacle()
        .isEmpty();
  }

  @Test
  void anEmptyStoreIsANewClusterOnceOthersCanSeeThisDaemon() {
    assertThat(joins(true, false, false, List.of(), 0)).isFalse();
    assertThat(joins(true, true, false, List.of(), 0)).isTrue();
    assertThat(joins(true, false, false, List.of(), 10)).as("the store is full").isTrue();
  }

  @Test
  void anObserverIsAwaitedForAWhile() {
    assertThat(joins(true, true, false, List.of("o"), 9)).isFalse();
    assertThat(joins(true, true, false, List.of("o"), 10)).isTrue();
  }

  @Test
  void withoutTheStoreOnlyAPeerCanTell() {
    assertThat(joins(false, false, false, List.of(), 3_600)).isFalse();
    assertThat(joins(false, false, true, List.of(), 9)).isFalse();
    assertThat(joins(false, false, true, List.of(), 10)).isTrue();
  }
}
