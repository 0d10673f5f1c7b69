package io.ringdaemon.feature.targets;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.SteppedLoop;
import io.ringdaemon.daemon.config.TargetsConfig;
import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

public class TargetsTest {
  private static final String PATH = "/api/v1/rings/default/targets/node";
  private static final String ALONE = "a:ACTIVE:2000000000";
  private static final String TWO = ALONE + " b:ACTIVE:4000000000";

  private static final long FETCHING = 1;
  private static final long STOPPED = 2;

  @TempDir Path folder;
  private final SteppedLoop loop = new SteppedLoop();
  private final AtomicLong freeMemory = new AtomicLong(30 << 20);
  private Executor urls = Runnable::run;
  private TargetList list;
  private Site site;

  /** With a list "node" of one target. */
  public static Feature feature(Path folder) throws IOException {
    TargetsTest test = new TargetsTest();
    test.folder = folder;
    test.start("address");
    test.write("a.yml", "- targets: [x]");
    test.after(61, ALONE);
    return new Targets(List.of(test.list), () -> {});
  }

  private void start(String key, String... addresses) {
    var config =
        new TargetsConfig(
            "", List.of(folder + "/*.json", folder + "/*.yml"), List.of(addresses), key);
    list =
        new TargetList(
            "node",
            new Sources(config, freeMemory, read -> urls.execute(read)),
            loop.world(),
            "a",
            Views.ring("default", 3, ""));
    site = new Site(new FakeService().with(new Targets(List.of(list), () -> {})));
  }

  private void write(String name, String text) throws IOException {
    Files.writeString(folder.resolve(name), text);
  }

  private TextResponse after(int seconds, String ring) {
    loop.standStill(Duration.ofSeconds(seconds));
    list.sources.refresh(loop.nanoTime());
    list.update(Views.ring("default", 3, ring));
    return site.get(PATH);
  }

  @Test
  void portsThatFollowEachOtherAreSpreadOverTheServers() throws IOException {
    start("address");
    for (int port = 9100; port < 9110; port++) {
      write(port + ".yml", "- targets: ['10.0.0.1:" + port + "']");
    }

    after(61, TWO);

    assertThat(list.owned()).isBetween(2, 8);
  }

  @Test
  void labelsAreKeptAsTheyAreWritten() throws IOException {
    start("address");
    write(
        "a.yml",
        "\uFEFF- targets: [x:1, 'y\"']\r\n  labels: &all {version: 1.10, rack: 010, on: true, city: Köln, none: }\r\n- labels: *all\r\n  targets: [z]\r\n- targets:\r\n");
    write("empty.yml", "# none yet\n");
    assertThat(after(61, ALONE).body().replace('"', '\''))
        .isEqualTo(
            "[{'labels':{'version':'1.10','rack':'010','on':'true','city':'Köln','none':'','__meta_filepath':'"
                + folder
                + "/a.yml'},'targets':['x:1','y\\'','z']}]\n");
    assertThat(list.problems()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "[{\"targets\": [\"y\"",
        "{}",
        "[{\"target\": []}]",
        "[{\"targets\": \"yy\"}]",
        "[] []"
      })
  void aBrokenFileKeepsItsTargetsAndARemovedOneDoesNot(String broken) throws IOException {
    start("address");
    write("a.json", "[{\"targets\": [\"x:1\"]}]");
    after(61, ALONE);
    write("a.json", broken);
    assertThat(after(1, ALONE).body()).contains("x:1");
    assertThat(site.get("/api/v1/health").body()).contains("a.json: line 1");
    Files.delete(folder.resolve("a.json"));
    assertThat(after(1, ALONE).body()).isEqualTo("[]\n");
  }

  @ParameterizedTest
  @CsvSource({"a.json, ISO-8859-2", "a.yml, ISO-8859-2", "a.json, UTF-16LE", "a.yml, UTF-16BE"})
  void noEncodingIsGuessed(String file, Charset withoutMark) throws IOException {
    start("address");
    String text = "[{\"targets\": [\"x\"], \"labels\": {\"city\": \"Łódź\"}}]";
    Files.writeString(folder.resolve(file), text, StandardCharsets.UTF_16);
    assertThat(after(61, ALONE).body()).contains("Łódź");

    Files.writeString(folder.resolve(file), text, withoutMark);
    assertThat(after(1, ALONE).body()).contains("Łódź");
    assertThat(list.problems()).singleElement().asString().contains(file, "save it as UTF-8");
  }

