package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.LoopbackConfig;
import io.ringdaemon.Safety;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Site;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A daemon with the limited accounts of the team "shop", and another team whose names all contain
 * "payroll".
 */
@Tag("slow")
final class SharedClusterTest {
  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private static final String ACCOUNTS =
      """
      operator token admin  the-long-token-of-admin
      worker   token mail   the-long-token-of-mail
      worker   token mail   the-long-token-of-mail-rotated
      operator token shop   the-long-token-of-shop   prefixes=shop-,def
      reader   token viewer the-long-token-of-viewer prefixes=shop-
      """;

  /** Routes that check no credential. */
  private static final Pattern OPEN = Pattern.compile("GET /(live|ready|leader|owner)");

  /** Routes that name nothing, and are open to limited accounts. */
  private static final Pattern COMMON =
      Pattern.compile(
          "GET /(version|api|LICENSE|CHANGELOG.md|(clients/)?README.md|(problems|docs|assets)/.*|api/v1/(openapi.json|health|rings|jobs|pools|elections))|\\w+ /v1/(agent/self|status/leader|txn|session/(create|list|node/.*))");

  /** Routes that they may use with their own names. */
  private static final Pattern NAMED =
      Pattern.compile(
          "\\w+ /(api/v1/(jobs|pools|elections)/.*|api/v1/rings/\\{name}(/(instances|token-ranges|registrations|owners|shuffle|events|preview).*|/leader|/leader/resign)?|v1/kv/.*)");

