package io.ringdaemon.gossip.sim;

import io.ringdaemon.Sample;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Guarantees don't depend on the size of a cluster. Each of these runs takes minutes. */
@Tag("simulation")
@Tag("slow")
@Tag("large")
@Execution(ExecutionMode.CONCURRENT)
class LargeClustersTest {
  static List<Arguments> clusters() {
    return Sample.of(
        List.of(
            Arguments.of("large-cluster", 300),
            Arguments.of("rolling-restart", 100),
            Arguments.of("join-through-one-seed", 100)),
        3,
        0);
  }

  @ParameterizedTest
  @MethodSource("clusters")
  void keepTheirGuarantees(String scenario, int nodes) throws Throwable {
    Seeds.all(Scenarios.named(scenario), nodes);
  }

  /** CI takes one of them for each commit. */
  static List<Scenario> realMesh() {
    return Sample.of(RealMeshStories.ALL, RealMeshStories.ALL.size(), 0);
  }

  @ParameterizedTest
  @MethodSource("realMesh")
  @Execution(ExecutionMode.SAME_THREAD) // to save memory
  void keepThemOnTheRealMesh(Scenario scenario) throws Throwable {
    Seeds.all(scenario, 100);
  }
}