  @ParameterizedTest
  @CsvSource({
    "Prometheus/2.53.0, '', false",
    "curl/8.0, '', false",
    "Prometheus/3.5.0, '', true",
    "Go-http-client/1.1, '', true",
    "Alloy/v1, ?utf8=true, true"
  })
  void aLabelNameReachesOnlyServersThatAcceptIt(String agent, String query, boolean accepts)
      throws IOException {
    start("address");
    long all = freeMemory.get();
    write("a.yml", "- targets: [old]");
    write("b.yml", "- targets: [other]");
    after(61, ALONE);
    write("a.yml", "\n- {targets: [new], labels: {team-name: db}}");
    after(1, ALONE);

    assertThat(site.ask("GET", PATH + query, Map.of("user-agent", agent), "").body())
        .contains("\"other\"", accepts ? "team-name" : "\"old\"")
        .doesNotContain(accepts ? "\"old\"" : "team-name");
    assertThat(list.problems())
        .hasSize(accepts ? 0 : 1)
        .allMatch(it -> it.contains("a.yml: line 2") && it.contains("team-name"));
    Files.delete(folder.resolve("a.yml"));
    Files.delete(folder.resolve("b.yml"));
    after(1, ALONE);
    assertThat(freeMemory).hasValue(all);
  }

  @Test
  void aSecondDocumentIsReportedAndABrokenFileDelaysNoStart() throws IOException {
    start("address");
    write("a.yml", "- targets: [x]\n---\n- targets: [y]");
    write("b.yml", "- targets: [y]\n\tlabels: {}");

    assertThat(after(1, TWO).status()).isEqualTo(200);
    assertThat(after(1, ALONE).body()).contains("\"x\"").doesNotContain("\"y\"");
    assertThat(String.join("\n", list.problems()))
        .contains("a.yml: all after the first YAML document", "b.yml: line 2", "TAB");
  }

  @Test
  void aliasesTakeNoMoreThanTheLimitOfMemory() throws IOException {
    start("address");
    write(
        "a.yml", "- targets: &a [" + "x,".repeat(1_000) + "]\n" + "- targets: *a\n".repeat(1_000));
    freeMemory.set(1 << 20);

    assertThat(after(61, ALONE).body()).contains("-Xmx");
    assertThat(freeMemory).hasValue(1 << 20);
  }

  @Test
  void aUrlThatIsBeingReadDelaysNoFile() throws IOException {
    List<Runnable> reads = new ArrayList<>();
    urls = reads::add;
    start("address", "http://127.0.0.1:1/never-asked");
    write("a.yml", "- targets: [x]");
    assertThat(after(1, TWO).status()).as("the server keeps the URL's targets").isEqualTo(503);
    assertThat(after(60, ALONE).body()).contains("\"x\"");

    write("a.yml", "- targets: [changed]");

    assertThat(after(30, ALONE).body()).contains("changed");
    assertThat(reads).hasSize(1);
  }

  @Test
  void targetsThatAreReplacedRefusedOrRemovedGiveTheirMemoryBack() throws IOException {
    start("address");
    long all = freeMemory.get();
    write("a.yml", "- targets: [x, y, z]");
    after(61, ALONE);
    long others = freeMemory.getAndSet(0);

    write("a.yml", "- targets: [a, b, c, d, e, f]");
    assertThat(after(1, ALONE).body()).as("no room").contains("\"x\"");
    write("a.yml", "- targets: [smaller]");
    assertThat(after(1, ALONE).body()).contains("smaller");
    assertThat(list.problems()).isEmpty();
    Files.delete(folder.resolve("a.yml"));
    after(1, ALONE);

    assertThat(freeMemory).hasValue(all - others);
  }

  @Test
  void aFolderThatIsGoneForAWhileKeepsItsTargets(@TempDir Path elsewhere) throws IOException {
    start("address");
    write("a.yml", "- targets: [x]");
    after(1, TWO);

    Files.move(folder, elsewhere.resolve("moved"));
    assertThat(after(1, ALONE).body()).as("also just after the start").contains("\"x\"");
    Files.move(elsewhere.resolve("moved"), folder);
    after(1, ALONE);

    assertThat(list.problems()).isEmpty();
  }

  @Test
  void aServerScrapesWhileItAsksAndGetsTargets() throws IOException {
    start("address");
    write("a.yml", "- targets: [x]");
    after(61, ALONE);
    loop.standStill(Duration.ofMinutes(4));
    assertThat(list.isScrapedHere()).as("it stopped asking").isFalse();

    after(1, ALONE);
    assertThat(list.isScrapedHere()).isTrue();
    assertThat(list.unscraped()).isEmpty();

    after(1, "b:ACTIVE:4000000000");
    assertThat(list.isScrapedHere()).as("it handed over").isFalse();
    assertThat(list.moves()).hasSize(1);
    loop.standStill(Duration.ofHours(1));
    assertThat(list.moves()).isEmpty();
  }

  /** Lets time pass without a request, while the daemon of b announces {@code ofB}. */
  private int ownedAfter(int seconds, long ofB) {
    return ownedAfter(seconds, Map.of(list.fetches.component(), ofB));
  }

