package io.ringdaemon.whole;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.TextResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A ring is added to three hosts whose first ring has voters. */
@Tag("slow")
class AddedRingTest {
  private static final String VOTERS = "[192.0.2.1, 192.0.2.2, 192.0.2.3]";
  private static final String JOBS_RING = "rings.jobs.leader_election.voters=";

  private static final String LEFT_OUT = "rings.jobs.key_hash=mixed";
  private static final String NOTICE = "The ring jobs has no voters, unlike the ring default.";

  private final WholeCluster cluster = new WholeCluster(1, Layout.THREE_VOTERS);
  private final SimHost one = cluster.hosts.get(0);
  private final SimHost two = cluster.hosts.get(1);
  private final SimHost three = cluster.hosts.get(2);
  private final Map<String, Integer> runs = new HashMap<>();
  private int holders;

  @AfterEach
  void close() {
    cluster.close();
  }

  private void restart(SimHost host, String... options) {
    host.stopForRestart();
    host.configure(options);
    host.start();
    cluster.runFor(ofSeconds(20));
  }

  /** Asks for the turn of a daily job, and counts a grant. */
  private CompletableFuture<TextResponse> begin(SimHost host, String job, Duration wait) {
    String path = "/api/v1/jobs/%s/begin?every=24h&holder=h%d&wait=%ds";
    return host.send("POST", path.formatted(job, ++holders, wait.toSeconds()), "", ofMinutes(2))
        .whenComplete(
            (answer, never) -> runs.merge(job, answer.status() == 200 ? 1 : 0, Integer::sum));
  }

  /** All of these hosts ask at once. */
  private List<TextResponse> ask(String job, List<SimHost> hosts) {
    var answers = hosts.stream().map(host -> begin(host, job, ofSeconds(10))).toList();
    cluster.until("the answers", () -> answers.stream().allMatch(CompletableFuture::isDone));
    return answers.stream().map(CompletableFuture::join).toList();
  }

  private static String ringOf(SimHost host, String path) {
    return host.get("/api/v1/" + path).required("ring").asString();
  }

  @ParameterizedTest
  @ValueSource(strings = {"[]", VOTERS})
  void aNewJobRunsOnceWhileTheRingIsAddedHostByHost(String voters) {
    cluster.start();
    ask("old", cluster.hosts);
    for (SimHost host : cluster.hosts) {
      restart(host, JOBS_RING + voters);
      ask("after-" + host.name, cluster.hosts);
      assertThat(ask("old", cluster.hosts)).extracting(TextResponse::status).containsOnly(409);
    }
    List.copyOf(runs.keySet()).forEach(job -> ask(job, cluster.hosts));

    assertThat(runs).hasSize(4).allSatisfy((job, count) -> assertThat(count).as(job).isOne());
    assertThat(ringOf(one, "jobs/old")).isEqualTo("default");
    assertThat(ringOf(one, "jobs/after-host-3")).isEqualTo("jobs");
  }

  @Test
  void aHostWithoutTheRingSaysWhyItWaitsAlsoWhileTheOtherHostIsDown() {
    cluster.start();
    restart(one, JOBS_RING + "[]");
    ask("report", List.of(one));
    one.powerOff();
    cluster.runFor(ofSeconds(40));

    TextResponse refusal = ask("report", List.of(two)).getFirst();
    assertThat(runs).containsEntry("report", 1);
    assertThat(refusal.status()).isEqualTo(503);
    assertThat(refusal.body()).contains("grants no new jobs", "host-1 in the ring jobs");
    assertThat(two.problems().toString()).contains("work_refused");
  }

  @Test
  void aRequestThatWaitsForALeaderKeepsTheJobOutOfTheNewRing() {
    cluster.start();
    one.stop();
    two.stop();
    cluster.runFor(ofSeconds(20));
    var waiting = begin(three, "report", ofMinutes(1));
    cluster.runFor(ofSeconds(1));
    one.configure(JOBS_RING + "[]", "rings.jobs.tokens_observe_period=0s");
    one.start();
    cluster.time.runUntil(ofSeconds(10), () -> one.daemon().isPresent());
    var second = begin(one, "report", ofMinutes(1));
    cluster.until("both answers", () -> waiting.isDone() && second.isDone());

    assertThat(runs).containsEntry("report", 1);
    assertThat(ringOf(one, "jobs/report")).isEqualTo("default");
  }

