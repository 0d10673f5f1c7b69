package io.ringdaemon.feature.elections;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ringdaemon.client.Candidate;
import io.ringdaemon.client.LeaderTask;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.http.Accounts;
import io.ringdaemon.whole.LoneDaemon;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/** Routes, the page and the Java candidate, with the real rules on one node. */
class ElectionsTest {
  private static final ConditionFactory SOON = await().atMost(Duration.ofMinutes(1));
  private static final LeaderTask UNTIL_INTERRUPTED = term -> new CountDownLatch(1).await();

  private final LoneDaemon node = new LoneDaemon();
  private final Map<String, Long> seen = new TreeMap<>(); // by the candidates of join()
  private Site site;

  @BeforeEach
  void start() {
    site = node.site(node.service().with(Views.ring("default", 3, "")));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private Candidate.Builder candidate(String election, String id) {
    return Candidate.of(election)
        .id(id)
        .log((level, text) -> {})
        .transport(LoneDaemon.transport(site));
  }

  private String health() {
    return site.get("/api/v1/health").body();
  }

  @Test
  @Tag("slow")
  void oneCandidateLeadsUntilItLeavesFailsOrIsNoLongerEligible() throws Exception {
    node.runByItself();
    assertThat(candidate("billing", "x").find()).isEmpty();
    CompletableFuture<Void> fail = new CompletableFuture<>();
    AtomicBoolean eligible = new AtomicBoolean();
    try (Candidate first = candidate("billing", "<b>").port(9000).start(UNTIL_INTERRUPTED);
        Candidate second =
            candidate("billing", "second").onlyWhile(eligible::get).start(term -> fail.get())) {
      SOON.until(first::held);
      long epoch = first.epoch();
      assertThat(candidate("billing", "x").find().orElseThrow())
          .matches(
              it -> it.id().equals("<b>") && it.address().endsWith(":9000") && it.epoch() == epoch);
      assertThat(site.page("/elections").body())
          .contains("&lt;b&gt;", "epoch " + epoch, "Unready")
          .contains("ask for the lead")
          .doesNotContain("<bdi><b></bdi>");
      assertThat(second.problem()).as("while another leads").isEmpty();

      first.leave();
      first.await();
      assertThat(first.held()).isFalse();
      SOON.until(() -> site.get("/api/v1/elections/billing").body().contains("\"idle\""));
      assertThat(health()).doesNotContain("billing");
      String why = "it doesn't ask for the lead, because it isn't ready or is stopping";
      assertThat(site.get("/api/v1/elections/billing").body()).contains(why);
      SOON.until(second::problem, Optional.of("second doesn't lead: " + why + ".")::equals);
      eligible.set(true);
      SOON.until(second::held);
      assertThat(second.epoch()).isGreaterThan(epoch);
      assertThat(second.problem()).isEmpty();
      eligible.set(false);
      SOON.until(() -> !second.held());

      fail.completeExceptionally(new IOException("no database"));
      eligible.set(true);
      SOON.until(() -> health().contains("has failed on second"));
      assertThat(health()).doesNotContain("no database");
      Site reader = node.site(site.service, Accounts.parse("accounts", "reader anonymous"));
      for (String path :
          List.of(
              "/elections",
              "/elections?election=billing",
              "/api/v1/elections",
              "/api/v1/elections/billing")) {
        assertThat(site.get(path).body()).contains("no database");
        assertThat(reader.get(path).body())
            .contains("only operators")
            .doesNotContain("no database");
      }
      try (Candidate third = candidate("billing", "third").start(UNTIL_INTERRUPTED)) {
        SOON.until(third::held);
        assertThat(site.get("/metrics").body())
            .contains(
                "ring_daemon_election_failing{name=\"billing\"} 1",
                "ring_daemon_election_vacant{name=\"billing\"} 0");
      }
    }
  }

  @Test
  @Tag("slow")
  void aTaskThatKeepsReturningAtOnceIsReportedByDaemonAndLibrary() throws Exception {
    node.runByItself();
    List<String> logged = new CopyOnWriteArrayList<>();
    Candidate candidate =
        candidate("billing", "first").log((level, text) -> logged.add(text)).start(term -> {});
    try (candidate) {
      SOON.until(() -> health().contains("returns at once"));
      assertThat(site.get("/api/v1/elections/billing").body()).contains("\"restarting\"");
      assertThat(site.get("/elections").body()).contains("restarting");
      assertThat(site.get("/metrics").body())
          .contains("ring_daemon_election_restarting{name=\"billing\"} 1");
      assertThat(logged).filteredOn(it -> it.contains("keeps returning at once")).hasSize(1);
    }
  }

  @Test
  @Tag("slow")
  void aCandidateWithoutATaskKeepsTheLeadForItsStopTime() throws Exception {
    node.runByItself();
    Duration stopTime = Duration.ofSeconds(2);
    try (Candidate first = candidate("billing", "first").stopTime(stopTime).start()) {
      SOON.until(first::held);
      CompletableFuture<Long> began = new CompletableFuture<>();
      try (Candidate second =
          candidate("billing", "second").start(term -> began.complete(System.nanoTime()))) {
        long left = System.nanoTime();
        first.leave();
        SOON.until(began::isDone);
        assertThat(Duration.ofNanos(began.join() - left)).isGreaterThan(stopTime);
        assertThat(second.problem()).isEmpty();
      }
    }
  }

  /** Registers an instance of the ring shop, and makes it a candidate. */
  private void join(String id, String tasks) {
    String registration =
        "{\"incarnation\": \"a\", \"port\": 9, \"ttl\": \"10m\", \"state\": \"ACTIVE\", \"labels\": {\"leader-tasks\": \"%s\"}}";
    Map<String, String> json = Map.of("content-type", "application/json");
    String path = "/api/v1/rings/shop/registrations/" + id;
    assertThat(site.ask("PUT", path, json, registration.formatted(tasks)).status()).isEqualTo(200);
    seen.put(id, 0L);
    renewFor(6);
  }

  private void renewFor(int seconds) {
    String renewal = "{\"incarnation\": \"a\", \"seen\": %d, \"instance\": \"%s\"}";
    for (int second = 0; second < seconds; second++) {
      seen.replaceAll((id, version) -> {
        String path = "/api/v1/elections/shop/candidates/" + id;
        String answer = site.postJson(path, renewal.formatted(version, id)).body();
        return JsonMapper.shared().readTree(answer).path("version").asLong();
      });
      long end = node.world.nanoTime() + Duration.ofSeconds(1).toNanos();
      node.runUntil(() -> node.world.nanoTime() >= end);
    }
  }

  private List<Finding> findings() {
    return node.features().stream()
        .filter(ApplicationElections.class::isInstance)
        .flatMap(it -> it.summary().orElseThrow().problems().stream())
        .toList();
  }

  @Test
  @Tag("slow")
  void aLeaderThatLacksATaskOfAnotherCandidateIsANoticeAndThenAWarning() {
    join("old", "billing");
    join("idle", "(none)");
    assertThat(site.get("/api/v1/elections/shop").body()).contains("\"healthy\"");
    assertThat(findings()).isEmpty();

    join("new", "billing,outbox");
    assertThat(findings()).extracting(Finding::level).containsExactly(Finding.Level.NOTICE);
    assertThat(health()).contains("shop, old, lacks these tasks: outbox.", "have them: new.");

    renewFor(60);
    assertThat(findings()).extracting(Finding::level).containsExactly(Finding.Level.WARNING);
  }

  @Test
  void aRefusalNamesItsCauseAndTheNextStep() {
    assertThatThrownBy(() -> candidate("default", "x").start(UNTIL_INTERRUPTED).await())
        .hasMessageContainingAll("ring of daemons", "another name");
    assertThatThrownBy(() -> candidate("bill ing", "x").start(UNTIL_INTERRUPTED).await())
        .hasMessageContainingAll("Invalid name \"bill ing\"", "letters");
    assertThatThrownBy(() ->
            candidate("billing", "x").lease(Duration.ofSeconds(1)).start(UNTIL_INTERRUPTED).await())
        .hasMessageContaining("from 5s to 10m");
  }
}
