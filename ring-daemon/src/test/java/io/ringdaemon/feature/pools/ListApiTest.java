package io.ringdaemon.feature.pools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.http.Accounts;
import io.ringdaemon.whole.LoneDaemon;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Conditions on a list, and what each role sees of it. */
class ListApiTest {
  private static final String POOL = "/api/v1/pools/cameras";
  private static final String ELECTION = "/api/v1/elections/billing";
  private static final String OPERATOR = "the-token-of-an-operator";
  private static final String WORKER = "the-token-of-a-worker";
  private static final String LIST = "{\"items\": [{\"name\": \"door\", \"data\": \"tulip\"}]}";

  private final LoneDaemon node = new LoneDaemon();
  private Site site;

  @BeforeEach
  void start() {
    String accounts =
        "operator token a %s\nworker token b %s\nreader anonymous".formatted(OPERATOR, WORKER);
    site = node.site(node.service(), Accounts.parse("accounts", accounts));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private TextResponse ask(String method, String path, String body, String... header) {
    Map<String, String> headers =
        new HashMap<>(
            Map.of("content-type", "application/json", "authorization", "Bearer " + OPERATOR));
    if (header.length > 0) {
      headers.put(header[0], header[1]);
    }
    return site.ask(method, path, headers, body);
  }

  private static JsonNode json(TextResponse response) {
    return JsonTree.read(response.body().getBytes(StandardCharsets.UTF_8));
  }

  @Test
  @Tag("slow")
  void aChangeWithAnOutdatedTagIsRefusedAndWorkersDoNotOutdateIt() {
    String tag = ask("PUT", POOL, LIST).headers().get("ETag");
    ask("POST", POOL + "/workers/w", "{\"incarnation\": \"i\"}");
    TextResponse read = ask("GET", POOL, "", "if-none-match", tag);
    assertThat(read.headers()).containsEntry("ETag", tag);
    assertThat(json(read).path("workers")).hasSize(1);

    assertThat(ask("PATCH", POOL, "{\"add\": [\"yard\"]}", "if-match", tag).body())
        .contains("\"firstAdded\":[\"yard\"]", "\"withoutData\":1");
    for (TextResponse late :
        List.of(
            ask("PUT", POOL, LIST, "if-match", tag),
            ask("PATCH", POOL, "{\"restart\": [\"door\"], \"ifMatch\": " + tag + "}"),
            ask("DELETE", POOL, "", "if-match", tag))) {
      assertThat(late.status()).isEqualTo(412);
    }
    assertThat(ask("PUT", POOL, "{\"count\": 1, \"ifMatch\": \"\"}").status()).isEqualTo(400);
    assertThat(ask("PUT", POOL, LIST, "if-match", "").status()).isEqualTo(400);
    assertThat(json(site.get(POOL)).path("items")).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[]",
        "{\"joinDelay\": \"2h\"}",
        "{\"shareBy\": \"\"}",
        "{\"weightColumn\": 1}",
        "{\"paused\": true}"
      })
  void invalidSettingsAreRefused(String settings) {
    assertThat(ask("PATCH", POOL, "{\"settings\": " + settings + "}").status()).isEqualTo(400);
  }

  @Test
  @Tag("slow")
  void onlyOperatorsSetSettingsAndReadersSeeTheirColumns() {
    String list =
        """
        {"items": [{"name": "door", "data": "{\\"w\\": 1500, \\"z\\": \\"<i>\\", \\"key\\": \\"tulip\\"}"}]}
        """;
    String tag = ask("PUT", POOL, list).headers().get("ETag");
    assertThat(
            ask("PATCH", POOL, "{\"settings\": {\"weightColumn\": \"w\", \"zoneColumn\": \"z\"}}")
                .headers())
        .containsEntry("ETag", tag);
    ask("PUT", POOL, "{\"settings\": {\"joinDelay\": \"30s\"}}");
    ask("PUT", POOL, list);
    assertThat(site.get(POOL).body())
        .contains("\"joinDelay\":\"30s\"", "\"weight\":1500,\"zone\":\"<i>\"")
        .doesNotContain("tulip");
    assertThat(site.page("/pools/cameras").body())
        .contains("--weight-column=w", "1,500", "&lt;i&gt;")
        .doesNotContain("tulip", "<i>");
    assertThat(ask("POST", POOL + "/pause", "", "authorization", "Bearer " + WORKER).status())
        .isEqualTo(403);
    assertThat(ask("POST", POOL, "{\"count\": 1, \"settings\": {}}").status()).isEqualTo(400);
  }

  @Test
  void aBodyThatIsNotJsonIsNotQuoted() {
    assertThat(ask("PUT", POOL, "{\"items\": [tulip]}").body())
        .contains("invalid-body", "--items")
        .doesNotContain("tulip");
  }

  @Test
  @Tag("slow")
  void onlyOperatorsSeeDataTagsAndErrorLines() {
    node.runByItself();
    String tag = json(ask("PUT", POOL, LIST)).path("etag").asString();
    fail(POOL + "/workers/w", "door", "exit code 3: login with tulip");
    fail(ELECTION + "/candidates/c", "leader", "ValueError: tulip");
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          assertThat(ask("GET", POOL, "").body()).contains("w: exit code 3: login with tulip");
          assertThat(ask("GET", ELECTION, "").body()).contains("c: ValueError: tulip");
        });
    assertThat(site.get(POOL).body()).contains("\"w: exit code 3\"");
    for (String path :
        List.of(
            POOL,
            POOL + "/items/door",
            POOL + "/events",
            ELECTION,
            ELECTION + "/events",
            "/api/v1/pools",
            "/api/v1/elections",
            "/api/v1/health",
            "/metrics",
            "/",
            "/pools",
            "/pools/cameras",
            "/elections")) {
      for (TextResponse seen :
          List.of(
              site.get(path),
              site.page(path),
              ask("GET", path, "", "authorization", "Bearer " + WORKER))) {
        assertThat(seen.status()).as(path).isNotIn(401, 403, 404, 500);
        assertThat(seen.headers() + seen.body()).as(path).doesNotContain("tulip", tag);
      }
    }
  }

  /** Renews until the worker has the item, and gives that up. */
  private void fail(String worker, String item, String reason) {
    String renewal = "{\"incarnation\": \"i\", \"lease\": \"10m\", \"seen\": %s%s}";
    long seen = json(ask("POST", worker, renewal.formatted(0, ""))).path("version").asLong();
    long epoch =
        await()
            .atMost(Duration.ofMinutes(1))
            .until(
                () ->
                    json(ask("POST", worker, renewal.formatted(seen, "")))
                        .at("/hold/" + item)
                        .asLong(0),
                granted -> granted > 0);
    String failure =
        ", \"max\": 0, \"released\": {\"%1$s\": %2$d}, \"failed\": {\"%1$s\": \"%3$s\"}"
            .formatted(item, epoch, reason);
    assertThat(ask("POST", worker, renewal.formatted(seen, failure)).status()).isEqualTo(200);
  }
}
