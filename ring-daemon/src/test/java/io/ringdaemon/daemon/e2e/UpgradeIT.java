package io.ringdaemon.daemon.e2e;

import static io.ringdaemon.daemon.harness.Releases.PRESENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.ringdaemon.FreePorts;
import io.ringdaemon.Repeats;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Releases;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.store.etcd.EtcdServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/**
 * Upgrades three daemons one by one from the last release to the present code, and back. Meanwhile
 * they run {@link MixedJobs}, {@link MixedPools} and {@link MixedChanges}. The release's commands
 * and libraries work with the upgraded daemons, and both versions read each other's join tokens and
 * snapshots.
 */
@Tag("slow")
@Tag("release")
@Tag("alone")
class UpgradeIT {
  static final String SET_ASIDE = "glob:**.{unused,corrupt,damaged,replaced}";

  private static final Duration LIMIT = Duration.ofMinutes(2);

  /** After stalls of the machine, a daemon rightly warns of lost leads for five minutes. */
  private static final Duration HEALTH_LIMIT = LIMIT.plusMinutes(5);

  private static final List<String> HOSTS = List.of("one", "two", "three");

  private static final String PARTITIONS = "/api/v1/partition-rings/parts";

  /** Each line has an exit code and its command. */
  private static final String COMMANDS =
      """
      0 drain --undo
      0 events billing
      0 events cameras
      0 events default
      0 jobs
      0 jobs hourly
      0 jobs nightly
      0 jobs nightly --resume
      0 leader cache
      0 leader default
      0 members
      0 owners cache key
      0 owners default key
      0 partitions parts
      0 pool
      0 pool cameras
      0 pool cameras --add=0
      0 pool streams
      0 pool streams --count=1 --dry-run
      0 pool streams --export=-
      0 resign cache
      0 ring cache
      0 ring default
      0 rings
      0 status
      0 voters
      1 forget default nobody --yes
      1 jobs nobody
      1 owners nobody key
      1 pool nobody
      1 resign nobody
      """;

  /** What {@link #state} shows after {@link #change}. */
  private static final Pattern STORED =
      Pattern.compile(
          """
          default one false \\[\\d.*]
          default three false \\[\\d.*]
          default two true \\[\\d.*]
          stored one false \\[\\d.*]
          stored three false \\[\\d.*]
          stored two false \\[\\d.*]
          parts 0 active true
          lock "[-0-9a-f]+"\
          """);

  @TempDir Path folder;
  private final Map<String, Integer> gossipPorts = freePorts();
  private final Map<String, Integer> httpPorts = freePorts();
  private Path released;

  /** Where the cluster keeps its work. */
  enum Setup {
    VOTERS,
    ETCD
  }

  private static Map<String, Integer> freePorts() {
    return HOSTS.stream().collect(Collectors.toMap(host -> host, host -> FreePorts.one()));
  }

  @BeforeEach
  void build() throws Exception {
    released = Releases.last();
  }

  @ParameterizedTest
  @EnumSource(Setup.class)
  void hostsAreUpgradedAndDowngradedOneByOneAndNothingIsLost(Setup setup) throws Exception {
    try (EtcdServer etcd = EtcdServer.start(folder);
        Cluster cluster = new Cluster(folder);
        MixedJobs jobs = new MixedJobs(cluster, folder, released);
        MixedChanges changes = new MixedChanges(cluster, folder);
        MixedPools pools = new MixedPools(cluster, folder, released)) {
      for (String name : HOSTS) {
        cluster.addProcess(
            released, name, httpPorts.get(name), gossipPorts.get(name), options(setup, etcd));
      }
      cluster.settled(cluster.nodes, LIMIT);
      DaemonProcess first = cluster.node("one");
      change(cluster, first);
      cluster.until(LIMIT, "all is stored", () -> STORED.matcher(state(first)).matches());
      String before = state(first);
      long epoch = first.epoch();
      jobs.start();
      pools.start();
      changes.start(cluster.node("two"), released);

      for (Path program : List.of(PRESENT, released)) {
        for (DaemonProcess node : cluster.nodes) {
          stop(cluster, node);
          node.start(program);
          cluster.settled(cluster.nodes, LIMIT);
          epoch = awaitState(cluster, before, epoch, node.name + " has changed to " + program);
          pools.replace(node.name, program);
          pools.check();
          jobs.replace(node.name, program);
          jobs.check(node, program);
          changes.step(node);
          if (setup == Setup.VOTERS && program.equals(PRESENT)) {
            changeVoters(cluster, "remove");
            changeVoters(cluster, "add");
          }
        }
        if (setup == Setup.VOTERS && program.equals(PRESENT)) {
          releasedCommandsWork(cluster);
          releasedClientsWork(cluster);
        }
      }
      for (Path program : List.of(PRESENT, released)) {
        replaceAll(cluster, program);
        epoch = awaitState(cluster, before, epoch, "all have changed to " + program);
        pools.check();
        changes.step(first);
      }
    }
  }

