package io.ringdaemon.whole;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

@Tag("slow")
class MaintenanceTest {
  @ParameterizedTest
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
                var _ = host.send("PUT", "/api/v1/drain?safe=true", "", ofSeconds(30));
              });
        }
        cluster.runFor(ofSeconds(1));
        assertThat(cluster.hosts)
            .filteredOn(it -> it.get("/api/v1/drain").path("drained").asBoolean())
            .hasSizeLessThan(2);
        cluster.hosts.forEach(SimHost::undoDrain);
        cluster.until("all are healthy", cluster::isHealthy);
        cluster.hosts.forEach(it -> it.ask("DELETE", "/api/v1/maintenance/" + it, ""));
        cluster.runFor(ofSeconds(2));
      }
    }
  }

  @Test
  void itIsNotGrantedUntilAllWitnessesHaveSavedIt() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.FIVE_HOSTS).start()) {
      List<SimHost> followers = cluster.others(cluster.leader());
      followers.get(3).disk.setBroken(true);

      assertThat(followers.get(0).askForMaintenance("1h").path("waiting").toString())
          .contains("too few hosts have answered");
    }
  }

  @Test
  void theNextHostWaitsUntilTheLastHasBeenHealthyForAMinute() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.FIVE_HOSTS).start()) {
      SimHost last = cluster.hosts.get(0);
      SimHost next = cluster.hosts.get(1);
      last.drainSafely("1h");
      last.undoDrain();
      cluster.runFor(ofSeconds(40));
      Troubles.reportCheck(last, "the replica is behind");
      cluster.runFor(ofMinutes(5));
      assertThat(cluster.messages.toString()).contains("instance_failing");
      Troubles.reportCheck(last, "");
      cluster.runFor(ofSeconds(55));

      JsonNode status = next.askForMaintenance("1h");
      assertThat(status.path("waiting").toString())
          .contains(last + " hasn't been healthy for 60 s");
      assertThat(status.path("waitsInTurn").asBoolean()).isTrue();
      cluster.runFor(ofSeconds(10));
      assertThat(next.askForMaintenance("1h").path("drained").asBoolean()).isTrue();

      next.undoDrain();
      next.stop();
      cluster.runFor(ofSeconds(5));
      assertThat(last.askForMaintenance("1h").path("drained").asBoolean())
          .as("the next goes at once when the last has left")
          .isTrue();
    }
  }

  @Test
  void theOnlyOwnerOfAPartitionIsNeeded() {
    try (WholeCluster cluster =
        new WholeCluster(1, Layout.THREE_VOTERS, "partition_rings.orders={partitions: [1]}")) {
      SimHost only = cluster.hosts.get(0);
      SimHost second = cluster.hosts.get(1);
      only.configure("partition_rings.orders={partitions: [0]}");
      cluster.start().runFor(ofSeconds(30));
      String unowned = "The partition %d of orders has no healthy owner on another host.";
      assertThat(only.askForMaintenance("1h").path("waiting").toString())
          .contains(unowned.formatted(0));
      assertThat(second.ask("GET", "/memberlist", "").body()).doesNotContain(unowned.formatted(1));
      cluster.runFor(ofSeconds(1));
      assertThat(second.ask("GET", "/memberlist", "").body()).contains(unowned.formatted(0));

      second.drainSafely("1h");
      Troubles.reportCheck(cluster.hosts.get(2), "it fails");
      cluster.runFor(ofSeconds(5));
      assertThat(second.get("/api/v1/drain").path("warnings").toString())
          .contains(unowned.formatted(1));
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
