package io.ringdaemon.whole;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The lists on the pages have what an operator looks for, and nothing that isn't there. */
@Tag("slow")
class ListPagesTest {
  @Test
  void aDeadHostsItemsAreFoundAfterTheSurvivorHasRejoined() {
    try (WholeCluster cluster = new WholeCluster(0, Layout.TWO_HOSTS)) {
      Workload work = Workload.start(cluster);
      work.allowSplit();
      SimHost survivor = cluster.leader();
      SimHost dead = cluster.others(survivor).getFirst();
      cluster.runFor(ofMinutes(1));
      dead.powerOff();
      cluster.runFor(ofMinutes(1));

      survivor.stopPrograms();
      work.startPrograms(survivor);
      cluster.runFor(ofMinutes(1));

      String page = survivor.ask("GET", "/pools/cameras?q=" + dead, "").body();
      assertThat(page.substring(page.indexOf("id=\"items\"")).split("\\?item=", -1)).hasSize(1 + 3);
    }
  }

  @Test
  void aDaemonThatHasJustStartedListsNoKeyThatNobodyHasWritten() {
    try (WholeCluster cluster = new WholeCluster(0, Layout.TWO_HOSTS).start()) {
      assertThat(cluster.leader().daemon().orElseThrow().keys())
          .isNotEmpty()
          .allMatch(key -> key.entries() > 0);
    }
  }
}
