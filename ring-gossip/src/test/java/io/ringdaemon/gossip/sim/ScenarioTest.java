package io.ringdaemon.gossip.sim;

import io.ringdaemon.Sample;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Whole clusters keep their guarantees ({@link Invariants}) under all kinds of faults. */
@Tag("simulation")
class ScenarioTest {
  static List<Scenario> scenarios() {
    return Sample.of(Scenarios.all(), Integer.getInteger("scenarios.step", 1), 0);
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void holdsForEachSeed(Scenario scenario) throws Throwable {
    Seeds.all(scenario, scenario.nodes());
  }

  /** With this seed, the next leader restarts two seconds after the first has returned. */
  @Test
  void allNodesChooseARestartedLeaderWhenTheLeadIsVacant() {
    Scenarios.named("real-mesh-restarts").run(2_145_487_124L, 7);
  }
}
