package io.ringdaemon.daemon.assembly;

import static io.ringdaemon.daemon.assembly.ReleasedDataTest.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.FreePorts;
import io.ringdaemon.LoopbackConfig;
import io.ringdaemon.daemon.config.ConfigCheck;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.feature.dns.DnsTest;
import io.ringdaemon.feature.pairs.WriteRequests;
import io.ringdaemon.feature.pairs.WriteRequests.Series;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.Judge;
import io.ringdaemon.web.health.ProblemList;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import javax.naming.NameNotFoundException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

/** How the features of one daemon get along, also through a restart. */
@Tag("slow")
class AllFeaturesTest {
  private static final String LEASE = "{\"incarnation\": \"i\", \"lease\": \"10m\"}";

  @TempDir Path folder;
  private final int proxy = FreePorts.one();
  private DaemonConfig config;
  private Daemon daemon;

  @AfterEach
  void stop() {
    if (daemon != null) {
      daemon.leave();
      daemon.awaitStop();
    }
  }

  private void restart(String... settings) {
    stop();
    List<String> all = new ArrayList<>(List.of(settings));
    all.add(
        "ha={enabled: true, listen_address: '127.0.0.1:%d', forward_to: ['http://127.0.0.1:%d']}"
            .formatted(proxy, FreePorts.one()));
    config = LoopbackConfig.of(folder, "one", all.toArray(String[]::new));
    daemon = Startup.start(config, false);
  }

  private HttpResponse<String> send(String method, String path, String body) throws Exception {
    return Requests.send(
        HttpRequest.newBuilder(URI.create("http://" + daemon.httpAddress() + path)), method, body);
  }

  private void change(String method, String path, String body) {
    eventually(() -> assertThat(send(method, path, body).statusCode()).as(path).isEqualTo(200));
  }

  private String get(String path) throws Exception {
    return Requests.send(
            HttpRequest.newBuilder(URI.create("http://" + daemon.httpAddress() + path))
                .header("Accept", "application/json"),
            "GET",
            "")
        .body();
  }

  private void useWork() {
    change("PUT", "/api/v1/pools/cameras", "{\"items\": [\"door\"]}");
    change("POST", "/api/v1/pools/cameras/pause", ""); // so that it needs no worker
    change("POST", "/api/v1/elections/billing/candidates/first", LEASE);
    change("POST", "/api/v1/jobs/web/begin?holder=a&lease=10m", "");
  }

  private void electReplica() {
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
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + proxy + "/api/v1/write"))
            .header("Content-Type", "application/x-protobuf")
            .header("Content-Encoding", "snappy")
            .POST(HttpRequest.BodyPublishers.ofByteArray(samples))
            .build();
    eventually(() -> {
      HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.discarding());
      assertReplicaIsKnown();
    });
  }

  private void assertReplicaIsKnown() throws Exception {
    assertThat(get("/ha")).containsPattern("\"replica\": ?\"a\"");
  }

  private List<String> warnings() {
    return new Judge(daemon.snapshot(), daemon.gossip())
        .problems()
        .problems()
        .map(ProblemList.Problem::finding)
        .filter(Finding::isWarning)
        .map(it -> it.code().word() + ": " + it.what())
        .toList();
  }

  private List<String> files() {
    return List.of(folder.resolve("one").toFile().list());
  }

  private void assertHealthy() {
    eventually(() -> assertThat(warnings()).isEmpty());
    assertThat(files()).noneMatch(it -> it.matches(".*\\.(damaged|unused|replaced|undone).*"));
  }

  @ParameterizedTest
  @CsvSource({"default, ha.elections", "ha, ha-elections"})
  void allFeaturesRestartWithoutAProblem(String ring, String fileOfPairs) throws Exception {
    Path targets = Files.writeString(folder.resolve("targets.json"), "[]");
    String[] settings = {
      "rings.%s.register=true".formatted(ring),
      "locks.enabled=true",
      "discover_rings=true",
      "dns.listen_port=" + FreePorts.one(),
      "rings.scrapers.register=false",
      "targets.all.ring=scrapers",
      "targets.all.files=['%s']".formatted(targets),
      "on_problem=[{command: ['true']}]",
    };
    restart(settings);
    useWork();
    change("PUT", "/v1/kv/setting", "1");
    electReplica();

    for (int i = 0; i < 2; i++) {
      restart(settings);
      assertHealthy();
      assertReplicaIsKnown();
      assertThat(get("/api/v1/elections/billing")).contains("first");
      assertThat(files()).contains(fileOfPairs);
    }
  }

  @Test
  void savedReplicasGiveWayToARingNamedHaAndOutlastIt() throws Exception {
    restart();
    electReplica();

    restart("rings.default.register=true", "rings.ha.register=true");
    assertHealthy();
    assertReplicaIsKnown();
    assertThat(files()).contains("ha-elections");

    restart();
    assertHealthy();
    assertReplicaIsKnown();
    assertThat(files()).contains("ha-elections").doesNotContain("ha.elections");
  }

  @Test
  void aPairThatSharesItsTargetsIsAWarning() throws Exception {
    Path targets = Files.writeString(folder.resolve("targets.json"), "[]");
    restart("targets.node.files=['%s']".formatted(targets));

    assertThat(warnings()).anyMatch(it -> it.startsWith("pair_shares_targets"));
    assertThat(ConfigCheck.warnings(config)).anyMatch(it -> it.contains("lists of targets: node"));
  }

  @Test
  void dnsFindsElectionsInAnyCaseAndKnowsTheirParents() throws Exception {
    int port = FreePorts.one();
    restart("dns.listen_port=" + port);
    String candidate =
        "{\"incarnation\": \"i\", \"lease\": \"10m\", \"address\": \"10.0.0.5\", \"port\": 80, \"seen\": %d}";
    AtomicLong seen = new AtomicLong();
    eventually(() -> {
      String answer =
          send(
                  "POST",
                  "/api/v1/elections/Shop.Cart/candidates/first",
                  candidate.formatted(seen.get()))
              .body();
      seen.set(JsonMapper.shared().readTree(answer).path("version").asLong(0));
      assertThat(daemon.loading("Shop.Cart")).isFalse();
      assertThat(daemon.ringOrElection("Shop.Cart").flatMap(RingStatus::leader)).isPresent();
    });

    assertThat(DnsTest.ask(port, "shop.cart.leader", "A")).containsExactly("10.0.0.5");
    assertThat(DnsTest.ask(port, "cart.leader", "A")).isEmpty();
    assertThatThrownBy(() -> DnsTest.ask(port, "shop.leader", "A"))
        .isInstanceOf(NameNotFoundException.class);
  }

  @Test
  void aSearchSetsNoFileAside() throws Exception {
    Path data = Files.createDirectory(folder.resolve("one"));
    for (String table : List.of("jobs", "pools", "elections", "locks")) {
      Files.writeString(data.resolve("notes." + table), "not a table");
    }
    restart("locks.enabled=true");
    assertHealthy();
  }

  @Test
  void twoStoresAreAWarningOnlyIfWorkRests() {
    String multi =
        "rings.default.kvstore={store: multi, multi: {primary: memberlist, secondary: inmemory}}";
    restart(multi);
    assertHealthy();

    restart();
    useWork();
    restart(multi);
    String refused =
        "work_refused: This host runs no %s while the ring default has store: multi. That concerns %s.";
    eventually(() ->
        assertThat(warnings())
            .contains(
                refused.formatted("jobs", "web"),
                refused.formatted("pools or elections", "cameras and billing")));
  }
}
