package io.ringdaemon.daemon.assembly;

import static io.ringdaemon.daemon.assembly.ReleasedDataTest.assertContains;
import static io.ringdaemon.daemon.assembly.ReleasedDataTest.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.harness.StoreProcess;
import io.ringdaemon.store.etcd.EtcdServer;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The same pools, election, jobs and locks in logs, in a snapshot, in etcd and in Consul. Release
 * 0.7.0 wrote them with its clock set to November 2023, while a worker, a candidate and a session
 * held grants. Each {@code answers.json} has what "one" answered, without what changes with time.
 *
 * <ul>
 *   <li>{@code released/logs}: two of three voters saved {@code cluster.snap} and were killed, so
 *       their latest changes are only in the logs. The limited account "shop" has the session.
 *   <li>{@code released/etcd} and {@code released/consul}: a host of {@code init --store} stopped
 *       for a restart. {@code keys.json} has all keys of the store, with their values in Base64.
 * </ul>
 *
 * <p>Release 0.8.0 wrote {@code released/entries} and its snapshot in the same way, in etcd. The
 * jobs are entries beside a seal, and a paused pool has every setting.
 *
 * <p>Release 0.9.0 wrote {@code released/crashes} in the same way, on a single host. Three workers
 * of a pool have crashed there, and the fourth is held back.
 *
 * <p>Release 0.10.0 wrote {@code released/etcd-ids}, with the label of {@code released/etcd}.
 *
 * <p>Release 0.11.0 wrote {@code released/some-logs} like {@code released/logs}, but "two" ran
 * without {@code table_log}. It wrote {@code released/etcd-history} like {@code released/etcd},
 * with jobs as entries, while another host had the maintenance.
 *
 * <p>Release 0.12.0 wrote {@code released/patches} like {@code released/logs}. It also has a locked
 * partition, open alarms, and the pool "feeds". That pool is above 1 KiB, so the log has patches of
 * its bytes, and its items are on their way to another worker. The release wrote {@code
 * released/etcd-defaults} like {@code released/etcd}, with what its {@code init} sets.
 */
