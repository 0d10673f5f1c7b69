package io.ringdaemon.gossip.sim;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Guarantees don't depend on the size of a cluster. Each of these runs takes minutes. */
@Tag("simulation")
@Tag("slow")
@Tag("large")
@Execution(ExecutionMode.CONCURRENT)
class LargeClustersTest {
  @ParameterizedTest
  @CsvSource({"large-cluster, 300", "rolling-restart, 100", "join-through-one-seed, 100"})
  void keepTheirGuarantees(String scenario, int nodes) throws Throwable {
    Seeds.all(Scenarios.named(scenario), nodes);
  }
}
