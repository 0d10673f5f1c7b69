package io.ringdaemon.whole;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** A reader of the messages can tell whether work has stopped, what to do, and when it is over. */
@Tag("slow")
class TrueMessagesTest {
  private static final String UNDO = "ring-daemon drain --undo";

  private WholeCluster cluster;
  private SimHost leader;
  private SimHost other;

  private void start(Layout layout, String... settings) {
    cluster = new WholeCluster(1, layout, settings).start();
    leader = cluster.leader();
    other = layout.hosts() > 1 ? cluster.others(leader).get(0) : leader;
  }

  private Workload startWithWork(Layout layout) {
    cluster = new WholeCluster(1, layout);
    Workload work = Workload.start(cluster);
    cluster.runFor(ofSeconds(70));
    leader = cluster.leader();
    other = cluster.others(leader).get(0);
    return work;
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** For each problem in each message: its code, and its level or the reason of its end. */
  private List<String> told() {
    return cluster.messages.stream()
        .flatMap(it -> it.findParents("code").stream())
        .map(it -> it.path("code").asString() + " " + it.path("reason").asString(level(it)))
        .toList();
  }

  private static String level(JsonNode problem) {
    return problem.path("level").asString();
  }

  private List<String> texts() {
    return cluster.messages.stream().map(it -> it.path("text").asString()).toList();
  }

  private void runJob(String name, int exitCode) {
    leader.change("POST", "/api/v1/jobs/" + name + "/begin?every=24h&now", "");
    leader.change("POST", "/api/v1/jobs/" + name + "/end?exit_code=" + exitCode, "");
  }

  @Test
  void aDeadHostWhoseWorkHasMovedIsAWarningWithoutReplicas() {
    startWithWork(Layout.THREE_VOTERS);
    leader.powerOff();
    cluster.runFor(ofMinutes(2));

    assertThat(told()).containsExactly("host_down warning");
    assertThat(texts().get(0))
        .startsWith("Warning: " + leader + " is down. Work goes on.")
        .doesNotContainIgnoringCase("replica");
  }

  @Test
  void aDeadHostIsCriticalIfReplicasWereAskedForAndAreLost() {
    start(Layout.TWO_HOSTS, "rings.default.replication_factor=3");
    other.powerOff();
    cluster.runFor(ofMinutes(1));

    assertThat(told()).containsExactly("host_down critical");
    assertThat(texts().get(0)).contains("fewer than 2 of 3 replicas", "may run twice");
  }

  @Test
  void aDrainedSurvivorNamesTheUndoAndSaysWhenAllWorkIsBack() {
    startWithWork(Layout.TWO_HOSTS);
    other.drainSafely("1h");
    leader.powerOff();
    cluster.runFor(ofMinutes(3));
    assertThat(told()).containsExactlyInAnyOrder("host_down critical", "no_leader critical");
    assertThat(texts())
        .allSatisfy(it -> assertThat(it).contains("Work has stopped", other + " is drained", UNDO));

    other.undoDrain();
    cluster.runFor(ofMinutes(2));
    assertThat(texts()).hasSize(3).last().asString().contains("Resolved", "Work goes on. ");
  }

  @Test
  void theUndoIsNotAdvisedWhereMostVotersAreMissing() {
    start(Layout.THREE_VOTERS);
    other.drainSafely("1h");
    cluster.others(other).forEach(SimHost::powerOff);
    cluster.runFor(ofMinutes(1));

    assertThat(texts().toString()).contains("Start the missing voters").doesNotContain(UNDO);
  }

  @Test
  void aHostThatIsCutOffSaysWhatItDoesNotKnow() {
    startWithWork(Layout.THREE_VOTERS);
    cluster.network.cutOff(Set.of(other.address()));
    cluster.runFor(ofMinutes(4));

    assertThat(texts())
        .filteredOn(it -> it.contains("Reported by " + other))
        .hasSize(3)
        .allSatisfy(it -> assertThat(it).contains("can't tell").doesNotContain("is down"));
    assertThat(texts())
        .filteredOn(it -> !it.contains("Reported by " + other))
        .singleElement()
        .asString()
        .startsWith("Warning: " + other + " is down. Work goes on.");
  }

  @Test
  void withoutVotersAHostThatIsCutOffSaysThatWorkMayRunTwice() {
    start(Layout.FIVE_HOSTS);
    cluster.network.cutOff(Set.of(other.address()));
    cluster.runFor(ofMinutes(1));

    assertThat(texts())
        .filteredOn(it -> it.contains("Reported by " + other))
        .isNotEmpty()
        .allSatisfy(
            it -> assertThat(it).contains("Critical", "may run twice").doesNotContain("is down"));
  }

  @Test
  void hostsThatStallAndKeepWorkingMissNoLeader() {
    Workload work = startWithWork(Layout.TWO_HOSTS);
    for (SimHost host : cluster.hosts) {
      cluster.stallRepeatedly(host::freeze, ofMillis(900), ofMillis(1_300), ofMinutes(3));
      cluster.runFor(ofMillis(430));
    }
    cluster.runFor(ofMinutes(2));

    assertThat(work.ledger.resting(ofSeconds(5))).isEmpty();
    assertThat(told()).contains("host_stalling warning").noneMatch(it -> it.contains("no_leader"));
  }

  @Test
  void aServiceThatRunsNowhereIsCriticalUntilItRunsAgain() {
    startWithWork(Layout.TWO_HOSTS);
    cluster.hosts.forEach(it -> it.serviceNeeds = ofHours(1));
    cluster.runFor(ofMinutes(5));
    assertThat(told()).containsExactly("job_failing warning", "job_failing critical");
    assertThat(texts().get(0)).contains("run again after a failure: scheduler");
    assertThat(texts().get(1)).contains("run nowhere: scheduler");

    cluster.messages.clear();
    cluster.hosts.forEach(it -> it.serviceNeeds = Duration.ZERO);
    cluster.runFor(ofMinutes(3));
    assertThat(told()).containsExactly("job_failing warning");
    cluster.runFor(ofMinutes(10));
    assertThat(told()).containsExactly("job_failing warning", "job_failing repaired");
  }

  @Test
  void aCronJobThatHangsIsNotBlamedOnCron() {
    start(Layout.ONE_HOST);
    String query = "?every=10s&overdue=20s&holder=h";
    leader.change("POST", "/api/v1/jobs/report/begin" + query, "");
    for (int i = 0; i < 60; i++) {
      leader.change("POST", "/api/v1/jobs/report/renew" + query, "");
      cluster.runFor(ofSeconds(1));
    }

    assertThat(told()).containsExactly("job_overdue critical");
    assertThat(texts().get(0))
        .contains("report", "still runs on " + leader)
        .doesNotContain("cron", "--remove");
  }

  @Test
  void aStandbyThatIsShutDownIsNamed() {
    start(Layout.TWO_HOSTS);
    other.stop();
    cluster.runFor(ofMinutes(2));

    assertThat(texts())
        .singleElement()
        .asString()
        .startsWith("Warning: " + other + " was shut down")
        .contains("Work goes on.");
  }

  @Test
  void aVoterWithANewAddressGetsItsCommand() {
    start(Layout.THREE_VOTERS);
    String before = other.address();
    other.stop();
    other.configure("memberlist.bind_addr=192.0.2.77");
    other.start();
    cluster.runFor(ofMinutes(1));

    assertThat(texts())
        .singleElement()
        .asString()
        .contains("ring-daemon voters --remove=" + before + " --add=192.0.2.77:7946");
  }

  @Test
  void aDrainIsNotResolvedByAMaintenanceOrARestartOfItsReporter() {
    start(Layout.FIVE_HOSTS);
    other.drain();
    cluster.runFor(ofMinutes(1));
    other.drainSafely("1h");
    other.stop();
    cluster.runFor(ofMinutes(1));
    leader.stopForRestart();
    leader.start();
    cluster.runFor(ofMinutes(2));
    assertThat(told()).containsExactly("host_drained warning");

    other.start();
    other.undoDrain();
    cluster.runFor(ofMinutes(1));
    assertThat(told()).containsExactly("host_drained warning", "host_drained repaired");
  }

  @Test
  void aVoterInMaintenanceIsNoNewsToDaemonsThatHaveRestarted() {
    start(Layout.THREE_VOTERS);
    other.drainSafely("1h");
    other.stop();
    for (SimHost host : cluster.others(other)) {
      cluster.runFor(ofMinutes(1));
      host.stopForRestart();
      host.start();
    }
    cluster.runFor(ofMinutes(2));

    assertThat(told()).isEmpty();
    assertThat(leader.problems().toString())
        .contains(other + " is away for planned maintenance")
        .doesNotContain("critical");
  }

  @Test
  void aFailedDrainIsNotResolvedByARestart() {
    start(Layout.TWO_HOSTS);
    other.change("DELETE", "/api/v1/drain?failed=Why.", "");
    cluster.runFor(ofMinutes(1));
    other.stopForRestart();
    other.start();
    cluster.runFor(ofMinutes(3));

    assertThat(told()).containsExactly("drain_failed warning", "drain_failed cleared");
    assertThat(texts()).noneMatch(it -> it.contains("Resolved"));
  }

  @Test
  void aRestartedServiceIsNotSaidToRunOnAHostThatHasDied() {
    startWithWork(Layout.FIVE_HOSTS);
    cluster.hosts.forEach(it -> it.serviceNeeds = ofHours(1));
    cluster.until(
        "it has failed", () -> leader.get("/api/v1/health").toString().contains("job_failing"));
    cluster.hosts.forEach(it -> it.serviceNeeds = Duration.ZERO);
    cluster.runFor(ofSeconds(15));
    String host = leader.get("/api/v1/jobs/scheduler").at("/runs/0/host").asString();
    cluster.hosts.stream().filter(it -> it.toString().equals(host)).forEach(SimHost::powerOff);
    cluster.runFor(ofMinutes(2));

    assertThat(told()).contains("host_down warning");
    assertThat(texts())
        .filteredOn(it -> it.contains("run again"))
        .isNotEmpty()
        .noneMatch(it -> it.contains("started on " + host));
  }

  @Test
  void aFailingCheckIsNotResolvedByTheDeathOfItsHost() {
    start(Layout.FIVE_HOSTS, "rings.default.auto_forget.after=2m");
    Troubles.reportCheck(other, "the replica is behind");
    cluster.runFor(ofMinutes(1));
    other.powerOff();
    cluster.runFor(ofMinutes(4));

    assertThat(told()).contains("instance_failing forgotten", "host_down forgotten");
    assertThat(texts()).noneMatch(it -> it.contains("Resolved"));
  }

  @Test
  void anAlarmOutlastsAReloadOfItsHook() {
    start(Layout.THREE_VOTERS);
    other.powerOff();
    cluster.runFor(ofMinutes(1));
    leader.configure("on_problem=[{webhook: \"http://192.0.2.99/chat\", timeout: 5s}]");
    leader.reload();
    cluster.runFor(ofSeconds(10));
    other.start();
    cluster.runFor(ofMinutes(1));

    assertThat(told()).containsExactly("host_down warning", "host_down repaired");
  }

  @Test
  void aJobBeyondTheLimitResolvesNoOther() {
    start(Layout.ONE_HOST);
    IntStream.range(0, 100).forEach(i -> runJob("job-%03d".formatted(i), 1));
    cluster.runFor(ofMinutes(1));
    runJob("a-first", 1);
    cluster.runFor(ofMinutes(2));

    assertThat(texts()).isNotEmpty().noneMatch(it -> it.contains("Resolved"));
    assertThat(cluster.messages)
        .filteredOn(it -> it.path("count").asInt() > 1)
        .isNotEmpty()
        .allMatch(it -> it.path("text").asString().contains(", " + it.path("count") + " problems"));
  }

  @Test
  void onlyAJobThatHasSucceededIsRepaired() {
    start(Layout.ONE_HOST);
    List.of("mended", "deleted", "halted").forEach(it -> runJob(it, 1));
    cluster.runFor(ofMinutes(1));
    cluster.messages.clear();
    runJob("mended", 0);
    leader.change("DELETE", "/api/v1/jobs/deleted", "");
    leader.change("POST", "/api/v1/jobs/halted/pause", "");
    cluster.runFor(ofMinutes(3));

    assertThat(cluster.messages.stream().flatMap(it -> it.findParents("code").stream()))
        .extracting(it -> it.path("subject").asString() + " " + it.path("reason").asString())
        .containsExactlyInAnyOrder("mended repaired", "deleted removed", "halted removed");
  }
}
