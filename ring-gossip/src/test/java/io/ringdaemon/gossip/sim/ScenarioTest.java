package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Whole clusters keep their guarantees ({@link Invariants}) under all kinds of faults. */
@Tag("simulation")
@Tag("slow")
class ScenarioTest {
  static List<Scenario> scenarios() {
    return Scenarios.all();
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void holdsForEachSeed(Scenario scenario) throws Throwable {
    Seeds.all(scenario, scenario.nodes());
  }

  static List<Scenario> realMesh() {
    return RealMeshStories.ALL;
  }

  @ParameterizedTest
  @MethodSource("realMesh")
  void aSeedRepeatsEachFrameOfTheRealMesh(Scenario scenario) {
    long seed = Seeds.few().findFirst().orElseThrow();
    assertThat(checksum(scenario, seed)).as("seed %d", seed).isEqualTo(checksum(scenario, seed));
  }

  private static long checksum(Scenario scenario, long seed) {
    return ((RealMesh) scenario.run(seed, scenario.nodes()).network).checksum();
  }
}
