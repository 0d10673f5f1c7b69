package io.ringdaemon.whole;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What operators read when the lowest token doesn't lead. */
@Tag("slow")
class LeadPagesTest {
  @Test
  void thePageSaysThatTheLowestTokenHoldsBackAfterItsStalls() {
    try (WholeCluster cluster = new WholeCluster(0, Layout.TWO_HOSTS)) {
      Workload.start(cluster).allowSplit();
      cluster.runFor(ofSeconds(30));
      SimHost first = cluster.leader();

      for (int i = 0; i < 2; i++) {
        first.freeze(ofSeconds(2));
        cluster.runFor(ofMinutes(2));
      }

      for (SimHost host : cluster.hosts) {
        assertThat(host.ask("GET", "/ring", "").body())
            .contains(first + ", which owns a lower token, keeps stalling, or did so lately");
        assertThat(host.problems()).isEmpty();
      }
    }
  }

  @Test
  void eachHostNamesTheOneThatCannotCallOutAndBlamesNoAddress() {
    try (WholeCluster cluster = new WholeCluster(0, Layout.THREE_VOTERS)) {
      Workload.start(cluster);
      SimHost first = cluster.leader();

      cluster.network.blockCalls((caller, called) -> caller.equals(first.address()));
      cluster.runFor(ofSeconds(30));

      for (SimHost host : cluster.hosts) {
        assertThat(host.problems().toString())
            .containsIgnoringCase(
                (host == first ? "this node" : first.name) + " can't connect to any other")
            .doesNotContain("advertise_addr");
      }
    }
  }
}
