package io.ringdaemon.feature.pools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ringdaemon.client.ItemTask;
import io.ringdaemon.client.Worker;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.whole.LoneDaemon;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Routes, pages and the Java worker, with the real rules on one node. */
class PoolsTest {
  private static final String POOL = "/api/v1/pools/cameras";
  private static final Map<String, String> JSON = Map.of("content-type", "application/json");

  private static Worker.Builder worker(Site site, String pool) {
    return Worker.of(pool).log((level, text) -> {}).transport(LoneDaemon.transport(site));
  }

  @Test
  @Tag("slow")
  void aWorkerInTheBackgroundWaitsForItsPoolAndAProgramCreatesItOnlyOnce() throws Exception {
    try (LoneDaemon node = new LoneDaemon()) {
      Site site = node.site(node.service());
      node.runByItself();
      Set<String> running = ConcurrentHashMap.newKeySet();
      List<String> log = new CopyOnWriteArrayList<>();
      ItemTask task =
          item -> {
            running.add(item.name());
            item.await(Duration.ofMinutes(5));
            running.remove(item.name());
          };
      ConditionFactory soon = await().atMost(Duration.ofMinutes(1));
      try (Worker early =
          worker(site, "cameras")
              .id("early")
              .log((level, text) -> log.add(level + " " + text))
              .start(task)) {
        soon.until(() -> early.problem().isPresent());
        assertThat(running).isEmpty();
        try (Worker creator =
            worker(site, "cameras").id("creator").max(0).items(List.of("door")).start(task)) {
          soon.until(() -> running.equals(Set.of("door")) && creator.problem().isEmpty());
        }
        assertThat(early.problem()).isEmpty();
        assertThat(log)
            .filteredOn(line -> line.startsWith("ERROR"))
            .singleElement()
            .asString()
            .contains("There is no pool cameras", "keeps trying");

        assertThat(site.ask("POST", POOL, JSON, "{\"count\": 9}").body()).contains("\"items\":1");
        worker(site, "cameras").addItems(List.of("a \"b\"", "yard"));
        worker(site, "cameras").removeItems(List.of("door"));
        soon.until(() -> running.equals(Set.of("a \"b\"", "yard")));
        worker(site, "cameras").setItems(List.of("gate"));
        soon.until(() -> running.equals(Set.of("gate")));
      }
    }
  }

  @Test
  @Tag("slow")
  void aWorkerGetsItemsAndIsFoundAndShown() throws Exception {
    try (LoneDaemon node = new LoneDaemon()) {
      Site site = node.site(node.service());
      node.runByItself();
      site.ask("PUT", POOL, JSON, "{\"items\": [\"door\", \"<b>/a b\", \"door\", \"yard\"]}");
      assertThat(site.get("/api/v1/health").body())
          .contains("pool cameras has", "without a worker", "Start more workers");
      Set<String> running = ConcurrentHashMap.newKeySet();
      ItemTask task =
          item -> {
            running.add(item.name());
            item.await(Duration.ofMinutes(1));
            running.remove(item.name());
          };
      try (Worker worker = worker(site, "cameras").id("w").max(2).port(9000).start(task)) {
        await().atMost(Duration.ofMinutes(1)).until(() -> running.size() == 2);
        assertThat(worker(site, "cameras").find("<b>/a b").orElseThrow().address())
            .endsWith(":9000");
        assertThat(worker(site, "cameras").find("yard")).isEmpty();
        assertThat(site.page("/pools/cameras").body())
            .contains("&lt;b&gt;/a b", "2 of 3", "advisory")
            .doesNotContain("<b>/a", "Time line");
        assertThat(site.get("/metrics").body())
            .contains("ring_daemon_pool_unassigned_items{name=\"cameras\"} 1");

        assertThat(site.delete(POOL).status()).isEqualTo(204);
        assertThatThrownBy(worker::await).hasMessageContaining("There is no pool cameras");
      }
      assertThat(running).isEmpty();
      assertThat(site.get(POOL).status()).isEqualTo(404);
    }
  }

