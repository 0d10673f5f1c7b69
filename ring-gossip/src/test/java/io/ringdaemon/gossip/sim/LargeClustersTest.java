package io.ringdaemon.gossip.sim;

import io.ringdaemon.Sample;
import java.util.ArrayList;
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
  /** A sample has one of them. */
  static List<Arguments> clusters() {
    List<Arguments> all = new ArrayList<>();
    all.add(Arguments.of(Scenarios.named("large-cluster"), 300));
    all.add(Arguments.of(Scenarios.named("rolling-restart"), 100));
    all.add(Arguments.of(Scenarios.named("join-through-one-seed"), 100));
    RealMeshStories.ALL.forEach(scenario -> all.add(Arguments.of(scenario, 100)));
    return Sample.of(all, all.size(), 0);
  }

  @ParameterizedTest
  @MethodSource("clusters")
  @Execution(ExecutionMode.SAME_THREAD) // to save memory
  void keepTheirGuarantees(Scenario scenario, int nodes) throws Throwable {
    Seeds.all(scenario, nodes);
  }
}