  @Test
  void aHostThatIsCutOffFromTheOldRingsVotersCreatesNoJobInTheNewRing() {
    cluster.start();
    restart(one, JOBS_RING + "[]");
    cluster.network.cutOff(Set.of(one.address()));
    cluster.runFor(ofSeconds(40));

    assertThat(ask("report", cluster.hosts)).extracting(TextResponse::status).containsOnly(503);
  }

  private void start(String... options) {
    cluster.hosts.forEach(host -> host.configure(options));
    cluster.start();
  }

  /** Creates a job and a pool, and returns their rings. */
  private List<String> create(String name) {
    ask(name, List.of(one));
    one.change("PUT", "/api/v1/pools/" + name, "{'items': ['door']}");
    cluster.runFor(ofSeconds(2));
    return List.of(ringOf(two, "jobs/" + name), ringOf(two, "pools/" + name));
  }

  private static String status(SimHost host) {
    return host.get("/api/v1/health").toString();
  }

  @Test
  void aRingThatLeavesOutVotersGetsNoWorkSoACutRepeatsNone() {
    cluster.start();
    for (SimHost host : cluster.hosts) {
      restart(host, LEFT_OUT);
      assertThat(ask("after-" + host.name, cluster.hosts))
          .extracting(TextResponse::status)
          .containsExactlyInAnyOrder(200, 409, 409);
    }
    assertThat(one.problems()).isEmpty();
    assertThat(create("report")).containsOnly("default");
    assertThat(ringOf(one, "jobs")).isEqualTo("default");
    assertThat(status(one)).contains(NOTICE, "ring-daemon voters jobs --add=192.0.2.1:7946");

    cluster.network.cutOff(Set.of(three.address()));
    cluster.until(
        "two leaders of the added ring",
        () ->
            cluster.hosts.stream()
                    .filter(it -> it.ask("GET", "/leader?ring=jobs", "").status() == 200)
                    .count()
                == 2);
    ask("invoices", cluster.hosts);
    cluster.repairNetwork();
    cluster.runFor(ofMinutes(1));
    ask("invoices", cluster.hosts);
    assertThat(runs).containsEntry("invoices", 1);
  }

  @Test
  void aRingKeepsItsWorkWhenItsEmptyListOfVotersIsDeleted() {
    start(JOBS_RING + "[]");
    assertThat(create("before")).containsOnly("jobs");
    assertThat(status(one)).doesNotContain(NOTICE);

    cluster.hosts.forEach(host -> restart(host, LEFT_OUT));
    assertThat(create("after")).as("all pools share a ring").containsExactly("default", "jobs");
    assertThat(ask("before", cluster.hosts)).extracting(TextResponse::status).containsOnly(409);
    assertThat(ringOf(one, "jobs/before")).isEqualTo("jobs");
  }

  @Test
  void aRingGetsWorkOnceItRunsWithVotersThatNoFileNames() {
    start(LEFT_OUT);
    String change = "{'add': ['192.0.2.1', '192.0.2.2', '192.0.2.3']}";
    one.change("POST", "/api/v1/rings/jobs/voters", change);
    cluster.runFor(ofSeconds(30));
    cluster.hosts.stream().filter(host -> !host.runs()).forEach(SimHost::start);
    cluster.runFor(ofSeconds(30));

    assertThat(create("report")).containsOnly("jobs");
    assertThat(status(one)).doesNotContain(NOTICE);
  }

  /** The layout's first ring leaves out voters here, and the added one has them. */
  @ParameterizedTest
  @CsvSource({"'', voted", "default, default"})
  void locksGoToARingThatLeavesOutVotersOnlyIfItIsNamed(String named, String expected) {
    start(
        "rings.default.leader_election.voters=auto",
        "rings.voted.leader_election.voters=" + VOTERS,
        "locks.ring='%s'".formatted(named));
    one.change("PUT", "/v1/kv/owner", "first");
    cluster.runFor(ofSeconds(5));

    assertThat(two.ask("GET", "/locks", "").body()).contains("ring " + expected);
  }

  @Test
  void theFirstRunOnANewClusterWaitsOnlyForTheLeader() {
    cluster.hosts.forEach(SimHost::start);
    cluster.time.runUntil(ofSeconds(10), () -> one.daemon().isPresent());
    var first = begin(one, "report", ofMinutes(1));
    cluster.time.runUntil(ofMinutes(1), () -> !cluster.leaders().isEmpty());
    long led = cluster.time.nanoTime();
    cluster.time.runUntil(ofMinutes(1), first::isDone);

    assertThat(runs).containsEntry("report", 1);
    assertThat(Duration.ofNanos(cluster.time.nanoTime() - led)).isLessThan(ofMillis(500));
  }
}