  /** No peer keeps the tables meanwhile, so they must come from the other version's files. */
  private static void replaceAll(Cluster cluster, Path program) throws Exception {
    for (DaemonProcess node : cluster.nodes) {
      node.signal("USR1");
    }
    for (DaemonProcess node : cluster.nodes) {
      assertThat(node.end()).isZero();
    }
    for (DaemonProcess node : cluster.nodes) {
      node.start(program);
    }
    cluster.settled(cluster.nodes, LIMIT);
    for (DaemonProcess node : cluster.nodes) {
      assertThat(node.dataDir).isDirectoryNotContaining(SET_ASIDE);
    }
  }

  /** The API wants the request again while the change is under way. */
  private void changeVoters(Cluster cluster, String verb) throws Exception {
    DaemonProcess node = cluster.node(HOSTS.get(0));
    String body = "{\"%s\": [\"%s\"]}".formatted(verb, addresses().get(1));
    Callable<String> change =
        () ->
            cluster.await(
                LIMIT,
                body + " is decided",
                () -> node.change("POST", "/api/v1/rings/default/voters", body).toString(),
                answer -> !answer.contains("\"waiting\""));
    // Without a leader, a change of voters is refused.
    Predicate<String> metNoLeader =
        it -> !it.contains("\"done\"") && assertDoesNotThrow(node::leader).isEmpty();
    assertThat(Repeats.whileRefused(change, metNoLeader)).contains("\"done\"");
  }

  /** Announces a restart, and waits until all others have understood that. */
  private static void stop(Cluster cluster, DaemonProcess node) {
    node.signal("USR1");
    assertThat(node.end()).isZero();
    for (DaemonProcess other : cluster.others(node)) {
      cluster.until(
          LIMIT,
          other.name + " shows that " + node.name + " restarts",
          () -> other.instance(node.name).orElseThrow().toString().contains("restarting"));
    }
  }

  /**
   * The release begins a cluster, the present code joins it, and the release joins by that host.
   */
  @Test
  void joinTokensWorkInBothDirections() throws Exception {
    try (Cluster cluster = new Cluster(folder)) {
      for (String name : HOSTS) {
        initAndStart(cluster, name, "--hosts=" + String.join(",", addresses()));
      }
      cluster.settled(cluster.nodes, LIMIT);
    }
  }

  private String programOf(String host) {
    return (host.equals("two") ? PRESENT : released).toString();
  }

  /**
   * "one" begins a cluster with {@code firstOption}. Each other host joins by the one before it.
   */
  private void initAndStart(Cluster cluster, String name, String firstOption) throws Exception {
    String program = programOf(name);
    Path token =
        name.equals("one") ? Files.createFile(folder.resolve("token")) : folder.resolve("token");
    Path dir = folder.resolve(name);
    int httpPort = httpPorts.get(name);
    Releases.run(
        new ProcessBuilder(
                program,
                "init",
                name.equals("one") ? firstOption : "--join",
                "--dir=" + dir,
                "--node-name=" + name,
                "--address=127.0.0.1:" + gossipPorts.get(name),
                "--http-port=" + httpPort)
            .redirectInput(token.toFile()));
    Files.writeString(
        token, Releases.run(new ProcessBuilder(program, "init", "--print-token", "--dir=" + dir)));

    List<String> command =
        List.of(program, "run", "--config.file=" + dir.resolve("ring-daemon.yaml"));
    DaemonProcess node =
        new DaemonProcess(
            name, httpPort, gossipPorts.get(name), folder, List.of(), usual -> command);
    cluster.nodes.add(node);
    cluster.until(LIMIT, name + " runs", () -> node.status("/live") == 200);
  }

