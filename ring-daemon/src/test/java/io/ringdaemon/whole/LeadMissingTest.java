package io.ringdaemon.whole;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A program under {@code ring-daemon lead} that runs nowhere is reported, and only that. */
@Tag("slow")
class LeadMissingTest {
  private final WholeCluster cluster = new WholeCluster(1, Layout.TWO_HOSTS).start();
  private final Workload work = new Workload(cluster);
  private final SimHost leader = cluster.leader();
  private final SimHost other = cluster.others(leader).get(0);

  @AfterEach
  void close() {
    cluster.close();
  }

  private static List<String> codes(SimHost host) {
    return host.problems().stream().map(it -> it.path("code").asString()).toList();
  }

  @Test
  void allHostsReportItAfter30SecondsUntilItRunsAgain() {
    Program running = new LeadCommandModel(work, leader);
    var _ = new LeadCommandModel(work, other);
    cluster.runFor(ofMinutes(1));
    running.kill();

    cluster.runFor(ofSeconds(29));
    assertThat(cluster.isHealthy()).isTrue();
    cluster.runFor(ofSeconds(7));
    assertThat(codes(leader)).containsExactly("lead_missing").isEqualTo(codes(other));
    cluster.until("a message", () -> !cluster.messages.isEmpty());
    assertThat(cluster.messages.get(0).path("text").asString())
        .contains(leader.name + " leads", "waits on " + other.name);

    var _ = new LeadCommandModel(work, leader);
    cluster.runFor(ofSeconds(3));
    assertThat(cluster.isHealthy()).isTrue();
  }

  @Test
  void aSlowDeployAndTheEndOfAllProgramsSendNoMessage() {
    Program waiting = new LeadCommandModel(work, other);
    cluster.runFor(ofSeconds(25));
    Program running = new LeadCommandModel(work, leader);
    cluster.runFor(ofMinutes(1));
    running.kill();
    cluster.runFor(ofSeconds(10));
    waiting.kill();

    for (int second = 0; second < 60; second++) {
      cluster.runFor(ofSeconds(1));
      assertThat(codes(leader)).isEmpty();
    }
    assertThat(cluster.messages).isEmpty();
    assertThat(cluster.leader()).isSameAs(leader);
  }

  @Test
  void theAdvisedDrainEndsIt() {
    var _ = new LeadCommandModel(work, other);
    cluster.until("the problem", () -> codes(other).contains("lead_missing"));

    leader.drain();

    cluster.until("it runs", () -> !work.ledger.holdersOf(LeadCommandModel.WORK).isEmpty());
    cluster.runFor(ofSeconds(2));
    assertThat(codes(other)).doesNotContain("lead_missing");
  }
}
