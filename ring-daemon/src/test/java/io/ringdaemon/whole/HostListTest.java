package io.ringdaemon.whole;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Every daemon knows which hosts belong to the cluster, also after restarts. */
@Tag("slow")
class HostListTest {
  private static final Layout THREE_HOSTS = new Layout("Three hosts", 3, 0, 1);
  private static final String MEMBERS = "/api/v1/members";
  private static final String RING = "/api/v1/rings/default";

  private WholeCluster cluster;
  private SimHost one;
  private SimHost two;
  private SimHost three;

  @AfterEach
  void close() {
    cluster.close();
  }

  private void start(Layout layout) {
    cluster = new WholeCluster(1, layout).start();
    one = cluster.hosts.get(0);
    two = cluster.hosts.get(1);
    three = cluster.hosts.get(2);
    cluster.runFor(ofSeconds(5));
  }

  private void lose(SimHost host) {
    host.powerOff();
    cluster.runFor(ofSeconds(20));
  }

  /** All are stopped before the first starts again. */
  private void restart(SimHost... hosts) {
    List.of(hosts).forEach(SimHost::stopForRestart);
    List.of(hosts).forEach(SimHost::start);
    cluster.runFor(ofSeconds(25));
  }

  private static Optional<JsonNode> row(SimHost at, SimHost host) {
    return at.get(MEMBERS)
        .path("members")
        .valueStream()
        .filter(it -> it.path("name").asString().equals(host.name))
        .findFirst();
  }

  private static String status(SimHost at, SimHost host) {
    return row(at, host).map(it -> it.path("status").asString()).orElse("not listed");
  }

  private static String page(SimHost at) {
    return at.ask("GET", "/memberlist", "").body();
  }

  @Test
  void theSurvivorStillKnowsTheDeadAfterItsRestart() {
    start(THREE_HOSTS);
    lose(two);
    lose(three);
    JsonNode before = row(one, two).orElseThrow();
    one.powerOff();
    one.start();
    cluster.runFor(ofSeconds(25));

    JsonNode after = row(one, two).orElseThrow();
    for (String field : List.of("status", "address", "httpAddress", "statusChangedAt")) {
      assertThat(after.path(field)).as(field).isEqualTo(before.path(field));
    }
    assertThat(one.problems().toString()).contains("host-2 and host-3 are down");
    assertThat(page(one)).contains("host-2 and host-3 are down", "/memberlist?forget=host-2");
  }

  @Test
  void afterARestartOfAllTheyAreForgottenOnePeriodLater() {
    start(THREE_HOSTS);
    lose(three);
    cluster.runFor(ofMinutes(5));
    restart(one, two);

    cluster.runFor(ofMinutes(9));
    assertThat(status(one, three)).isEqualTo("down");
    cluster.runFor(ofMinutes(1));
    assertThat(List.of(status(one, three), status(two, three))).containsOnly("not listed");
  }

  @Test
  void restartsInTurnDoNotPostponeTheForgetting() {
    start(THREE_HOSTS);
    lose(three);
    cluster.runFor(ofMinutes(5));
    restart(one);
    restart(two);

    cluster.runFor(ofMinutes(3));
    assertThat(one.get(RING).path("instances")).hasSize(3);
    cluster.runFor(ofSeconds(70));
    assertThat(one.get(RING).path("instances")).hasSize(2);
    assertThat(List.of(status(one, three), status(two, three))).containsOnly("not listed");
  }

  @Test
  void aForgetSurvivesARestartOfAllAndReachesAHostThatWasOff() {
    start(THREE_HOSTS);
    lose(three);
    two.stop();
    restart(one);
    one.change("DELETE", MEMBERS + "/host-3", "");
    one.stop();
    two.start();
    cluster.runFor(ofSeconds(25));
    assertThat(status(two, three)).isEqualTo("down");

    one.start();
    cluster.runFor(ofSeconds(10));
    assertThat(List.of(status(one, three), status(two, three))).containsOnly("not listed");
    assertThat(two.get(RING + "/events").toString()).contains("was forgotten by");
  }