  private static Daemon daemon;
  private static String payrollSession;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    Path accounts = Files.writeString(folder.resolve("http.auth"), ACCOUNTS);
    daemon =
        Startup.start(
            LoopbackConfig.of(
                folder,
                "one",
                "server.auth_file=" + accounts,
                "locks.enabled=true",
                "memberlist.cluster_label=a",
                "pools.fallback_urls=['http://127.0.0.1:1']",
                "pools.workers_may_create=true"),
            true);
    use("mail", "payroll");
    payrollSession =
        done("mail", "PUT /v1/session/create", "{'Name': 'payroll'}").path("ID").asString();
  }

  @AfterAll
  static void stop() {
    daemon.leave();
    daemon.awaitStop();
  }

  /** Returns the status, a space, and the body. Apostrophes in {@code json} stand for quotes. */
  private static String ask(String account, String request, String json, String accept)
      throws Exception {
    String[] words = request.split(" ", 2);
    HttpResponse<String> response =
        HTTP.send(
            HttpRequest.newBuilder(URI.create("http://" + daemon.httpAddress() + words[1]))
                .timeout(Duration.ofMinutes(2))
                .method(words[0], HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
                .header("Authorization", "Bearer the-long-token-of-" + account)
                .header("Accept", accept)
                .build(),
            HttpResponse.BodyHandlers.ofString());
    return response.statusCode() + " " + response.body();
  }

  private static String ask(String account, String request) throws Exception {
    return ask(account, request, "", "*/*");
  }

  /** Asks again while the daemon has no leader, as clients do. */
  private static String decided(String account, String request, String json) {
    return Awaitility.await()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofMinutes(2))
        .until(() -> ask(account, request, json, "*/*"), answer -> !answer.startsWith("5"));
  }

  private static JsonNode done(String account, String request, String json) {
    String answer = decided(account, request, json);
    assertThat(answer).as(request).startsWith("2");
    return JSON.readTree(answer.substring(4));
  }

  /** Takes part in one of each kind of work. */
  private static void use(String account, String name) {
    String lease = "{'incarnation': 'i', 'lease': '10m'}";
    done(account, "POST /api/v1/pools/" + name, "{'items': ['door']}");
    done(account, "POST /api/v1/pools/%s/workers/%s".formatted(name, account), lease);
    done(account, "POST /api/v1/elections/%s/candidates/%s".formatted(name, account), lease);
    done(
        account,
        "PUT /api/v1/rings/%s/registrations/%s".formatted(name, account),
        "{'incarnation': 'i', 'ttl': '10m', 'state': 'ACTIVE'}");
    done(account, "PUT /v1/kv/" + name, "value");
    assertThat(decided(account, "POST /api/v1/jobs/" + name + "/begin?every=24h", ""))
        .matches("(?s)(200|409) .*");
  }

  /** Those of openapi.json, and those of Consul's API, which it doesn't have. */
  static SortedSet<String> routes() {
    FakeService service = new FakeService();
    daemon.features().forEach(service::with);
    SortedSet<String> routes = new TreeSet<>(new Site(service).router.routes());
    done("shop", "GET /api/v1/openapi.json", "")
        .path("paths")
        .forEachEntry((path, methods) ->
            methods
                .propertyNames()
                .forEach(method -> routes.add(method.toUpperCase(Locale.ROOT) + " " + path)));
    assertThat(routes).contains("PUT /v1/txn", "POST /api/v1/leave");
    return routes;
  }

  private static String target(String route, String name) {
    return route
        .replace("{id...}", payrollSession)
        .replace("{node...}", "one")
        .replaceAll("\\{.*?}", name);
  }

  @ParameterizedTest
  @MethodSource("routes")
  void aLimitedAccountUsesOnlyItsOwnNames(String route) throws Exception {
    boolean forAll = OPEN.matcher(route).matches() || COMMON.matcher(route).matches();
    for (String accept : List.of("application/json", "text/html")) {
      String own = ask("shop", target(route, "shop-new"), "", accept);
      assertThat(own).doesNotContain("payroll", payrollSession);
      assertThat(own.startsWith("403 "))
          .as(own)
          .isEqualTo(!forAll && !NAMED.matcher(route).matches());
      if (!forAll) {
        assertThat(ask("shop", target(route, "payroll"), "", accept))
            .startsWith("403 ")
            .contains("The account shop is limited", "shop-");
      }
    }
    if (route.contains("{name}")) {
      assertThat(ask("shop", target(route, "default"))).as("a ring of daemons").startsWith("403 ");
    }
  }

  @Test
  void itWorksWithItsOwnNamesAsItsRoleAllows() throws Exception {
    use("shop", "shop-own");

    for (String kind : List.of("rings", "jobs", "pools", "elections")) {
      assertThat(ask("viewer", "GET /api/v1/" + kind))
          .contains("shop-own")
          .doesNotContain("payroll");
      assertThat(ask("mail", "GET /api/v1/" + kind)).contains("shop-own", "payroll");
    }
    assertThat(ask("viewer", "DELETE /api/v1/pools/shop-own")).startsWith("403 ").contains("role");
  }

  @Test
  void treesTransactionsAndSessionsEndAtItsLimit() throws Exception {
    String session = done("shop", "PUT /v1/session/create", "").path("ID").asString();
    assertThat(done("shop", "PUT /v1/kv/shop-lock?acquire=" + session, "").asBoolean()).isTrue();
    done("shop", "PUT /v1/session/renew/" + session, "");
    assertThat(ask("shop", "GET /v1/kv/shop-?recurse")).contains("shop-lock");
    assertThat(ask("mail", "GET /v1/session/list?index=1")).contains(session, payrollSession);
    assertThat(ask("shop", "GET /v1/session/list?index=1"))
        .contains(session)
        .doesNotContain(payrollSession);

    for (String request :
        List.of(
            "GET /v1/kv/?keys",
            "GET /v1/kv/sh?recurse&stale",
            "DELETE /v1/kv/?recurse",
            "PUT /v1/kv/shop-b?acquire=" + payrollSession)) {
      assertThat(ask("shop", request)).as(request).startsWith("403 Permission denied");
    }
    for (String second :
        List.of(
            "'Verb': 'get', 'Key': 'payroll'",
            "'Verb': 'delete-tree'",
            "'Verb': 'get', 'Key': 'shop-a', 'key': 'payroll'")) {
      assertThat(
              decided(
                  "shop",
                  "PUT /v1/txn",
                  "[{'KV': {'Verb': 'set', 'Key': 'shop-a'}}, {'KV': {" + second + "}}]"))
          .startsWith("403 ");
    }
    assertThat(ask("shop", "GET /v1/kv/shop-a")).startsWith("404");
  }

  @Test
  void aWorkerIsToldTheLabelThatAStandInChecks() {
    String renewal = "POST /api/v1/elections/away/candidates/c";
    String body = "{'incarnation': 'i', 'lease': '10m'%s}";
    String host = done("mail", renewal, body.formatted("")).at("/fallback/host").asString();
    String throughStandIn = body.formatted(", 'fallback': '" + host + "'");

    done("mail", renewal, throughStandIn);
    assertThat(decided("mail", renewal, throughStandIn.replace("cluster=61/", "cluster=62/")))
        .startsWith("409 ")
        .contains("other-cluster");
  }

  private static List<String> notices(String name) {
    return done("admin", "GET /api/v1/health", "").findParents("what").stream()
        .filter(it -> it.path("level").asString().equals("notice"))
        .map(it -> it.path("what").asString())
        .filter(it -> it.contains(name))
        .toList();
  }

  @Test
  void twoAccountsUnderOneNameAreANoticeButTwoTokensOfOneAccountAreNot() {
    use("mail", "shop-both");
    use("mail-rotated", "shop-both");
    assertThat(notices("shop-both")).isEmpty();

    use("shop", "shop-both");
    assertThat(notices("shop-both"))
        .containsExactlyInAnyOrder(
            "Several accounts use the job shop-both: mail and shop.",
            "Several accounts use the election shop-both: mail and shop.",
            "Several accounts use the pool shop-both: mail and shop.",
            "Several accounts use the ring shop-both: that of mail and that of shop.");
  }

  @Test
  void aServiceThatOnlyWaitsCountsAsAnAccountToo() {
    String job = "POST /api/v1/jobs/shop-service/";
    done("mail", job + "begin?holder=a&lease=20s", "");

    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .untilAsserted(() -> {
          done("mail", job + "renew?holder=a", "");
          Safety.check(
              () -> assertThat(ask("shop", job + "begin?holder=b&wait=0s")).startsWith("409 "));
          assertThat(notices("shop-service")).hasSize(1);
        });
  }

  @Test
  void aWorkerWhoseItemsShareNothingWithTheListIsANotice() {
    String create = "POST /api/v1/pools/devices";
    use("mail", "devices");
    done("mail", create, "{'items': ['rtsp://me:secret@meter']}");
    assertThat(notices("devices"))
        .singleElement()
        .asString()
        .contains("has none, such as rtsp://")
        .doesNotContain("secret");

    done("mail", create, "{'items': ['meter', 'door']}");
    assertThat(notices("devices")).isEmpty();

    done("mail", create, "{'items': ['meter']}");
    done("mail", "DELETE /api/v1/pools/devices/workers/mail?incarnation=i", "");
    assertThat(notices("devices")).isEmpty();
  }

  @Test
  void pausesAndChangesOfAListNameTheAccount() throws Exception {
    String admin = "admin (operator) from 127.0.0.1";
    use("mail", "edited");
    done("admin", "PUT /api/v1/pools/edited", "{'items': ['gate']}");
    done("admin", "POST /api/v1/jobs/edited/pause", "");

    assertThat(ask("mail", "GET /api/v1/pools/edited/events"))
        .contains(
            "1 added (gate), 1 removed (door), 0 with other data; by " + admin, "by mail (worker)");
    assertThat(notices("edited"))
        .singleElement()
        .asString()
        .containsPattern("^The job edited was paused at .* UTC \\(.* ago\\) by ")
        .endsWith(admin + ".");
    assertThat(ask("mail", "GET /metrics"))
        .contains("ring_daemon_job_paused_timestamp_seconds{by=\"" + admin + "\",name=\"edited\"}");
    assertThat(daemon.snapshot().featureProblems())
        .filteredOn(it -> it.what().contains("was paused"))
        .noneMatch(Finding::needsAttention);

    done("admin", "POST /api/v1/jobs/edited/resume", "");
    assertThat(notices("edited")).isEmpty();
  }

  @Test
  void itGetsTheManualAndTheStatusOfItsOwnThings() throws Exception {
    use("shop", "shop-status");
    for (String name : List.of("shop-failing", "payroll-failing")) {
      done("admin", "POST /api/v1/jobs/" + name + "/fail?holder=a&every=1h&exit_code=1", "");
      done("admin", "PUT /api/v1/pools/" + name, "{'items': ['door']}");
    }

    assertThat(ask("viewer", "GET /api/v1/health"))
        .contains(
            "has a leader",
            "failing: shop-failing",
            "The pool shop-failing has 1 item without",
            "elections: shop-",
            "\"ring\":\"shop-status\"")
        .doesNotContain("payroll", "default");
    assertThat(ask("viewer", "GET /docs/security.md"))
        .contains("Share a cluster")
        .doesNotContain("payroll", "badge");
  }

  @Test
  void aForgottenPrefixIsNamedUntilTheJobIsRenamedOrRemoved() throws Exception {
    for (String job : List.of("renamed", "dropped")) {
      assertThat(ask("shop", "POST /api/v1/jobs/" + job + "/begin?every=1h")).startsWith("403");
    }
    Awaitility.await()
        .untilAsserted(() ->
            assertThat(daemon.snapshot().featureProblems())
                .filteredOn(it -> it.what().contains("dropped"))
                .singleElement()
                .asString()
                .contains("the account shop", "begin with \"shop-\"")
                .doesNotContain("root"));

    done("shop", "POST /api/v1/jobs/shop-renamed/begin?every=1h", "");
    done("admin", "DELETE /api/v1/jobs/dropped", "");

    Awaitility.await()
        .untilAsserted(() ->
            assertThat(ask("admin", "GET /api/v1/health")).doesNotContain(" renamed", "dropped"));
  }

  @Test
  void aWitnessTellsALimitedAccountThatThereIsNoLeader(@TempDir Path folder) throws Exception {
    int port = FreePorts.one();
    Daemon witness =
        Startup.start(
            LoopbackConfig.of(
                folder,
                "witness",
                "server.auth_file=" + Files.writeString(folder.resolve("http.auth"), ACCOUNTS),
                "memberlist.bind_port=" + port,
                "rings.default.register=false",
                "rings.default.leader_election.voters=['127.0.0.1:%d', '127.0.0.1:%d', '127.0.0.1:%d']"
                    .formatted(port, FreePorts.one(), FreePorts.one())),
            true);
    try {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("http://" + witness.httpAddress() + "/api/v1/health"))
              .timeout(Duration.ofMinutes(2))
              .header("Authorization", "Bearer the-long-token-of-viewer")
              .build();
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() ->
              witness.clusterTrouble().isEmpty()
                  && !witness.ring("default").orElseThrow().voters().isEmpty());

      assertThat(HTTP.send(request, HttpResponse.BodyHandlers.ofString()).body())
          .contains("sees no leader");
    } finally {
      witness.leave();
      witness.awaitStop();
    }
  }
}
