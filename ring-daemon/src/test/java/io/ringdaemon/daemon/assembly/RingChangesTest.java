package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.ringdaemon.Repeats;
import io.ringdaemon.Safety;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.store.etcd.EtcdServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Pools, elections, locks and jobs while the configured rings change. */
@Tag("slow")
class RingChangesTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final String POOL = "/api/v1/pools/cameras";
  private static final String LIST = "{\"items\": [\"door\"]}";
  private static final String CANDIDATE = "/api/v1/elections/billing/candidates/";
  private static final String RENEWAL = "{\"incarnation\": \"a\", \"seen\": 0, \"lease\": \"5m\"}";
  private static final String KEY = "/v1/kv/owner";
  private static final String JOB = "/api/v1/jobs/backup/begin?every=24h&wait=1m";
  private static final String DEFAULT = "default: {tokens_observe_period: 0s}";
  private static final String CACHE = "cache: {tokens_observe_period: 0s}";

  @TempDir Path folder;
  private final List<Host> hosts = new ArrayList<>();

  private final class Host {
    private final String name = "host-" + hosts.size();
    private final int port = DaemonProcess.freePort();
    private Path data = folder.resolve(name);
    private List<Host> seeds = List.of();
    private @Nullable Daemon daemon;

    Host() {
      hosts.add(this);
    }

    Host start(String... rings) throws IOException {
      stop();
      Path config = folder.resolve(name + ".yaml");
      Files.writeString(
          config,
          """
          node_name: %s
          data_dir: %s
          restart_grace: 30s
          server: {http_listen_port: 0}
          memberlist: {bind_port: %d, join_members: %s}
          locks: {enabled: true}
          rings: {%s}
          """
              .formatted(name, data, port, addresses(seeds), String.join(", ", rings)));
      daemon = Startup.start(ConfigSources.of(config).resolve(Map.of()), false);
      return this;
    }

    void stop() {
      if (daemon != null) {
        daemon.leave().toCompletableFuture().join();
        daemon = null;
      }
    }

    Host wipe() {
      data = data.resolveSibling(data.getFileName() + "-new");
      return this;
    }

    /** The status, a space, and the body. */
    private HttpResponse<String> send(String method, String path, String body) throws Exception {
      URI uri = URI.create("http://" + Objects.requireNonNull(daemon).httpAddress() + path);
      return HTTP.send(
          HttpRequest.newBuilder(uri)
              .timeout(Duration.ofMinutes(2))
              .header("Content-Type", "application/json")
              .method(method, HttpRequest.BodyPublishers.ofString(body))
              .build(),
          HttpResponse.BodyHandlers.ofString());
    }

    String ask(String method, String path, String body) throws Exception {
      return text(send(method, path, body));
    }

    private static String text(HttpResponse<String> response) {
      return response.statusCode() + " " + response.body();
    }

    /** Repeats a request while the cluster starts or elects. */
    String decided(String method, String path, String body) throws Exception {
      return text(Repeats.whileRefused(() -> send(method, path, body), Requests::isUndecided));
    }

    boolean hasLeader(String ring) {
      return assertDoesNotThrow(() -> ask("GET", "/api/v1/rings/" + ring + "/leader", ""))
          .matches("(?s).*\"leaderId\":\"[^\"].*");
    }

    String health() throws Exception {
      return ask("GET", "/api/v1/health", "");
    }

    void createAll() throws Exception {
      assertThat(decided("PUT", POOL, LIST)).startsWith("20");
      assertThat(decided("POST", CANDIDATE + "first", RENEWAL)).startsWith("200");
      assertThat(decided("PUT", KEY + "?cas=0", "first")).startsWith("200 true");
      assertThat(decided("POST", JOB, "")).startsWith("200");
    }

    /** The first answer counts: one from another ring would be a second grant. */
    void assertAllAreKnown() throws Exception {
      assertThat(decided("POST", JOB, "")).startsWith("409");
      assertThat(decided("PUT", KEY + "?cas=0", "second")).startsWith("200 false");
      assertThat(decided("PATCH", POOL, "{\"add\": [\"gate\"]}")).startsWith("200");
      assertThat(decided("GET", POOL, "")).contains("\"ring\":\"default\"");
      assertThat(decided("GET", "/api/v1/elections/billing", "")).contains("first");
    }
  }

  private static List<String> addresses(List<Host> hosts) {
    return hosts.stream().map(it -> "'127.0.0.1:" + it.port + "'").toList();
  }

  private List<Host> cluster(int size) {
    List<Host> all = Stream.generate(Host::new).limit(size).toList();
    all.forEach(host -> host.seeds = all);
    return all;
  }

  private static String voted(String ring, List<Host> voters) {
    return "%s: {tokens_observe_period: 0s, leader_election: {voters: %s}}"
        .formatted(ring, addresses(voters));
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().atMost(Duration.ofMinutes(2)).untilAsserted(assertion);
  }

  /** Only the cause may take a while: the change must be refused from the start. */
  private static void awaitRefusal(Callable<String> change, String status, String cause) {
    eventually(() -> {
      String answer = change.call();
      Safety.check(() -> assertThat(answer).startsWith(status));
      assertThat(answer).contains(cause);
    });
  }

  @AfterEach
  void stop() {
    hosts.forEach(Host::stop);
  }

  @Test
  void allStayInTheirRingAlsoForAVoterWithAnEmptyDisk() throws Exception {
    List<Host> all = cluster(3);
    String voted = voted("default", all);
    for (Host host : all) {
      host.start(voted);
    }
    all.get(0).createAll();

    all.get(0).start(CACHE, voted).assertAllAreKnown();
    all.get(1).wipe().start(CACHE, voted).assertAllAreKnown();
    all.get(2).assertAllAreKnown();
  }

  @Test
  void theVotersOfANewRingCanChangeAfterItsLeaderHasLeftItsPools() throws Exception {
    List<Host> all = cluster(2);
    Host first = all.get(0).start(DEFAULT);
    Host second = all.get(1).start(DEFAULT);
    first.createAll();
    String cache = voted("cache", List.of(second));
    first.start(cache.replace("{tokens_observe_period: 0s", "{register: false"), DEFAULT);
    second.wipe().start(cache, DEFAULT).assertAllAreKnown();

    String change = "{\"add\": %s}".formatted(addresses(List.of(first))).replace('\'', '"');
    // The API wants the request again while the change is under way.
    assertThat(
            Repeats.whileRefused(
                () -> second.decided("POST", "/api/v1/rings/cache/voters", change),
                it -> it.contains("\"waiting\"") || !second.hasLeader("cache")))
        .contains("\"done\"");
  }

  @Test
  void aRemovedRingIsRefusedUntilItsFilesAreDeleted() throws Exception {
    Host host = new Host().start(DEFAULT);
    host.createAll();
    host.start(DEFAULT, "jobs: {tokens_observe_period: 0s}").assertAllAreKnown();

    host.start(CACHE);
    assertThat(host.health()).contains("grants no pools and elections", "grants no locks");
    assertThat(host.ask("POST", CANDIDATE + "second", RENEWAL))
        .startsWith("503")
        .contains("in the ring default", "default.pools");
    assertThat(host.ask("GET", KEY, "")).startsWith("500").contains("default.locks");

    host.stop();
    for (String table : List.of("pools", "elections", "locks", "jobs")) {
      Files.delete(host.data.resolve("default." + table));
    }
    host.start(CACHE).createAll();
  }

  @Test
  void aClusterThatHasMovedKeepsItsRingAndIsToldWhatItLeftBehind() throws Exception {
    Host host = new Host().start(DEFAULT);
    host.createAll();
    Path former = host.data;
    host.wipe().start(CACHE, DEFAULT);
    assertThat(host.decided("PUT", "/api/v1/pools/lights", LIST)).startsWith("20");
    host.stop();
    // The files as an older release leaves them.
    Files.move(former.resolve("default.pools"), host.data.resolve("default.pools"));

    host.start(DEFAULT, CACHE);
    assertThat(host.decided("GET", "/api/v1/pools/lights", "")).contains("\"ring\":\"cache\"");
    assertThat(host.health()).contains("left behind in the ring default: cameras");
  }

  @Test
  void aGossipRingWithoutSeedsGrantsNothingWhileAStoreShowsOtherDaemons() throws Exception {
    try (EtcdServer etcd = EtcdServer.start(folder)) {
      String stored =
          "stored: {tokens_observe_period: 0s, kvstore: {store: etcd, etcd: {endpoints: ['%s']}}}"
              .formatted(etcd.endpoint());
      Path calls = Files.createFile(folder.resolve("calls"));
      String hook = "[{command: [sh, -c, 'echo $LEADER_ID $LEADER_EVENT >>%s']}]".formatted(calls);
      String hooked =
          "default: {tokens_observe_period: 0s, leader_election: {on_leader_start: %1$s, on_leader_stop: %1$s}}"
              .formatted(hook);
      Host first = new Host().start(hooked, stored);
      first.createAll();
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> Files.size(calls) > 0);

      Host second = new Host().start(hooked, stored);
      String cause = "the ring stored shows other daemons: host-0";
      assertThat(second.ask("POST", JOB, "")).startsWith("404").contains(cause);
      awaitRefusal(() -> second.ask("PUT", POOL, LIST), "503", cause);
      assertThat(second.ask("POST", CANDIDATE + "second", RENEWAL))
          .startsWith("503")
          .contains(cause);
      awaitRefusal(() -> second.ask("PUT", KEY, "second"), "500", cause);
      assertThat(second.ask("POST", "/api/v1/rings/default/leader/lease?holder=a", ""))
          .contains(cause);
      assertThat(second.health()).contains(cause, "join_members", "join_through_store");
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> second.hasLeader("default") && Files.readString(calls).endsWith("stop\n"));
      assertThat(calls).content().contains("host-0 start").doesNotContain("host-1");

      second.seeds = List.of(first);
      second.wipe().start(DEFAULT, stored).assertAllAreKnown();
      assertThat(first.health()).doesNotContain("shows other daemons");
      stop();
    }
  }

  @Test
  void theFirstElectionOfARolloutIsCreatedInOneRing() throws Exception {
    List<Host> all = cluster(2);
    Host changed = all.get(0).start(CACHE, DEFAULT);
    Host unchanged = all.get(1).start(DEFAULT);
    assertThat(changed.decided("POST", CANDIDATE + "first", RENEWAL)).startsWith("200");
    assertThat(unchanged.ask("POST", CANDIDATE + "second", RENEWAL))
        .startsWith("503")
        .contains("ring cache");
    assertThat(unchanged.health()).contains("grants no pools and elections");

    unchanged.start(DEFAULT, CACHE);
    eventually(
        () -> assertThat(unchanged.ask("GET", "/api/v1/elections/billing", "")).contains("first"));
  }
}
