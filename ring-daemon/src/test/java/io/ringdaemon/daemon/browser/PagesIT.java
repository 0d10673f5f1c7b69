package io.ringdaemon.daemon.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.feature.pairs.WriteRequests;
import io.ringdaemon.feature.pairs.WriteRequests.Series;
import io.ringdaemon.web.browser.Chromium;
import io.ringdaemon.web.browser.Chromium.Mode;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The pages of three real voters with all kinds of work, in Chromium; only with the profile {@code
 * browser}. The second daemon has accounts, so the browser is a reader there.
 */
@Tag("slow")
class PagesIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final List<String> OF_WORK =
      List.of(
          "/jobs",
          "/jobs?job=backup",
          "/pools",
          "/pools/cameras",
          "/pools/cameras?item=door",
          "/elections",
          "/elections?election=billing",
          "/locks",
          "/targets",
          "/ha");
  private static final List<String> OF_HOSTS =
      List.of("/", "/ring", "/ring?instance=host-1", "/memberlist", "/health");

  @TempDir Path folder;
  private Cluster cluster;
  private Chromium chromium;
  private DaemonProcess first;
  private final int proxy = DaemonProcess.freePort();
  private final List<String> sessions = new ArrayList<>();

  @Test
  void everyPageCanBeUsedAndTellsWhatItKnows() throws Exception {
    PlaywrightAssertions.setDefaultAssertionTimeout((double) SOON.toMillis());
    try (Cluster started = new Cluster(folder);
        Chromium browser = new Chromium()) {
      cluster = started;
      chromium = browser;
      startHosts();
      startWork();

      aReaderTabsThroughEveryPage();
      anOperatorFindsATarget();
      anOperatorPausesAndRemovesJobs();
      anOperatorDestroysASessionByKeyboard();
      anOperatorTypesTheNameOfAReplica();
      aRestartedDaemonListsTheHostThatIsDown();
      withoutALeaderNothingIsGreen();
      assertThat(chromium.complaints).isEmpty();
    }
  }

  private void startHosts() throws Exception {
    List<Integer> ports = IntStream.range(0, 3).mapToObj(i -> DaemonProcess.freePort()).toList();
    List<String> voters = ports.stream().map(it -> "127.0.0.1:" + it).toList();
    Path targets =
        Files.writeString(
            folder.resolve("targets.json"),
            IntStream.range(0, 10_000)
                .mapToObj("\"node-%d:9100\""::formatted)
                .collect(Collectors.joining(",", "[{\"targets\": [", "]}]")));
    Path accounts = Files.writeString(folder.resolve("accounts"), "reader anonymous\n");
    for (int i = 0; i < 3; i++) {
      List<String> options =
          new ArrayList<>(
              List.of(
                  "--set=rings.default.leader_election.voters=" + voters,
                  "--set=locks.enabled=true",
                  "--set=targets.nodes.files=['%s']".formatted(targets),
                  "--set=ha={enabled: true, listen_address: '127.0.0.1:%d', forward_to: ['http://127.0.0.1:%d']}"
                      .formatted(
                          i == 0 ? proxy : DaemonProcess.freePort(), DaemonProcess.freePort())));
      voters.forEach(it -> options.add("--join=" + it));
      if (i == 1) {
        options.add("--set=server.auth_file=" + accounts);
      }
      cluster.add("host-" + (i + 1), ports.get(i), options);
    }
    first = cluster.node("host-1");
    cluster.settled(cluster.nodes, SOON);
  }

  private String send(String method, String path, String body) {
    return cluster
        .await(
            SOON,
            method + " " + path,
            () ->
                first.ask(first.to(path).method(method, HttpRequest.BodyPublishers.ofString(body))),
            answer -> answer.filter(it -> it.statusCode() == 200).isPresent())
        .orElseThrow()
        .body();
  }

  private void startWork() {
    for (String job : List.of("backup", "cleanup", "report")) {
      send("POST", "/api/v1/jobs/" + job + "/begin?every=24h&now=true", "");
    }
    send("PUT", "/api/v1/pools/cameras", "{\"items\": [\"door\"]}");
    String lease = "{\"incarnation\": \"i\", \"lease\": \"10m\"}";
    send("POST", "/api/v1/pools/cameras/workers/viewer", lease);
    send("POST", "/api/v1/elections/billing/candidates/shop", lease);
    for (String key : List.of("mail", "print")) {
      String created =
          send(
              "PUT",
              "/v1/session/create",
              "{\"Name\": \"Consul API Lock\", \"TTL\": \"1h\", \"Checks\": []}");
      sessions.add(DaemonProcess.JSON.readTree(created).path("ID").asString());
      send("PUT", "/v1/kv/%s?acquire=%s".formatted(key, sessions.get(sessions.size() - 1)), "");
    }
    byte[] samples =
        WriteRequests.compressed(
            Series.of(
                System.currentTimeMillis(),
                "__name__",
                "up",
                "__replica__",
                "a",
                "cluster",
                "prod"));
    cluster.until(
        SOON,
        "a replica is elected",
        () -> {
          first.ask(
              HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + proxy + "/api/v1/write"))
                  .header("Content-Type", "application/x-protobuf")
                  .header("Content-Encoding", "snappy")
                  .POST(HttpRequest.BodyPublishers.ofByteArray(samples)));
          return cluster.node("host-3").page("/ha").contains("prod");
        });
  }

  private Page open(Mode mode, String host) {
    return chromium.open(mode, "http://127.0.0.1:" + cluster.node(host).httpPort);
  }

  private static Locator row(Page page, String text) {
    return page.locator("tbody tr", new Page.LocatorOptions().setHasText(text));
  }

  private static void tabTo(Page page, Locator wanted) {
    for (int i = 0; i < 100 && !(Boolean) wanted.evaluate("it => it.matches(':focus')"); i++) {
      page.keyboard().press("Tab");
    }
    assertThat(wanted).isFocused();
  }

  /** The footer has the time of the last update. */
  private static void awaitUpdate(Page page) {
    Locator time = page.locator("footer time");
    assertThat(time).not().hasText(time.textContent());
  }

  private void aReaderTabsThroughEveryPage() {
    Page page = open(Mode.PHONE, "host-2");
    for (String path : Stream.concat(OF_HOSTS.stream(), OF_WORK.stream()).toList()) {
      assertThat(page.navigate(path).status()).as(path).isEqualTo(200);
      Locator last = page.locator("footer a");
      tabTo(page, page.locator("header nav a").last());
      last.focus();
      awaitUpdate(page);
      assertThat(last).isFocused();
      assertThat(page.locator("form[method=post] button, .danger")).hasCount(0);
      assertThat(page.getByText("Delete")).hasCount(0);
      assertThat(Chromium.width(page)).as(path).isLessThanOrEqualTo(390);
    }
    page.navigate("/ring?confirm=host-1");
    assertThat(page.locator("main")).containsText("Sign in to");
    assertThat(page.locator("main button")).hasCount(0);
    page.context().close();
  }

  private void anOperatorFindsATarget() throws Exception {
    Page page = open(Mode.WIDE, "host-1");
    page.navigate("/targets");
    page.keyboard().press("/");
    page.keyboard().type("NODE-9876:");
    awaitUpdate(page);
    page.keyboard().press("Enter");

    assertThat(page.locator("#targets tbody tr")).hasCount(1);
    cluster.until(
        SOON,
        "the server that the page names gets the target",
        () -> {
          String server = row(page, "node-9876:9100").locator("td").first().innerText();
          return server.startsWith("host-")
              && cluster
                  .node(server)
                  .page("/api/v1/rings/default/targets/nodes")
                  .contains("node-9876:");
        });
    assertThat(chromium.faults(Mode.WIDE, page)).isEmpty();
    page.context().close();
  }

  private String statusOf(String job) throws InterruptedException {
    return first.json("/api/v1/jobs/" + job).path("status").asString();
  }

  private void anOperatorPausesAndRemovesJobs() throws Exception {
    Page page = open(Mode.NO_SCRIPT, "host-1");
    page.navigate("/jobs?q=host-1");
    double before = row(page, "report").locator("button").boundingBox().y;
    row(page, "cleanup").getByText("Pause").click();
    assertThat(page.locator(".outcome")).containsText("The job cleanup was paused.");
    assertThat(page.locator("#q")).hasValue("host-1");
    page.waitForLoadState();
    assertThat(row(page, "report").locator("button").boundingBox().y).isEqualTo(before);
    page.context().close();

    page = open(Mode.WIDE, "host-1");
    page.navigate("/jobs");
    row(page, "report").locator("button").dblclick();
    assertThat(row(page, "report")).containsText("Resume");
    assertThat(List.of(statusOf("backup"), statusOf("cleanup"), statusOf("report")))
        .containsExactly("healthy", "paused", "paused");
    assertThat(chromium.faults(Mode.WIDE, page)).isEmpty();
    Chromium.shoot(page, "jobs-paused");
    page.context().close();

    page = open(Mode.PHONE, "host-1");
    page.navigate("/jobs?job=report");
    page.locator("a.danger").click();
    assertThat(page.locator(".verdict")).containsText("This deletes the history of report");
    page.locator("button.danger").click();
    assertThat(page.locator(".outcome")).containsText("The job report was removed.");
    assertThat(page.locator("tbody th a")).hasText(new String[] {"backup", "cleanup"});
    Chromium.shoot(page, "jobs-removed-phone");
    page.context().close();
  }

  private void anOperatorDestroysASessionByKeyboard() throws Exception {
    Page page = open(Mode.WIDE, "host-1");
    page.navigate("/locks");
    assertThat(page.locator("#keys").locator(row(page, "print"))).containsText(sessions.get(1));
    tabTo(page, row(page, "print").locator("a.danger"));
    send("PUT", "/v1/session/create", "{\"Name\": \"Another\", \"Checks\": []}");
    assertThat(page.locator("#sessions tbody tr")).hasCount(3);
    Chromium.shoot(page, "locks");
    page.keyboard().press("Enter");

    assertThat(page.locator(".verdict")).containsText("This releases print.");
    tabTo(page, page.locator("button.danger"));
    page.keyboard().press("Enter");

    assertThat(page.locator(".outcome")).containsText(sessions.get(1) + " was destroyed.");
    assertThat(first.page("/v1/session/list"))
        .contains(sessions.get(0))
        .doesNotContain(sessions.get(1));
    page.context().close();
  }

  private void anOperatorTypesTheNameOfAReplica() {
    Page page = open(Mode.WIDE, "host-3");
    page.navigate("/ha");
    page.getByLabel("Replica").fill("mistyped");
    page.keyboard().press("Tab");
    awaitUpdate(page);
    page.keyboard().press("Enter");

    assertThat(page.locator(".outcome")).containsText("mistyped was elected");
    assertThat(row(page, "prod"))
        .containsText(Pattern.compile("mistyped\\s*(Not known yet|Silent|Not stored)"));
    Chromium.shoot(page, "pairs");
    page.context().close();
  }

  private void aRestartedDaemonListsTheHostThatIsDown() throws Exception {
    cluster.node("host-3").kill();
    Page page = open(Mode.WIDE, "host-1");
    first.kill();
    first.start();
    cluster.until(SOON, "it answers", () -> first.status("/live") == 200);
    for (String path : Stream.concat(OF_HOSTS.stream(), OF_WORK.stream()).toList()) {
      assertThat(page.navigate(path).status()).as(path).isIn(200, 404, 503);
      assertThat(page.locator("main").innerText()).doesNotContain("members are up.\n", "only node");
    }

    page.navigate("/memberlist");
    assertThat(row(page, "host-3")).containsText("Down");
    assertThat(row(page, "host-3").getByText("What to do")).isVisible();
    assertThat(page.locator(".verdict .what")).containsText("host-3 is down.");
    assertThat(first.json("/api/v1/members").toString()).contains("host-3");
    Chromium.shoot(page, "members-after-restart");
    page.navigate("/ring");
    row(page, "host-3").getByText("Forget…").click();
    assertThat(page.locator(".verdict")).containsText("voter");
    page.context().close();
  }

  private void withoutALeaderNothingIsGreen() {
    Page page = open(Mode.WIDE, "host-1");
    cluster.node("host-2").kill();
    page.navigate("/ring");
    assertThat(page.locator(".verdict")).containsText("No leader for");
    for (String path : OF_WORK) {
      assertThat(page.navigate(path).status()).as(path).isEqualTo(200);
      assertThat(page.locator("main :is(.verdict, .health).well").count()).as(path).isZero();
      assertThat(page.locator(".verdict").innerText()).as(path).contains("may be out of date");
    }
    for (String path : List.of("/", "/ring", "/memberlist", "/health")) {
      page.navigate(path);
      assertThat(page.locator("main :is(.verdict, .card).well").count()).as(path).isZero();
      Chromium.shoot(page, "no-leader-" + path.substring(1));
    }
    page.context().close();
  }
}