  @Test
  @Tag("slow")
  void aTaskThatIgnoresItsInterruptKeepsItsItemUntilItsWorkerIsEvicted() throws Exception {
    Set<String> running = ConcurrentHashMap.newKeySet();
    CompletableFuture<Void> interrupted = new CompletableFuture<>();
    CompletableFuture<Void> mayReturn = new CompletableFuture<>();
    ItemTask hanging =
        item -> {
          running.add("w " + item.name());
          try {
            new CountDownLatch(1).await();
          } finally {
            interrupted.complete(null);
            mayReturn.join();
          }
        };
    ItemTask next =
        item -> {
          running.add("v " + item.name());
          item.await(Duration.ofMinutes(10));
        };
    ConditionFactory soon = await().atMost(Duration.ofMinutes(2));
    try (LoneDaemon node = new LoneDaemon()) {
      Site site = node.site(node.service());
      node.runByItself();
      site.ask("PUT", POOL, JSON, "{\"items\": [\"door\"]}");
      try (Worker stuck =
          worker(site, "cameras").id("w w").stopTime(Duration.ZERO).start(hanging)) {
        soon.until(() -> running.contains("w door"));
        String evict = POOL + "/workers/w%20w/evict";
        assertThat(site.postJson(evict, "").body()).contains("no worker w w with a stuck item");

        site.ask("PUT", POOL, JSON, "{\"items\": [\"yard\"]}");
        soon.until(() -> site.get(POOL).body().contains("\"stuck\":[\"door\"]"));
        assertThat(interrupted).isDone();
        for (TextResponse shown :
            List.of(site.get("/api/v1/health"), site.page("/pools/cameras"))) {
          assertThat(shown.body()).contains("1 stuck item on the worker w w: door");
        }
        assertThat(site.get("/api/v1/health").body()).contains("--evict='w w' --force");
        assertThat(site.get("/metrics").body())
            .contains("ring_daemon_pool_stuck_items{name=\"cameras\"} 1");

        site.ask("PUT", POOL, JSON, "{\"items\": [\"door\"]}");
        try (Worker other = worker(site, "cameras").id("v").start(next)) {
          soon.until(() -> site.get(POOL + "/items/door").body().contains("\"stuck\""));
          assertThat(running).doesNotContain("v door");
          assertThat(site.postJson(evict, "").status()).isEqualTo(204);
          stuck.leave();
          stuck.await(); // returns although the task doesn't
          soon.until(() -> running.contains("v door"));
          other.leave();
        }
      } finally {
        mayReturn.complete(null);
      }
    }
  }

  @Test
  void badInputNamesItsCauseAndChangesNothing() {
    try (LoneDaemon node = new LoneDaemon()) {
      Site site = node.site(node.service());
      site.ask("PUT", POOL, JSON, "{\"count\": 1}");
      String before = site.get(POOL).body();
      String many =
          IntStream.range(0, 10_001)
              .mapToObj("\"%032d\""::formatted)
              .collect(Collectors.joining(","));
      Map.of(
              "{\"items\": [" + many + "]}",
              "up to 10,000 items",
              "{\"count\": 10001}",
              "from 0 to 10000",
              "{\"items\": [{\"name\": \"a\", \"data\": \"" + "x".repeat(1_025) + "\"}]}",
              "the limit is 1024",
              "{\"items\": [\"a\\n\"]}",
              "Invalid item",
              "{\"items\": [\"..\"]}",
              "Invalid item",
              "{\"items\": \"a\"}",
              "a list of texts",
              "{\"item\": []}",
              "Unknown field",
              "{\"items\": []}",
              "--force")
          .forEach((json, cause) ->
              assertThat(site.ask("PUT", POOL, JSON, json).body()).contains(cause));
      assertThat(site.ask("PATCH", POOL, JSON, "{\"remove\": [\"0\"]}").body()).contains("--force");
      assertThat(site.ask("PUT", POOL + "%20", JSON, "{\"count\": 1}").body())
          .contains("Invalid name");
      assertThat(
              site.postJson(POOL + "/workers/w", "{\"incarnation\": \"i\", \"lease\": \"1s\"}")
                  .body())
          .contains("from 5s to 10m");
      assertThat(site.get(POOL).body()).isEqualTo(before);
    }
  }
}