  /**
   * Each version in turn leads a ring in etcd alone, and the other one takes over what it wrote.
   */
  @Test
  void poolsInAStoreAndSnapshotsWorkInBothDirections() throws Exception {
    try (EtcdServer etcd = EtcdServer.start(folder);
        Cluster cluster = new Cluster(folder)) {
      for (String name : List.of("one", "two")) {
        initAndStart(cluster, name, "--store=etcd://" + etcd.endpoint());
      }
      leaveAlone(cluster, cluster.node("one"));
      for (DaemonProcess writer : cluster.nodes) {
        String saved = "/api/v1/pools/saved-by-" + writer.name;
        String stored = "/api/v1/pools/stored-by-" + writer.name;
        String list =
            "{\"settings\": {\"joinDelay\": \"30s\"}, \"items\": [{\"name\": \"gate\", \"data\": \"554\"}]}";
        String job = "/api/v1/jobs/run-by-" + writer.name;
        operate(writer, "PUT", saved, list);
        snapshot(writer, "save");
        operate(writer, "DELETE", saved, "");
        operate(writer, "PUT", stored, list);
        JsonNode run =
            operate(writer, "POST", job + "/begin?holder=a&every=24h&wait=30s", "")
                .required("epoch");
        operate(writer, "POST", job + "/end?holder=a&exit_code=0&epoch=" + run, "");
        String key = "collectors/default/job-table/entries/run-by-" + writer.name + "/entry";
        cluster.until(LIMIT, "the job is an entry", () -> etcd.get(key).isPresent());

        DaemonProcess reader = cluster.others(writer).get(0);
        leaveAlone(cluster, reader);
        cluster.until(
            LIMIT,
            reader.name + " shows the run",
            () -> reader.json(job).at("/runs/0/epoch").equals(run));
        snapshot(reader, "restore");
        for (String pool : List.of(saved, stored)) {
          cluster.until(
              LIMIT, reader.name + " shows " + pool, () -> reader.json(pool).has("items"));
          assertThat(operate(reader, "GET", pool, "").at("/items/0/data").asString(""))
              .isEqualTo("554");
          assertThat(reader.json(pool).at("/settings/joinDelay").asString("")).isEqualTo("30s");
        }
      }
    }
  }

  /** Lets both daemons form a cluster, and then stops the other one. */
  private static void leaveAlone(Cluster cluster, DaemonProcess node) throws Exception {
    cluster.restore(LIMIT);
    DaemonProcess other = cluster.others(node).get(0);
    other.terminate();
    assertThat(other.end()).isZero();
    cluster.settled(List.of(node), LIMIT);
  }

  private static JsonNode operate(DaemonProcess node, String method, String path, String body)
      throws Exception {
    String token = Files.readString(node.dataDir.resolve("operator.token")).strip();
    return Requests.succeed(node.to(path).header("Authorization", "Bearer " + token), method, body);
  }

  private void snapshot(DaemonProcess node, String action) throws Exception {
    Releases.run(
        new ProcessBuilder(
            programOf(node.name),
            "snapshot",
            action,
            folder.resolve("cluster.snap").toString(),
            "--request-timeout=1m",
            "--token-file=" + node.dataDir.resolve("operator.token"),
            "--url=http://127.0.0.1:" + node.httpPort));
  }

  /** Waits until all nodes show {@code state} and a leader of {@code epoch} or a later one. */
  private static long awaitState(Cluster cluster, String state, long epoch, String when) {
    long latest = epoch;
    for (DaemonProcess node : cluster.nodes) {
      String what = "after %s, %s shows ".formatted(when, node.name);
      cluster.until(LIMIT, what + state, () -> state(node).equals(state));
      JsonNode leader =
          cluster.await(
              LIMIT,
              what + "a strong leader",
              () -> node.json("/api/v1/rings/default/leader"),
              it -> it.path("strength").asString("").equals("strong"));
      assertThat(leader.path("epoch").asLong(0))
          .as(what + "an epoch")
          .isGreaterThanOrEqualTo(epoch);
      latest = leader.path("epoch").asLong(0);
    }
    return latest;
  }

  private List<String> addresses() {
    return HOSTS.stream().map(it -> "127.0.0.1:" + gossipPorts.get(it)).toList();
  }

