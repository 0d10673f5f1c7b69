package io.ringdaemon.whole;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

class MaintenanceTest {
  @ParameterizedTest
  @Tag("slow")
  @CsvSource({
    "maintenance, 0",
    "maintenance, 2",
    "maintenance, 4",
    "overdue, 0",
    "overdue, 2",
    "lose-only-host, 0",
    "lose-only-host, 2"
  })
  void theRefereeAcceptsIt(String event, long seed) {
    assertThatCode(() -> SimReferee.run(seed, event)).doesNotThrowAnyException();
  }

  @Test
  void twoHostsNeverGetItTogetherHoweverTheirRequestsMeet() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.THREE_VOTERS).start()) {
      for (int round = 0; round < 40; round++) {
        for (SimHost host : cluster.hosts) {
          cluster.time.after(
              Duration.ofNanos(cluster.chance.nextLong(4_000_000)),
              () -> {
                var unused = host.send("PUT", "/api/v1/drain?safe=true", "", ofSeconds(30));
              });
        }
        cluster.runFor(ofSeconds(1));
        assertThat(cluster.hosts)
            .filteredOn(it -> it.get("/api/v1/drain").path("drained").asBoolean())
            .hasSizeLessThan(2);
        cluster.hosts.forEach(SimHost::undoDrain);
        cluster.until("all are healthy", cluster::isHealthy);
      }
    }
  }

  @Test
  void aStandbyWithAFullDiskIsNamedAndNothingStops() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.TWO_HOSTS).start()) {
      SimHost leader = cluster.leader();
      SimHost standby = cluster.others(leader).get(0);
      standby.disk.setFull(true);
      cluster.until("it warns", () -> standby.problems().toString().contains("disk_failing"));

      JsonNode status = leader.askForMaintenance("1h");
      assertThat(status.path("waiting").toString())
          .contains(standby + " can't lead", "No space left");
      assertThat(status.path("drained").asBoolean()).isFalse();
      assertThat(leader.ask("GET", "/memberlist", "").body())
          .contains("Without it: No other host can lead");
    }
  }

  @Test
  void aPlainDrainOfTheLastHostEndsAfterAMinute() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.TWO_HOSTS)) {
      Workload.start(cluster);
      Day.turnOff(cluster.hosts.get(1));
      cluster.runFor(ofSeconds(30));
      assertThat(cluster.hosts.get(0).drain()).isFalse();
    }
  }

  @Test
  void undoingASafeDrainLeavesAPlainOneAndForgettingEndsAMaintenance() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.FIVE_HOSTS).start()) {
      SimHost first = cluster.hosts.get(0);
      SimHost second = cluster.hosts.get(1);
      first.drain();
      first.drainSafely("1h");
      JsonNode status = WholeCluster.json(first.ask("DELETE", "/api/v1/drain?safe=true", ""));
      assertThat(status.path("drained").asBoolean()).isTrue();
      assertThat(status.path("maintenanceUntil").isNull()).isTrue();

      second.drainSafely("1h");
      cluster.hosts.forEach(SimHost::powerOff);
      cluster.others(second).forEach(SimHost::start);
      cluster.runFor(ofSeconds(30));
      assertThat(first.askForMaintenance("1h").path("waitsInTurn").asBoolean()).isTrue();
      assertThat(first.ask("GET", "/metrics", "").body())
          .contains("ring_daemon_maintenance_until_timestamp_seconds{node=\"host-2\"}");
      assertThat(first.change("DELETE", "/api/v1/maintenance/host-2", "").status()).isEqualTo(204);
      first.drainSafely("1h");
    }
  }

  @Test
  void theLastOfTwoHostsIsHealthyWhenTheOtherHasLeftForGood() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.TWO_HOSTS).start()) {
      SimHost last = cluster.hosts.get(0);
      SimHost old = cluster.hosts.remove(1);
      old.drainSafely("1h");
      old.change("POST", "/api/v1/retire", "");
      old.stop();
      cluster.runFor(ofMinutes(2));
      assertThat(last.problems()).isEmpty();
      last.stopForRestart();
      last.start();
      cluster.runFor(ofMinutes(2));
      assertThat(last.problems()).isEmpty();
      assertThat(cluster.messages).isEmpty();
    }
  }
}