  @Test
  void aHostWithAnEmptyDiskLearnsOfTheDeadFromItsPeers() {
    start(THREE_HOSTS);
    lose(three);
    Instant failed =
        Instant.parse(row(one, three).orElseThrow().path("statusChangedAt").asString());
    restart(one, two);
    two.stop();
    two.disk.wipe();
    two.start();
    cluster.runFor(ofSeconds(10));

    assertThat(Instant.parse(row(two, three).orElseThrow().path("statusChangedAt").asString()))
        .isBetween(failed.minusSeconds(2), failed.plusSeconds(2));
  }

  @Test
  void aHostThatLeftInOrderIsNotMissed() {
    start(THREE_HOSTS);
    three.stop();
    restart(one, two);

    assertThat(status(one, three)).isEqualTo("not listed");
    assertThat(one.problems()).isEmpty();
  }

  @Test
  void aForgottenVoterStaysUntilItsVoteIsMoved() {
    start(Layout.THREE_VOTERS);
    lose(three);
    assertThat(one.change("DELETE", MEMBERS + "/host-3", "").body())
        .contains("ring-daemon voters --remove=192.0.2.3:7946 --add=ADDRESS");
    restart(one, two);

    assertThat(status(two, three)).isEqualTo("down");
    assertThat(page(two)).contains("host-3 is down").doesNotContain("verdict well");
    assertThat(two.problems().toString()).contains("Voter host-3 at 192.0.2.3:7946");

    cluster.until(
        "the voter is removed",
        () ->
            one.change("POST", RING + "/voters", "{'remove': ['192.0.2.3']}")
                .body()
                .contains("done"));
    assertThat(status(one, three)).isEqualTo("not listed");
  }

  @Test
  void aVoterThatWasShutDownIsNoGreenPage() {
    start(Layout.THREE_VOTERS);
    three.stop();
    cluster.runFor(ofSeconds(15));

    assertThat(page(one)).contains("host-3 is a voter, and was shut down");
  }

  @Test
  void aHostInMaintenanceKeepsItsAddressAndSaysWhatToDo() {
    start(THREE_HOSTS);
    three.drainSafely("1h");
    three.stop();
    restart(one, two);

    assertThat(row(one, three).orElseThrow().path("address").asString()).isEqualTo(three.address());
    assertThat(page(one)).contains("drain --undo");

    one.change("DELETE", MEMBERS + "/host-3", "");
    cluster.runFor(ofSeconds(3));
    assertThat(status(two, three)).isEqualTo("not listed");
  }

  @Test
  void aForgetIsSavedBeforeItsAnswer() {
    start(THREE_HOSTS);
    lose(two);
    lose(three);
    one.change("DELETE", MEMBERS + "/host-3", "");
    one.powerOff();
    one.start();
    cluster.runFor(ofSeconds(25));

    assertThat(List.of(status(one, two), status(one, three))).containsExactly("down", "not listed");
  }

  @Test
  void forgettingAHostForgetsItsApplications() {
    start(THREE_HOSTS);
    for (SimHost host : cluster.hosts) {
      host.change(
          "PUT",
          "/api/v1/rings/cache/registrations/cache-" + host,
          "{'incarnation': 'one', 'port': 9000, 'ttl': '10m'}");
    }
    cluster.runFor(ofSeconds(10));
    assertThat(one.ask("DELETE", MEMBERS + "/host-3", "").status()).isEqualTo(409);
    lose(three);

    assertThat(one.ask("GET", "/memberlist?forget=host-3", "").body()).contains("cache-host-3");
    one.change("DELETE", MEMBERS + "/host-3", "");
    cluster.runFor(ofSeconds(3));
    assertThat(two.get("/api/v1/rings/cache").path("instances")).hasSize(2);
    assertThat(status(two, three)).isEqualTo("not listed");
    assertThat(two.problems()).isEmpty();
    assertThat(one.ask("DELETE", MEMBERS + "/host-3", "").status()).isEqualTo(404);
  }

  @Test
  void aClusterAtRestDoesNotWriteTheList() throws IOException {
    start(THREE_HOSTS);
    lose(three);
    var file = one.disk.files().getPath("/var/lib/ring-daemon/hosts");
    var written = Files.getLastModifiedTime(file);
    cluster.runFor(ofMinutes(2));

    assertThat(Files.getLastModifiedTime(file)).isEqualTo(written);
  }
}
