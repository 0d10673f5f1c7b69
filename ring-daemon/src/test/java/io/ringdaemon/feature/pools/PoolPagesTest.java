package io.ringdaemon.feature.pools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ringdaemon.internal.Build;
import io.ringdaemon.model.Spread;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.http.Accounts;
import io.ringdaemon.whole.LoneDaemon;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Follows the links of the pages of pools and elections, as a browser behind a proxy does. */
@Tag("slow")
final class PoolPagesTest {
  private static final String POOL = "/api/v1/pools/meters";
  private static final String PREFIX = "/proxy";
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final Pattern LINK =
      Pattern.compile("<a [^>]*href=\"([^\"]*)\"[^>]*>(?:<bdi>)?([^<]*)<");

  /** A page, and the address that the browser shows. */
  private record Page(Site site, URI address, String html) {
    static Page open(Site site, String path) {
      TextResponse response = site.page(path);
      assertThat(response.status()).as(path).isEqualTo(200);
      return new Page(site, URI.create(PREFIX + path), response.body());
    }

    /** The pages behind all links with this text, which is HTML. */
    List<Page> behind(String text) {
      return LINK.matcher(html)
          .results()
          .filter(link -> link.group(2).equals(text))
          .map(link -> address.resolve(link.group(1).replace("&amp;", "&").split("#", -1)[0]))
          .map(target -> open(site, belowPrefix(target.toString())))
          .toList();
    }

    private static String belowPrefix(String target) {
      assertThat(target).startsWith(PREFIX + "/");
      return target.substring(PREFIX.length());
    }

    Page click(String text) {
      List<Page> pages = behind(text);
      assertThat(pages).as("links \"%s\" in %s", text, html).isNotEmpty();
      return pages.get(0);
    }
  }

  private final LoneDaemon node = new LoneDaemon();
  private final FakeService service = node.service();
  private Site operator;
  private Site reader;

  @BeforeEach
  void start() {
    node.runByItself();
    operator = node.site(service);
    reader = node.site(service, Accounts.parse("accounts", "reader anonymous"));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private void setList(List<?> items) {
    String json = JSON.writeValueAsString(Map.of("items", items));
    Map<String, String> headers = Map.of("content-type", "application/json");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> operator.ask("PUT", POOL, headers, json).status() == 200);
  }

  private static String worker(String id) {
    return POOL + "/workers/" + PercentEncoding.encode(id);
  }