  private List<String> options(Setup setup, EtcdServer etcd) {
    List<String> options = new ArrayList<>();
    addresses().forEach(address -> options.add("--join=" + address));
    String inEtcd = "kvstore={store: etcd, etcd: {endpoints: [%s]}}".formatted(etcd.endpoint());
    if (setup == Setup.ETCD) {
      options.add("--set=rings.default." + inEtcd);
      options.add("--set=memberlist.join_through_store=true");
      options.add("--set=rings.default.health_from_mesh=true");
    } else {
      options.add("--set=rings.default.leader_election.voters=" + addresses());
      options.add(Commands.PATIENT);
    }
    options.add("--set=restart_grace=10m");
    options.add("--set=rings.default.key_hash=mixed");
    options.add("--set=locks.enabled=true");
    options.add(
        "--set=pools.fallback_urls="
            + httpPorts.values().stream().map("\"http://127.0.0.1:%d\""::formatted).toList());
    options.add("--set=partition_rings.parts={partitions: [0], min_partition_owners_duration: 1s}");
    options.add("--set=rings.stored.tokens_observe_period=0s");
    options.add("--set=rings.stored." + inEtcd);
    return options;
  }

  /** Sets a flag, locks a partition and takes a lock. */
  private static void change(Cluster cluster, DaemonProcess node) throws Exception {
    cluster.until(LIMIT, "the partition is active", () -> state(node).contains("parts 0 active"));
    node.change("PUT", PARTITIONS + "/partitions/0", "{\"locked\": true}");
    node.readOnly("two", true);
    JsonNode session =
        node.change("PUT", "/v1/session/create", "{\"TTL\": \"1h\", \"NodeChecks\": []}");
    node.change("PUT", "/v1/kv/lead?acquire=" + session.path("ID").asString(), "me");
  }

  /** All that must survive, as {@code node} shows it. */
  private static String state(DaemonProcess node) throws InterruptedException {
    StringJoiner state = new StringJoiner("\n");
    for (String ring : List.of("default", "stored")) {
      String path = "/api/v1/rings/" + ring + "?tokens=true&keyHashes=fnv1a,mixed";
      for (JsonNode instance : node.json(path).path("instances")) {
        state.add(
            "%s %s %s %s"
                .formatted(
                    ring,
                    instance.path("id").asString(""),
                    instance.path("readOnly"),
                    instance.path("tokens")));
      }
    }
    for (JsonNode partition : node.json(PARTITIONS).path("partitions")) {
      state.add(
          "parts %s %s %s"
              .formatted(
                  partition.path("partition"),
                  partition.path("state").asString(""),
                  partition.path("locked")));
    }
    return state.add("lock " + node.json("/v1/kv/lead").path(0).path("Session")).toString();
  }

  /** The released commands with the present daemons. */
  private void releasedCommandsWork(Cluster cluster) throws Exception {
    String url = "http://127.0.0.1:" + cluster.node("one").httpPort;
    try (Programs programs =
        new Programs(cluster, Files.createDirectory(folder.resolve("commands")))) {
      for (String entry : COMMANDS.lines().toList()) {
        String code = entry.substring(0, 2);
        String command = entry.substring(2);
        String line = "'%s' %s --url=%s".formatted(released, command, url);
        Callable<String> result = () -> programs.run(cluster.node("one"), line);
        // These only read, and fail without a leader.
        if (command.matches("status|leader .*")) {
          cluster.await(HEALTH_LIMIT, line, result, it -> it.startsWith(code));
        } else {
          assertThat(Requests.run(cluster.node("one"), result)).as(line).startsWith(code);
        }
      }
    }
  }

  /** The released client libraries follow the present daemons while one leaves and returns. */
  private void releasedClientsWork(Cluster cluster) throws Exception {
    Path checkout = released.getParent().getParent();
    try (ReleasedClients clients = new ReleasedClients(cluster, cluster.node("one"), folder)) {
      clients.start(checkout);
      clients.awaitAgreement();

      DaemonProcess leaving = cluster.node("three");
      leaving.terminate();
      assertThat(leaving.end()).isZero();
      cluster.settled(cluster.others(leaving), LIMIT);
      clients.awaitAgreement();

      cluster.restore(LIMIT);
      clients.awaitAgreement();
    }
    try (ReleasedWorkers workers = new ReleasedWorkers(cluster, cluster.node("one"), folder)) {
      workers.start(checkout);
      workers.awaitWork();
      workers.checkSettings();
      workers.checkDrain(released);
      workers.stop();
    }
  }
}
