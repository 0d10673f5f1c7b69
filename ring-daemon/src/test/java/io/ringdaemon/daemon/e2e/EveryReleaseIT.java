package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.ringdaemon.FreePorts;
import io.ringdaemon.Repeats;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Releases;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.store.etcd.EtcdServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Three daemons of a release store data of every kind that the release has. Then all stop, and
 * start with the present code. {@code minor} is 1 for the release 0.1.0.
 */
@Tag("slow")
@Tag("release")
@Tag("thorough")
class EveryReleaseIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String RING = "--set=rings.default.";
  private static final String PARTITIONS = "/api/v1/partition-rings/parts";
  private static final List<String> HOSTS = List.of("one", "two", "three");

  @TempDir Path folder;
  private final int ports = FreePorts.run(HOSTS.size());

  /** By path, the fields whose values must survive. */
  private final Map<String, List<String>> kept = new TreeMap<>();

  static Stream<Arguments> releasesAndStores() throws Exception {
    return IntStream.rangeClosed(1, Releases.count())
        .boxed()
        .flatMap(minor -> Stream.of(Arguments.of(minor, false), Arguments.of(minor, true)));
  }

  @ParameterizedTest(name = "0.{0}.0, in etcd: {1}")
  @MethodSource("releasesAndStores")
  void aStoppedClusterStartsWithAllItsDataAndTheSameOwnersOfKeys(int minor, boolean inEtcd)
      throws Exception {
    Path released = Releases.launcher(minor);
    try (EtcdServer etcd = EtcdServer.start(folder);
        Cluster cluster = new Cluster(folder)) {
      for (String name : HOSTS) {
        int port = ports + HOSTS.indexOf(name);
        cluster.addProcess(released, name, FreePorts.one(), port, options(minor, inEtcd, etcd));
      }
      cluster.settled(cluster.nodes, LIMIT);
      work(cluster, minor, inEtcd);
      Map<String, List<JsonNode>> before =
          cluster.await(
              LIMIT,
              "all daemons show the same values of " + kept,
              () -> state(cluster.node("one")),
              it -> !it.containsValue(List.of()) && isShownByAll(cluster, it));

      // A stop, a restart and a crash leave different entries and files behind.
      cluster.node("one").terminate();
      cluster.node("two").signal(minor >= 3 ? "USR1" : "TERM");
      cluster.node("three").kill();
      cluster.nodes.forEach(DaemonProcess::end);
      for (DaemonProcess node : cluster.nodes) {
        node.start(Releases.PRESENT);
      }

      cluster.settled(cluster.nodes, LIMIT);
      for (DaemonProcess node : cluster.nodes) {
        Awaitility.await()
            .atMost(LIMIT)
            .untilAsserted(
                () -> assertThat(state(node)).as(cluster::logs).containsAllEntriesOf(before));
        cluster.until(LIMIT, node.name + " is ready", () -> node.status("/ready") == 200);
        assertThat(node.dataDir).isDirectoryNotContaining(UpgradeIT.SET_ASIDE);
      }
    }
  }

  /** The options that {@code init} of that release would set, and those of its other features. */
  private List<String> options(int minor, boolean inEtcd, EtcdServer etcd) {
    List<String> addresses =
        IntStream.range(0, HOSTS.size()).mapToObj(it -> "127.0.0.1:" + (ports + it)).toList();
    List<String> options = new ArrayList<>();
    addresses.forEach(address -> options.add("--join=" + address));
    options.add("--set=locks.enabled=true");
    options.add("--set=partition_rings.parts={partitions: [0], min_partition_owners_duration: 1s}");
    if (inEtcd) {
      options.add(
          RING + "kvstore={store: etcd, etcd: {endpoints: [%s]}}".formatted(etcd.endpoint()));
    } else if (minor >= 2) {
      options.add(RING + "leader_election.voters=" + addresses);
    }
    if (minor >= 3) {
      options.add(RING + "key_hash=mixed");
    }
    if (minor >= 3 && minor < 12) {
      options.add("--set=restart_grace=30s");
    }
    if (minor >= 6 && minor < 12 && !inEtcd) {
      options.add("--set=locks.strong=true");
    }
    if (minor >= 7 && minor < 12) {
      options.add("--set=table_log=true");
    }
    if (minor >= 7 && inEtcd) {
      options.add("--set=memberlist.join_through_store=true");
    }
    if (minor >= 8 && inEtcd) {
      options.addAll(List.of(RING + "jobs_as_entries=true", RING + "health_from_mesh=true"));
    }
    return options;
  }

  private void work(Cluster cluster, int minor, boolean inEtcd) throws Exception {
    DaemonProcess node = cluster.node("one");
    change(node, "PUT", "/api/v1/rings/default/instances/two/read-only", "true");
    cluster.until(
        LIMIT,
        "two is read-only",
        () -> node.instance("two").orElseThrow().path("readOnly").asBoolean());
    keep("/api/v1/rings/default?tokens=true&keyHashes=fnv1a,mixed", "id", "readOnly", "tokens");
    for (int key = 0; key < 50; key++) {
      keep("/api/v1/rings/default/owners?key=" + key + "-key", "id");
    }
    keep(PARTITIONS, "partition");
    if (minor >= 12) { // earlier releases didn't save a partition's state and lock
      cluster.until(
          LIMIT,
          "the partition is active",
          () -> node.json(PARTITIONS).findValuesAsString("state").equals(List.of("active")));
      change(node, "PUT", PARTITIONS + "/partitions/0", "{\"locked\": true}");
      cluster.until(
          LIMIT,
          "the partition is locked",
          () -> node.json(PARTITIONS).findValuesAsString("locked").equals(List.of("true")));
      keep(PARTITIONS, "partition", "state", "locked");
    }
    if (minor >= 2 || inEtcd) { // 0.1.0 had locks in gossip only in memory
      String session = "{\"TTL\": \"1h\", \"NodeChecks\": []}";
      String id = change(node, "PUT", "/v1/session/create", session).path("ID").asString();
      change(node, "PUT", "/v1/kv/lead?acquire=" + id, "me");
      keep("/v1/kv/lead", "Value", "Session", "ModifyIndex");
    }
    if (minor >= 2) {
      String job = "/api/v1/jobs/report";
      String due = minor >= 6 ? "&due=" + System.currentTimeMillis() : "";
      change(node, "POST", job + "/begin?holder=a&every=24h&wait=30s" + due, "");
      change(node, "POST", job + "/end?holder=a&exit_code=7", "");
      change(node, "POST", job + "/pause", "");
      keep(
          job,
          "epoch",
          "exitCode",
          minor >= 7 ? "pausedAt" : "status",
          minor >= 6 ? "dueAt" : "beganAt");
    }
    if (minor >= 3) {
      change(node, "POST", "/api/v1/jobs/web/begin?holder=a&lease=10m&wait=30s", "");
      keep("/api/v1/jobs/web", "epoch", "state");
    }
    if (minor >= (inEtcd ? 7 : 4)) {
      change(node, "PUT", "/api/v1/pools/cameras", "{\"items\": [\"door\", \"roof\"]}");
      hold(cluster, "/api/v1/pools/cameras/workers/w", 2);
      keep("/api/v1/pools/cameras/items/door", "worker", "epoch");
      keep("/api/v1/pools/cameras", "item");
    }
    if (minor >= (inEtcd ? 7 : 5)) {
      String settings = minor >= 8 ? "\"settings\": {\"joinDelay\": \"30s\"}, " : "";
      String list = "{%s\"items\": [{\"name\": \"gate\", \"data\": \"554\"}]}".formatted(settings);
      change(node, "PUT", "/api/v1/pools/streams", list);
      keep("/api/v1/pools/streams", "item", "data", minor >= 8 ? "joinDelay" : "pool");
      hold(cluster, "/api/v1/elections/billing/candidates/first", 1);
      keep("/api/v1/elections/billing", "id");
    }
  }

  private void keep(String path, String... fields) {
    kept.put(path, List.of(fields));
  }

  /** Renews the lease of a worker or candidate until it holds {@code count} items. */
  private static void hold(Cluster cluster, String path, int count) {
    String body = "{\"incarnation\": \"1\", \"lease\": \"10m\", \"seen\": %d}";
    AtomicLong seen = new AtomicLong();
    cluster.until(
        LIMIT,
        path + " holds its items",
        () -> {
          JsonNode answer =
              change(cluster.node("one"), "POST", path + "?wait=0s", body.formatted(seen.get()));
          seen.set(answer.path("version").asLong(seen.get()));
          return answer.path("hold").size() == count;
        });
  }

  /** The Consul API of the first releases marks a missing leader only by status 500. */
  private static JsonNode change(DaemonProcess node, String method, String path, String body)
      throws Exception {
    var answer =
        Repeats.whileRefused(
            () -> Requests.send(node.to(path), method, body),
            it -> it.statusCode() == 500 && path.startsWith("/v1/"));
    assertThat(answer.statusCode()).as("%s: %s", path, answer.body()).isLessThan(300);
    return DaemonProcess.JSON.readTree(answer.body());
  }

  private boolean isShownByAll(Cluster cluster, Map<String, List<JsonNode>> state) {
    return cluster.nodes.stream().allMatch(it -> assertDoesNotThrow(() -> state(it)).equals(state));
  }

  private Map<String, List<JsonNode>> state(DaemonProcess node) throws InterruptedException {
    Map<String, List<JsonNode>> state = new TreeMap<>();
    for (Map.Entry<String, List<String>> path : kept.entrySet()) {
      JsonNode answer = node.json(path.getKey());
      path.getValue().forEach(it -> state.put(path.getKey() + " " + it, answer.findValues(it)));
    }
    return state;
  }
}