@Tag("slow")
final class ReleasedTablesTest {
  private static final String SAVED_STORE = "127.0.0.1:27990";
  private static final String SET_ASIDE = "glob:**.{unused,corrupt,damaged,replaced}";
  private static final List<String> VOTERS = List.of("one", "two");
  private static final String POOL = "/api/v1/pools/cameras";
  private static final String ELECTION = "/api/v1/elections/shop-billing";

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"logs", "some-logs", "patches"})
  void changesInLogsAndALimitedAccountAreRestored(String saved) throws Exception {
    try (ReleasedHosts hosts = new ReleasedHosts(saved, folder)) {
      VOTERS.forEach(hosts::start);
      for (String host : VOTERS) { // the tables are more than 400 days old: see docs/data.md
        eventually(() -> assertThat(files(host, "*.hold")).hasSize(5));
        delete(host, "*.hold");
      }
      assertThat(hosts.awaitLeader()).isGreaterThan(hosts.epoch);
      assertAllIsKept(hosts);
      VOTERS.forEach(host -> assertThat(data(host)).isDirectoryNotContaining(SET_ASIDE));

      String shop = "shop.token";
      JsonNode sessions = hosts.askAs(shop, "GET", "/v1/session/list", "", 200);
      assertThat(sessions.findValuesAsString("Name")).containsExactly("primary");
      String acquire = "?acquire=" + sessions.at("/0/ID").asString();
      assertThat(hosts.askAs(shop, "PUT", "/v1/kv/shop/lead" + acquire, "", 200))
          .hasToString("true");
      hosts.askAs(shop, "GET", ELECTION, "", 200);
      hosts.askAs(shop, "PUT", "/v1/kv/config" + acquire, "", 403);
      hosts.askAs(shop, "GET", POOL, "", 403);
      hosts.askAs(shop, "POST", "/api/v1/jobs/report/begin?every=24h", "", 403);
    }
  }

  /** The daemon's copies of the tables could hide that it can't read those in the store. */
  @ParameterizedTest
  @CsvSource({
    "etcd, true",
    "etcd, false",
    "etcd-history, true",
    "etcd-history, false",
    "etcd-defaults, true",
    "etcd-defaults, false"
  })
  void theKeysOfEtcdAreRead(String saved, boolean withCopies) throws Exception {
    assertKeysAreRead("etcd", saved, withCopies);
  }

  @Test
  void theKeysOfConsulAreRead() throws Exception {
    assertKeysAreRead("consul", "consul", /* withCopies= */ false);
  }

  private void assertKeysAreRead(String kind, String saved, boolean withCopies) throws Exception {
    try (StoreProcess store = StoreProcess.start(kind, folder);
        ReleasedHosts hosts = new ReleasedHosts(saved, folder)) {
      putKeys(hosts, store);
      start(hosts, store, withCopies);
      assertAllIsKept(hosts);
      assertThat(data("one")).isDirectoryNotContaining(SET_ASIDE);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"../logs/", "../some-logs/", "../patches/"})
  void aSnapshotIsInspectedAndRestoredIntoAnEmptyCluster(String saved) throws Exception {
    try (StoreProcess store = StoreProcess.start("etcd", folder);
        ReleasedHosts hosts = new ReleasedHosts("etcd", folder)) {
      String file = hosts.saved.resolve(saved + "cluster.snap").toString();
      assertContains("inspect", snapshot("inspect", file), hosts.read(saved + "inspect.json"));

      start(hosts, store, /* withCopies= */ false);
      restore(hosts, file);

      assertTurnsAreKept(hosts);
      JsonNode keys = hosts.ask("GET", "/v1/kv/?recurse", 200); // without the one that was held
      assertThat(keys.findValuesAsString("Key")).containsExactly("config");
      assertThat(keys.at("/0/Value").asString()).asBase64Decoded().asString().isEqualTo("blue");
      assertThat(keys.at("/0/Flags").asInt()).isEqualTo(7);
      // The ETag of a list stands for all its names and data.
      for (String pool : List.of(POOL, "/api/v1/pools/streams")) {
        JsonNode etag = hosts.read(saved + "answers.json").path(pool).required("etag");
        eventually(() -> assertContains(pool, hosts.ask("GET", pool, 200).path("etag"), etag));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void jobsAsEntriesAndSettingsOfPoolsAreRead(boolean withCopies) throws Exception {
    try (StoreProcess store = StoreProcess.start("etcd", folder);
        ReleasedHosts hosts = new ReleasedHosts("entries", folder)) {
      putKeys(hosts, store);
      start(hosts, store, withCopies);
      hosts.awaitSavedAnswers();
      assertTurnsAreKept(hosts);
      assertThat(data("one")).isDirectoryNotContaining(SET_ASIDE);
    }
  }

  @Test
  void aSnapshotRestoresTheSettingsAndThePauseOfAPool() throws Exception {
    try (StoreProcess store = StoreProcess.start("etcd", folder);
        ReleasedHosts hosts = new ReleasedHosts("entries", folder)) {
      start(hosts, store, /* withCopies= */ false);
      restore(hosts, hosts.saved.resolve("cluster.snap").toString());

      JsonNode saved = hosts.read("answers.json").required(POOL);
      eventually(() -> assertContains(POOL, hosts.ask("GET", POOL, 200), saved));
      assertTurnsAreKept(hosts);
    }
  }

  @Test
  void aHostWhoseWorkersKeepCrashingIsStillKnown() throws Exception {
    try (ReleasedHosts hosts = new ReleasedHosts("crashes", folder)) {
      hosts.start("one");
      eventually(() -> assertThat(files("one", "*.hold")).isNotEmpty());
      delete("one", "*.hold");

      hosts.awaitSavedAnswers();
      assertThat(hosts.ask("GET", "/api/v1/health", 200).toString())
          .contains("The workers of the pool cameras on one keep crashing.");
      assertThat(data("one")).isDirectoryNotContaining(SET_ASIDE);
    }
  }

  @Test
  void theSavedIdOfEtcdStillKeepsAnotherClusterOut() throws Exception {
    try (StoreProcess store = StoreProcess.start("etcd", folder);
        ReleasedHosts hosts = new ReleasedHosts("etcd", folder)) {
      Files.copy(
          hosts.saved.resolve("../etcd-ids/etcd-clusters"), data("one").resolve("etcd-clusters"));
      pointAt(store.address());
      hosts.start("one");

      awaitProblem(hosts, "store_foreign", "but the store has a63918c170c694d9");
    }
  }

  @Test
  void aMaintenanceInEtcdStillHolds() throws Exception {
    try (StoreProcess store = StoreProcess.start("etcd", folder);
        ReleasedHosts hosts = new ReleasedHosts("etcd-history", folder)) {
      putKeys(hosts, store);
      start(hosts, store, /* withCopies= */ false);

      awaitProblem(hosts, "two isn't back from its maintenance");
    }
  }

  /**
   * This etcd has the saved ID and endpoint, so only its lower revision gives it away. A second
   * endpoint is silent, or the daemon would accept a restore at once.
   */
  @Test
  void theSavedRevisionOfEtcdKeepsAnEmptyMemberOut() throws Exception {
    String peer =
        "http://127.0.0.1:27991"; // the ID is made from it; nothing listens or calls there
    String[] sameId = {"--initial-advertise-peer-urls=" + peer, "--initial-cluster=t=" + peer};
    try (EtcdServer etcd = EtcdServer.start(folder, sameId);
        ReleasedHosts hosts = new ReleasedHosts("etcd-history", folder)) {
      Path file = data("one").resolve("etcd-clusters");
      String lines =
          Files.readString(file)
              .split("\n", 2)[1]
              .replace(word(SAVED_STORE), word(etcd.endpoint()));
      CRC32C checksum = new CRC32C();
      checksum.update(lines.getBytes(UTF_8));
      Files.writeString(file, "%08x\n%s".formatted(checksum.getValue(), lines));
      pointAt(etcd.endpoint() + "\", \"127.0.0.1:" + FreePorts.one());
      hosts.start("one");

      awaitProblem(hosts, "a63918c170c694d9 of the store, but lacks its latest changes");
    }
  }

  /** An endpoint as the release writes it. */
  private static String word(String endpoint) {
    return Long.toHexString(
        UUID.nameUUIDFromBytes(endpoint.getBytes(UTF_8)).getLeastSignificantBits());
  }

  private static void awaitProblem(ReleasedHosts hosts, String... words) {
    eventually(
        () -> assertThat(hosts.ask("GET", "/api/v1/health", 200).toString()).contains(words));
  }

  private void pointAt(String endpoint) throws IOException {
    Path config = folder.resolve("one/ring-daemon.yaml");
    Files.writeString(config, Files.readString(config).replace(SAVED_STORE, endpoint));
  }

  private void restore(ReleasedHosts hosts, String file) {
    String token = "--token-file=" + folder.resolve("one/operator.token");
    snapshot("restore", file, "--url=" + hosts.url(), token, "--request-timeout=1m");
  }

  private static void putKeys(ReleasedHosts hosts, StoreProcess store) throws Exception {
    for (Map.Entry<String, JsonNode> key : hosts.read("keys.json").properties()) {
      store.server().put(key.getKey(), Base64.getDecoder().decode(key.getValue().asString()));
    }
  }

  private void start(ReleasedHosts hosts, StoreProcess store, boolean withCopies)
      throws IOException {
    pointAt(store.address());
    if (!withCopies) {
      delete("one", "*");
    }
    hosts.start("one");
    hosts.awaitLeader();
  }

  private static void assertAllIsKept(ReleasedHosts hosts) throws Exception {
    hosts.awaitSavedAnswers();
    long term = hosts.read("leader.json").path("epoch").asLong(); // only shown while it renews
    assertThat(renew(hosts, ELECTION + "/candidates/rival", 0)).isEmpty();
    assertThat(renew(hosts, ELECTION + "/candidates/first", term).path("leader").asLong(0))
        .isEqualTo(term);
    long grant = hosts.read("answers.json").path(POOL).at("/items/0/epoch").asLong();
    assertThat(renew(hosts, POOL + "/workers/w", grant).path("door").asLong(0)).isEqualTo(grant);

    JsonNode rival = hosts.ask("PUT", "/v1/session/create", "{\"NodeChecks\": []}", 200);
    assertThat(hosts.ask("PUT", "/v1/kv/shop/lead?acquire=" + rival.path("ID").asString(), 200))
        .hasToString("false");
    assertTurnsAreKept(hosts);
  }

  /** Both jobs last ran long ago. Only the pause and the saved due time keep them from running. */
  private static void assertTurnsAreKept(ReleasedHosts hosts) throws Exception {
    String begin = "/api/v1/jobs/%s/begin?holder=b&every=24h";
    hosts.ask("POST", begin.formatted("backup"), 409);
    hosts.ask("POST", begin.formatted("report") + "&due=1700000000000", 409);
    hosts.ask("POST", begin.formatted("report") + "&due=1700086400000", 200);
  }

  /** Returns what the worker or candidate holds. */
  private static JsonNode renew(ReleasedHosts hosts, String path, long seen) throws Exception {
    String body = "{\"incarnation\": \"k3x9\", \"seen\": %d}".formatted(seen);
    return hosts.ask("POST", path + "?wait=0s", body, 200).path("hold");
  }

  private static JsonNode snapshot(String... arguments) {
    List<String> words = new ArrayList<>(List.of("snapshot", "-o", "json"));
    words.addAll(1, List.of(arguments));
    Outcome outcome = Outcome.of(words.toArray(String[]::new));
    assertThat(outcome.code()).as(outcome.err()).isZero();
    return JsonMapper.shared().readTree(outcome.out());
  }

  private Path data(String host) {
    return folder.resolve(host).resolve("data");
  }

  private List<Path> files(String host, String glob) throws IOException {
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> found = Files.newDirectoryStream(data(host), glob)) {
      found.forEach(files::add);
    }
    return files;
  }

  private void delete(String host, String glob) throws IOException {
    for (Path file : files(host, glob)) {
      Files.delete(file);
    }
  }
}