  private int ownedAfter(int seconds, Map<Long, Long> versionsOfB) {
    loop.standStill(Duration.ofSeconds(seconds));
    Ring ring = Views.ring("default", 3, TWO);
    Instance b = ring.instance("b").orElseThrow();
    var announced = b.desc().withVersions(versionsOfB);
    list.sources.refresh(loop.nanoTime());
    list.update(
        ring.next(
            "next",
            ring.asOf(),
            List.of(
                ring.instance("a").orElseThrow(),
                new Instance(announced, announced.tokens(), b.health(), ring.asOf(), false))));
    return list.owned();
  }

  private int fetch(String interval) {
    var headers = Map.of("x-prometheus-refresh-interval-seconds", interval);
    return new JsonMapper()
        .readTree(site.ask("GET", PATH, headers, "").body())
        .at("/0/targets")
        .size();
  }

  private int startWithTwentyTargets(long ofB) throws IOException {
    start("address");
    write("a.yml", "- targets: " + IntStream.range(0, 20).mapToObj(i -> "h" + i).toList());
    int share = ownedAfter(1, ofB);
    assertThat(share).isBetween(1, 19);
    return share;
  }

  @ParameterizedTest
  @CsvSource({"0.5, 180", "10, 180", "60, 185", "600, 1805", "nonsense, 185"})
  void aServerLosesItsTargetsAfterThreeRefreshesAndThreeMinutes(String interval, int seconds)
      throws IOException {
    int share = startWithTwentyTargets(FETCHING);
    fetch(interval);

    assertThat(ownedAfter(seconds, FETCHING)).isEqualTo(share);
    assertThat(site.get("/api/v1/health").body()).doesNotContain("targets_unscraped");
    assertThat(ownedAfter(1, FETCHING)).isZero();
    assertThat(list.moves()).singleElement().returns(share, Shares.Move::count);
    assertThat(list.unscraped()).isEmpty();
    assertThat(site.get("/api/v1/health").body()).contains("Other servers scrape its targets");

    assertThat(fetch(interval)).as("they return with its first request").isEqualTo(share);
    assertThat(site.get("/api/v1/health").body()).doesNotContain("targets_unscraped");
  }

  @Test
  void targetsMoveOnlyToAServerThatFetches() throws IOException {
    int share = startWithTwentyTargets(STOPPED);
    assertThat(fetch("10")).isEqualTo(20);
    assertThat(site.page("/targets").body()).contains("Not scraping");

    assertThat(ownedAfter(200, STOPPED)).isEqualTo(share);
    assertThat(ownedAfter(1, 0)).as("nothing is known of b").isEqualTo(share);
    assertThat(list.unscraped()).hasSize(share);
  }

  @Test
  void neitherALookAtTheListNorAFasterJobChangesTheWait() throws IOException {
    int share = startWithTwentyTargets(FETCHING);
    fetch("600");
    fetch("10");
    assertThat(ownedAfter(1800, FETCHING)).isEqualTo(share);

    assertThat(ownedAfter(10, FETCHING)).isZero();
    assertThat(site.get(PATH).body()).isEqualTo("[]\n");
  }

  @Test
  void aDaemonThatHasStartedExpectsTheIntervalOfTheOtherServers() throws IOException {
    long everyTenMinutes = 600 << 2 | FETCHING;
    int share = startWithTwentyTargets(everyTenMinutes);

    assertThat(ownedAfter(1800, everyTenMinutes)).isEqualTo(share);
    assertThat(ownedAfter(10, everyTenMinutes)).isZero();
  }

  /** What a daemon announces that has these targets in a file of another name. */
  private Map<Long, Long> announcementOf(String targets) throws IOException {
    TargetsTest other = new TargetsTest();
    other.folder = Files.createTempDirectory(folder, "other");
    other.start("address");
    other.write("other.yml", "- targets: " + targets);
    other.after(1, TWO);
    return Map.of(
        InstanceDesc.RING_DAEMON,
        ProtocolLevel.latest().number(),
        list.differences.component(),
        other.list.differences.announcement());
  }

  private String healthAfter(int seconds, Map<Long, Long> versionsOfB) {
    ownedAfter(seconds, versionsOfB);
    fetch("60");
    return site.get("/api/v1/health").body();
  }

