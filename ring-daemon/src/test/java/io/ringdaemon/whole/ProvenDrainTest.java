package io.ringdaemon.whole;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.disk.FileFacts;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** A host may be turned off only when its work works elsewhere. The first host has the service. */
@Tag("slow")
class ProvenDrainTest {
  private static final String DRAIN = "/api/v1/drain";

  private WholeCluster cluster;
  private Workload work;
  private SimHost good;
  private SimHost standby;

  private void start(Layout layout) {
    cluster = new WholeCluster(1, layout);
    work = Workload.start(cluster);
    good = serviceHost();
    standby = cluster.others(good).get(0);
    cluster.runFor(ofSeconds(70)); // each host has asked for the cron job
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private SimHost serviceHost() {
    return work.ledger.holdersOf(ServiceModel.WORK).get(0).host;
  }

  private void beginSafeDrain() {
    cluster.until("its turn", () -> good.askForMaintenance("1h").path("drained").asBoolean());
  }

  private Duration timeOf(Runnable step) {
    long began = cluster.time.nanoTime();
    step.run();
    return Duration.ofNanos(cluster.time.nanoTime() - began);
  }

  /** What the command does when the drain ends with warnings. Returns those. */
  private String awaitGivingUp() {
    assertThat(good.awaitDrain()).as("whether it may be turned off").isFalse();
    String why = good.get(DRAIN).path("warnings").toString();
    good.change("DELETE", DRAIN + "?safe=true&failed=Why.", "");
    return why;
  }

  private String stops() {
    return good.get(DRAIN + "/check").path("stops").toString();
  }

  @Test
  void aDrainWaitsForTheFirstCheckOfASlowService() {
    start(Layout.TWO_HOSTS);
    standby.serviceNeeds = ofSeconds(45);

    assertThat(timeOf(() -> good.drainSafely("1h"))).isBetween(ofSeconds(45), ofSeconds(60));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aServiceThatFailsOnAllOtherHostsComesBackAndOneMessageSaysSo(boolean hasVoters) {
    start(hasVoters ? Layout.THREE_VOTERS : Layout.TWO_HOSTS);
    cluster.others(good).forEach(it -> it.serviceNeeds = ofMinutes(60));
    beginSafeDrain();

    assertThat(awaitGivingUp()).contains("The service scheduler doesn't work on ", standby.name);
    Duration back =
        timeOf(() ->
            cluster.until(
                "the service is back",
                () ->
                    work.ledger.holdersOf(ServiceModel.WORK).stream()
                        .anyMatch(it -> it.host == good)));
    assertThat(back).isLessThan(ofSeconds(5));
    cluster.runFor(ofMinutes(2));
    assertThat(cluster.messages)
        .filteredOn(it -> it.toString().contains("drain_failed"))
        .singleElement()
        .asString()
        .contains("A safe drain of %s has given up. Why.".formatted(good));

    cluster.others(good).forEach(it -> it.serviceNeeds = Duration.ZERO);
    good.drainSafely("1h");
    assertThat(good.problems().toString()).doesNotContain("drain_failed");
  }

  @Test
  void aServiceThatFailsOnOneStandbyMayProveItselfOnTheNext() {
    start(Layout.THREE_VOTERS);
    cluster.others(good).forEach(it -> it.serviceNeeds = ofMinutes(60));
    beginSafeDrain();
    cluster.runFor(ofSeconds(10));
    cluster.others(serviceHost()).forEach(it -> it.serviceNeeds = ofSeconds(30));

    assertThat(good.awaitDrain()).isTrue();
  }

  @Test
  void workersThatFailEndTheDrainAndThenCountAsNoRoom() {
    start(Layout.TWO_HOSTS);
    standby.failsItemsAfter = ofSeconds(2);
    beginSafeDrain();

    assertThat(awaitGivingUp()).contains("The pool cameras doesn't work on " + standby);
    cluster.until("all items are back", () -> work.ledger.resting(Duration.ZERO).isEmpty());

    standby.stopPrograms();
    work.startPrograms(standby);
    cluster.until("the check knows it", () -> stops().contains("It keeps failing on " + standby));
    for (int look = 0; look < 9; look++) { // before and after the worker gets the status "failed"
      cluster.runFor(ofSeconds(10));
      assertThat(good.askForMaintenance("1h").path("waiting").toString())
          .contains("No other worker has room for 6 items of the pool cameras.");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDrainThatWaitsForACronJobEndsWhenItsWorkHasLostItsPlace(boolean standbyDies) {
    start(Layout.TWO_HOSTS);
    good.change("POST", "/api/v1/jobs/archive/begin?every=24h&holder=h", "");
    beginSafeDrain();
    for (int second = 0; second < 40; second++) {
      assertThat(renewArchiveAndLook().path("warnings")).isEmpty();
    }
    assertThat(good.get(DRAIN).path("remaining").toString())
        .isEqualTo("[\"The job archive still runs here.\"]");

    if (standbyDies) {
      standby.powerOff();
    } else {
      standby.stopPrograms();
    }
    Duration waited =
        timeOf(() ->
            cluster.until("its end", () -> renewArchiveAndLook().path("remaining").isEmpty()));
    assertThat(waited).isBetween(ofSeconds(12), ofSeconds(22));
    awaitGivingUp();
    cluster.until("all work is back", () -> work.ledger.resting(Duration.ZERO).isEmpty());
  }

  private JsonNode renewArchiveAndLook() {
    cluster.runFor(ofSeconds(1));
    good.ask("POST", "/api/v1/jobs/archive/renew?every=24h&holder=h", "");
    return good.get(DRAIN);
  }

  @Test
  void aDrainedHostIsNoPlace() {
    start(Layout.TWO_HOSTS);
    assertThat(stops()).isEqualTo("[]");
    standby.drain();

    assertThat(stops()).contains("No other host can run the service scheduler.");
  }

  @Test
  void thePageSaysWhatIsUnknownAndWritesToNoDisk() {
    start(Layout.THREE_VOTERS);
    good.change("POST", "/api/v1/jobs/archive/begin?every=24h", "");
    cluster.runFor(ofSeconds(2));
    List<Long> before = cluster.hosts.stream().map(ProvenDrainTest::lastDiskTest).toList();
    good.ask("GET", "/memberlist", "");
    cluster.runFor(ofSeconds(1));

    assertThat(good.ask("GET", "/memberlist", "").body())
        .contains("Unknown: The next turn of the cron job archive will show whether another host");
    assertThat(cluster.hosts).map(ProvenDrainTest::lastDiskTest).isEqualTo(before);
    stops();
    assertThat(cluster.hosts)
        .map(ProvenDrainTest::lastDiskTest)
        .doesNotContainAnyElementsOf(before);
  }

  private static long lastDiskTest(SimHost host) {
    return FileFacts.modified(host.disk.files().getPath("/var/lib/ring-daemon/maintenance"));
  }
}