  /** Renews until the worker holds so many items, and returns that answer. */
  private JsonNode hold(String path, String lease, int items) {
    AtomicReference<JsonNode> answer = new AtomicReference<>(JSON.createObjectNode());
    Map<String, Object> body = new HashMap<>(Map.of("incarnation", "i0", "lease", lease));
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> {
          body.put("seen", answer.get().path("version").asLong(0));
          TextResponse response =
              operator.postJson(path + "?wait=0s", JSON.writeValueAsString(body));
          answer.set(JSON.readTree(response.body()));
          return answer.get().path("hold").size() == items;
        });
    return answer.get();
  }

  @Test
  void theOverviewLeadsFromADeadHostToTheFormerWorkerAndLeaderWithTheCause() {
    String candidates = "/api/v1/elections/billing/candidates/";
    setList(IntStream.range(0, 600).mapToObj("meter-%03d"::formatted).toList());
    Instant began = node.world.now();
    hold(worker("early"), "5s", 600);
    hold(candidates + "first", "5s", 1);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> operator.get(POOL).body().contains("\"workers\":[]"));
    // These two may count as silent at any time, but they keep what they hold.
    hold(worker("late"), "10m", 600);
    hold(candidates + "second", "10m", 1);
    service.with(
        Views.applications(
            "cache", 1, Spread.HOSTS, "a@" + LoneDaemon.NAME)); // or it wouldn't be missed
    service.members.add(
        new MemberStatus(
            LoneDaemon.NAME, began, "", "dead", "", began, began, "", Build.parse(""), false));

    Page overview = Page.open(reader, "/");
    assertThat(overview.html).contains("600 items, 1 worker");
    Page gone = overview.click("Pool meters");
    assertThat(gone.html).contains("is no longer in the pool", "1–50 of 600");
    assertThat(gone.click("meter-007").html)
        .contains(">late</a>", "Ongoing")
        .containsPattern("early on \\S+ had it until [0-9:]+ UTC [^<]* Cause: lease ended");
    assertThat(overview.click("Election billing").html)
        .contains(">second<", "Ongoing")
        .containsPattern("first on \\S+ led until [0-9:]+ UTC [^<]* Cause: lease ended");

    Page pool = overview.click("meters");
    assertThat(pool.html).contains("lease ended: ", "taken", "from early");
    assertThat(pool.click("late").click("Next ›").html).contains("51–100 of 600", ">meter-050<");
    for (String search : List.of("late", "early")) {
      assertThat(Page.open(reader, "/pools/meters?q=" + search).html).contains("1–50 of 600");
    }
    assertThat(Page.open(reader, "/elections").click("billing").html).contains("Last terms");
    for (String missing :
        List.of("/pools/meters?worker=x", "/pools/meters?item=x", "/elections?election=x")) {
      assertThat(reader.page(missing).status()).isEqualTo(404);
    }
  }

  @Test
  void namesStayTextInLinks() {
    List<String> names =
        List.of("a/../b", "../..", "?x=1&item=y", "#top", "%41 +b", "<script>", "é");
    setList(names.stream().map(name -> Map.of("name", name, "data", "<i>" + name)).toList());
    String id = "../w?#%2F <script>";
    hold(worker(id), "10m", names.size());

    Page worker = Page.open(operator, "/pools/meters").click(html(id));
    for (String name : names) {
      Page item = worker.click(html(name));
      assertThat(item.html)
          .contains(html("<i>" + name) + "</pre>")
          .doesNotContain("<script>", "<i>");
      assertThat(item.click(html(id)).address).isEqualTo(worker.address);
    }
    assertThat(worker.html).doesNotContain("<script>");
  }

  private static String html(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
  }

  @Test
  void onlyOperatorsSeeDataAndErrorsAndNoLinkHasAPassword() {
    String failing = "rtsp://admin:secret-1@cam";
    String shown = "rtsp://admin:***@cam";
    setList(
        List.of(
            Map.of("name", failing, "data", "secret-north"),
            Map.of("name", "rtsp://admin:secret-2@cam", "data", "secret-south")));
    JsonNode answer = hold(worker("w"), "10m", 2);
    String failure =
        JSON.writeValueAsString(
            Map.of(
                "incarnation",
                "i0",
                "seen",
                answer.path("version").asLong(),
                "released",
                answer.path("hold"),
                "max",
                0, // so that the item gets no chance to recover
                "failed",
                Map.of(failing, "exit code 3: secret-error")));
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> {
          operator.postJson(worker("w") + "?wait=0s", failure);
          return reader.page("/pools/meters").body().contains("exit code 3");
        });

    Page pool = Page.open(reader, "/pools/meters");
    assertThat(pool.behind(shown))
        .hasSize(2)
        .allSatisfy(it -> assertThat(it.html).contains("Only operators").doesNotContain("secret-"));
    for (Page page : List.of(pool, pool.click("w"), Page.open(reader, "/"))) {
      assertThat(page.html).doesNotContain("secret-", "ring-daemon pool ");
    }
    assertThat(Page.open(reader, "/pools/meters?q=secret").behind(shown)).isEmpty();
    assertThat(reader.page("/pools/meters?item=" + PercentEncoding.encode(failing)).status())
        .isEqualTo(404);
    assertThat(Page.open(reader, "/health").click("See where and why").address)
        .isEqualTo(pool.address);
    assertThat(reader.get("/api/v1/health").body()).contains("why: ring-daemon pool meters");

    List<Page> items = Page.open(operator, "/pools/meters").behind(shown);
    assertThat(items.get(0).html).contains("secret-north", "secret-error");
    assertThat(items.get(1).html).contains("secret-south").doesNotContain("secret-error");
  }
}