  @ParameterizedTest
  @CsvSource({"'[x, y]', 2 targets", "'[x, y, other]', 3 targets", "'[]', 0 targets"})
  void aListThatDiffersFromAnotherHostsForAMinuteIsAProblem(String theirs, String count)
      throws IOException {
    start("address");
    write("a.yml", "- targets: [x, y, z]");
    assertThat(healthAfter(1, announcementOf(theirs))).doesNotContain("targets_unscraped");
    assertThat(healthAfter(59, announcementOf(theirs))).doesNotContain("targets_unscraped");

    assertThat(healthAfter(1, announcementOf(theirs)))
        .contains("targets_unscraped", "It has 3 targets here", "b (" + count + ")");
    assertThat(site.page("/targets").body()).contains("differs between hosts");

    assertThat(healthAfter(1, announcementOf("[z, y, x]"))).doesNotContain("targets_unscraped");
  }

  @Test
  void listsThatBothKeepChangingAreNoProblemButOneThatStaysBehindIs() throws IOException {
    start("address");
    for (int round = 0; round < 6; round++) {
      write("a.yml", "- targets: [%s]".formatted("x".repeat(round + 2)));
      assertThat(healthAfter(30, announcementOf("[%s]".formatted("x".repeat(round + 1)))))
          .doesNotContain("targets_unscraped");
    }
    write("a.yml", "- targets: [new]");
    assertThat(healthAfter(60, announcementOf("[xxxxxx]"))).contains("differs between hosts");
  }

  @Test
  void aHostWithoutTheListIsAProblemUnlessItsReleaseAnnouncesNone() throws IOException {
    start("address");
    write("a.yml", "- targets: [x]");
    long level = ProtocolLevel.RELEASE_0_13.number();
    healthAfter(1, Map.of(InstanceDesc.RING_DAEMON, level - 1));
    assertThat(healthAfter(60, Map.of(InstanceDesc.RING_DAEMON, level - 1)))
        .doesNotContain("targets_unscraped");

    healthAfter(1, Map.of(InstanceDesc.RING_DAEMON, level));
    assertThat(healthAfter(60, Map.of(InstanceDesc.RING_DAEMON, level)))
        .contains("b (no such list)");
  }

  @Test
  void aHostThatStartsWaitsForTheOthers() throws IOException {
    start("address");
    write("a.yml", "- targets: [x]");
    assertThat(after(55, ALONE).status()).isEqualTo(503);
    assertThat(after(1, TWO + " c:JOINING:5").status()).isEqualTo(503);
    assertThat(after(1, TWO).status()).isEqualTo(200);
    assertThat(after(1, TWO + ":z:dead").body()).contains("\"x\"");
    loop.standStill(Duration.ofMinutes(4));
    assertThat(site.page("/targets").body()).contains("Nobody scrapes 1 target", "Not scraping");
  }

  @ParameterizedTest
  @CsvSource({
    "address, h:1, h:1",
    "host, h:1, h",
    "host, https://h/x, h",
    "host, [::1]:80, [::1]",
    "label:rack, h:1, r",
    "label:none, h:1, h:1"
  })
  void keys(String option, String address, String key) {
    assertThat(
            new TargetsConfig("", List.of(), List.of(), option).keyOf(address, Map.of("rack", "r")))
        .isEqualTo(key);
  }

  @Test
  void aUrlThatFailsKeepsItsTargetsAndItsSecret() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.start();
    try {
      start("address", "http://127.0.0.1:" + server.getAddress().getPort() + "/?token=secret");
      assertThat(after(61, ALONE).body()).contains("503", "status 404").doesNotContain("secret");
      server.createContext(
          "/",
          call -> {
            call.getResponseHeaders().add("Location", "moved");
            call.sendResponseHeaders(308, -1);
            call.close();
          });
      assertThat(after(10, ALONE).body()).contains("more than 10 redirects");
      server.createContext(
          "/moved",
          call -> {
            call.sendResponseHeaders(200, 0);
            call.getResponseBody()
                .write("[{\"targets\":[\"x:1\"]}]".getBytes(StandardCharsets.UTF_8));
            call.close();
          });
      assertThat(after(10, ALONE).body()).contains("x:1");
      server.removeContext("/");
      assertThat(after(30, ALONE).body()).contains("x:1");
      assertThat(list.problems()).hasSize(1);
    } finally {
      server.stop(0);
    }
  }

  @Test
  @Tag("slow")
  void manyTargetsAreSharedAndTooManyAreRefused() throws IOException {
    start("address");
    String many =
        IntStream.range(0, 100_000)
            .mapToObj(i -> "- {targets: [host-" + i + ":9100], labels: {id: " + i + "}}\n")
            .collect(Collectors.joining());
    write("a.yml", many);
    int own = new JsonMapper().readTree(after(1, TWO).body()).size();
    assertThat(own).isBetween(50_000, 57_000);
    after(1, ALONE);
    assertThat(list.moves())
        .containsExactly(new Shares.Move(loop.world().now(), "b", "a", 100_000 - own));
    write("b.yml", many);
    after(1, ALONE);
    assertThat(list.problems()).singleElement().asString().contains("b.yml", "-Xmx");
  }
}
