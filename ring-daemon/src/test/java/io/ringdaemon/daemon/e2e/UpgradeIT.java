package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.ringdaemon.FreePorts;
import io.ringdaemon.Repeats;
import io.ringdaemon.Sample;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.store.etcd.EtcdServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Upgrades three daemons one by one from a release to the present code, and back. Releases after
 * version 1 run with voters and jobs. Those that have {@code init} also announce their restarts,
 * and exchange join tokens with the present code. Those that have pools also run workers and
 * registered processes, and those that have elections also candidates and a large pool. Those that
 * have strong locks also get {@link MixedChanges}, and change the version of all hosts at once.
 * Those that have table logs run with them, and those that have snapshots exchange these and the
 * pools in etcd with the present code; those with jobs as entries also these, and the settings of
 * pools. A later release can be given with {@code -Dreleased=FILE}: its archive or its launcher.
 */
@Tag("slow")
@Tag("release")
class UpgradeIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final Path ROOT = Path.of(System.getProperty("project.root"));

  private static final Path PRESENT = ROOT.resolve("scripts/ring-daemon");
  private static final List<String> HOSTS = List.of("one", "two", "three");

  /** Commands with their exit codes. */
  private static final Map<String, Integer> COMMANDS =
      Map.of(
          "status", 0,
          "rings", 0,
          "ring default", 0,
          "partitions parts", 0,
          "members", 0,
          "owners default key", 0,
          "owners nobody key", 1,
          "leader default", 0,
          "events default", 0,
          "forget default nobody --yes", 1);

  private static final Map<String, Integer> JOB_COMMANDS =
      Map.of(
          "jobs", 0,
          "jobs nightly", 0,
          "jobs nightly --resume", 0,
          "jobs nobody", 1,
          "drain --undo", 0);

  private static final Map<String, Integer> POOL_COMMANDS =
      Map.of(
          "pool", 0,
          "pool cameras", 0,
          "pool cameras --add=0", 0,
          "pool nobody", 1,
          "ring cache", 0,
          "owners cache key", 0,
          "voters", 0);

  private static final Map<String, Integer> ELECTION_COMMANDS =
      Map.of(
          "leader cache", 0,
          "resign cache", 0,
          "resign nobody", 1,
          "pool streams", 0);

  private static final Map<String, Integer> HISTORY_COMMANDS =
      Map.of(
          "events cameras", 0,
          "events billing", 0,
          "jobs hourly", 0,
          "pool streams --export=-", 0,
          "pool streams --count=1 --dry-run", 0);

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
          parts 0 active
          lock "[-0-9a-f]+"\
          """);

  @TempDir Path folder;
  private final Map<String, Integer> gossipPorts = freePorts();
  private final Map<String, Integer> httpPorts = freePorts();
  private Path released;
  private boolean hasJobsAndVoters;
  private boolean hasInitAndRestarts;
  private boolean hasPoolsAndRegistrations;
  private boolean hasElectionsAndLargePools;
  private boolean hasStamps;
  private boolean hasStrongLocksAndHistory;
  private boolean hasLogs;
  private boolean hasSnapshotsAndStores;
  private boolean hasEntriesAndSettings;

  private static Map<String, Integer> freePorts() {
    return HOSTS.stream().collect(Collectors.toMap(host -> host, host -> FreePorts.one()));
  }

  /** A sample has only the newest release, from which most users upgrade. */
  static List<String> releases() throws IOException {
    String given = System.getProperty("released", "");
    List<String> commits = List.copyOf(additions().keySet());
    if (!given.isEmpty()) {
      return List.of(given);
    }
    return Sample.isWhole() ? commits : List.of(commits.get(commits.size() - 1));
  }

  /** What each release has added, by commit, oldest first. */
  private static Map<String, String> additions() throws IOException {
    Map<String, String> additions = new LinkedHashMap<>();
    Files.readAllLines(ROOT.resolve("scripts/dev/releases.txt")).stream()
        .filter(line -> !line.startsWith("#"))
        .map(line -> line.split(" +", 2))
        .forEach(words -> additions.put(words[0], words[1]));
    return additions;
  }

  /** Whether that release or an earlier one has added the feature. An archive has them all. */
  private static boolean has(String release, String feature) throws IOException {
    for (Map.Entry<String, String> added : additions().entrySet()) {
      if (added.getValue().contains(feature)) {
        return true;
      }
      if (added.getKey().equals(release)) {
        assertThat(additions().values()).anyMatch(later -> later.contains(feature));
        return false;
      }
    }
    throw new AssertionError("no release has added " + feature);
  }

  private Path launcher(String release) throws Exception {
    if (additions().containsKey(release)) {
      return Path.of(run(ROOT.resolve("scripts/dev/released").toString(), release));
    }
    if (!release.endsWith(".tar.gz")) {
      return Path.of(release);
    }
    Path unpacked = Files.createDirectory(folder.resolve("released"));
    run("tar", "-xf", release, "--strip-components=1", "-C", unpacked.toString());
    return unpacked.resolve("bin/ring-daemon");
  }

  /** What a program prints. */
  private static String run(String... command) throws Exception {
    return run(new ProcessBuilder(command));
  }

  private static String run(ProcessBuilder program) throws Exception {
    Process process = program.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(String.join(" ", program.command())).isZero();
    return output.strip();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void hostsAreUpgradedAndDowngradedOneByOneAndNothingIsLost(String release) throws Exception {
    released = launcher(release);
    hasJobsAndVoters = has(release, "jobs");
    hasInitAndRestarts = has(release, "init");
    hasPoolsAndRegistrations = has(release, "pools");
    hasElectionsAndLargePools = has(release, "elections");
    hasStamps = has(release, "stamped voters");
    hasStrongLocksAndHistory = has(release, "strong locks");
    hasLogs = has(release, "table logs");
    hasSnapshotsAndStores = has(release, "snapshots");
    hasEntriesAndSettings = has(release, "jobs as entries");
    try (EtcdServer etcd = EtcdServer.start(folder);
        Cluster cluster = new Cluster(folder);
        MixedJobs jobs = new MixedJobs(cluster, folder, released, hasInitAndRestarts);
        MixedChanges changes = new MixedChanges(cluster, folder);
        MixedPools pools = new MixedPools(cluster, folder, released, hasElectionsAndLargePools)) {
      for (String name : HOSTS) {
        cluster.nodes.add(start(name, etcd, released));
      }
      cluster.settled(cluster.nodes, LIMIT);
      change(cluster);
      DaemonProcess first = cluster.node("one");
      cluster.until(LIMIT, "all is stored", () -> STORED.matcher(state(first)).matches());
      String before = state(first);
      long epoch = first.epoch();
      if (hasJobsAndVoters) {
        jobs.start();
        assertThat(first.dataDir.resolve("default.jobs")).as("jobs are in gossip").exists();
      }
      if (hasPoolsAndRegistrations) {
        pools.start();
      }
      if (hasStrongLocksAndHistory) {
        changes.start(cluster.node("two"), released);
      }

      for (Path program : List.of(PRESENT, released)) {
        for (String name : HOSTS) {
          DaemonProcess replaced = cluster.node(name);
          stop(cluster, replaced);
          cluster.nodes.remove(replaced);
          cluster.nodes.add(start(name, etcd, program));
          cluster.settled(cluster.nodes, LIMIT);
          epoch = awaitState(cluster, before, epoch, name + " has changed to " + program);
          if (program.equals(PRESENT)) {
            anUpgradedDaemonShowsTheLevelsOfAll(cluster, cluster.node(name));
            onlyADaemonWithoutSnapshotsBlocksARestore(cluster.node(name));
          }
          if (hasPoolsAndRegistrations) {
            pools.replace(name, program);
            pools.check();
          } else if (program.equals(PRESENT)) {
            onlyUpgradedDaemonsNoticeARegistration(cluster, HOSTS.indexOf(name) + 1);
          }
          if (hasJobsAndVoters) {
            jobs.replace(name, program);
            jobs.check(cluster.node(name), program);
          }
          if (hasStrongLocksAndHistory) {
            changes.step(cluster.node(name));
          }
          if (hasLogs) {
            Path log = cluster.node(name).dataDir.resolve("default.jobs.log");
            cluster.until(LIMIT, name + " appends to a log", () -> Files.exists(log));
          }
          if (hasJobsAndVoters && program.equals(PRESENT)) {
            votersChangeOnceAllKnowStamps(cluster, name);
          }
        }
        if (program.equals(PRESENT)) {
          releasedCommandsWork(cluster);
          releasedClientsWork(cluster);
        }
      }
      if (hasStrongLocksAndHistory) {
        for (Path program : List.of(PRESENT, released, PRESENT)) {
          replaceAll(cluster, etcd, program);
          epoch = awaitState(cluster, before, epoch, "all have changed to " + program);
          pools.check();
          changes.step(cluster.node("one"));
        }
      }
    }
    if (hasInitAndRestarts) {
      joinTokensWorkInBothDirections();
    }
    if (hasSnapshotsAndStores) {
      poolsInAStoreAndSnapshotsWorkInBothDirections();
    }
    if (hasInitAndRestarts && !hasEntriesAndSettings) {
      theTokenOfAStoreAsksForALaterVersion();
    }
  }

  /** No peer keeps the tables meanwhile, so they must come from the other version's files. */
  private void replaceAll(Cluster cluster, EtcdServer etcd, Path program) throws Exception {
    for (DaemonProcess node : cluster.nodes) {
      node.signal("USR1");
    }
    for (DaemonProcess node : cluster.nodes) {
      assertThat(node.end()).isZero();
    }
    cluster.nodes.clear();
    for (String name : HOSTS) {
      cluster.nodes.add(start(name, etcd, program));
    }
    cluster.settled(cluster.nodes, LIMIT);
    for (DaemonProcess node : cluster.nodes) {
      assertThat(node.dataDir)
          .isDirectoryNotContaining("glob:**.{unused,corrupt,damaged,replaced}");
    }
  }

  /** In the end the list is as it was, but stamped. The release must go on with that. */
  private void votersChangeOnceAllKnowStamps(Cluster cluster, String upgraded) throws Exception {
    if (hasStamps || upgraded.equals(HOSTS.get(HOSTS.size() - 1))) {
      changeVoters(cluster, "remove", "\"done\"");
      changeVoters(cluster, "add", "\"done\"");
    } else {
      changeVoters(cluster, "remove", "runs an older release");
    }
  }

  /** The API wants the request again while the change is under way. */
  private void changeVoters(Cluster cluster, String verb, String expected) throws Exception {
    DaemonProcess node = cluster.node(HOSTS.get(0));
    String body = "{\"%s\": [\"%s\"]}".formatted(verb, addresses().get(1));
    Callable<String> change =
        () ->
            cluster.await(
                LIMIT,
                body + " is decided",
                () ->
                    Requests.succeedAtAnyRelease(
                            node.to("/api/v1/rings/default/voters"), "POST", body)
                        .toString(),
                answer -> !answer.contains("\"waiting\""));
    // Without a leader, a change of voters is refused.
    Predicate<String> metNoLeader =
        it -> !it.contains(expected) && assertDoesNotThrow(node::leader).isEmpty();
    assertThat(Repeats.whileRefused(change, metNoLeader)).contains(expected);
  }

  /** The first {@code upgraded} hosts run the present code. */
  private static void onlyUpgradedDaemonsNoticeARegistration(Cluster cluster, int upgraded)
      throws Exception {
    String path = "/api/v1/rings/registered";
    put(cluster, path + "/registrations/a", "{\"incarnation\": \"1\", \"ttl\": \"10m\"}");
    for (String name : HOSTS.subList(0, upgraded)) {
      cluster.until(LIMIT, name + " knows the ring", () -> cluster.node(name).status(path) == 200);
    }
    for (String name : HOSTS.subList(upgraded, HOSTS.size())) {
      DaemonProcess older = cluster.node(name);
      cluster.until(LIMIT, name + " ignores the ring", () -> older.status(path) == 404);
      assertThat(Files.readString(older.log)).doesNotContain("registered", "codec");
    }
  }

  private void onlyADaemonWithoutSnapshotsBlocksARestore(DaemonProcess node) throws Exception {
    boolean allHaveThem = hasSnapshotsAndStores || node.name.equals(HOSTS.get(HOSTS.size() - 1));
    String check = "{\"action\": \"check\", \"transfer\": 1, \"last\": true}";
    var answer = Requests.send(node.to("/api/v1/snapshot/rings"), "POST", check);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(allHaveThem ? 200 : 422);
  }

  private static void anUpgradedDaemonShowsTheLevelsOfAll(Cluster cluster, DaemonProcess node) {
    cluster.until(
        LIMIT,
        "every member has a protocol level and a plain version",
        () ->
            node.json("/api/v1/members")
                    .path("members")
                    .valueStream()
                    .filter(member -> member.path("protocolLevel").isInt())
                    .filter(member -> !member.path("version").asString().contains("+"))
                    .count()
                == HOSTS.size());
  }

  /** Announces a restart if the release can, and then waits until all others have understood it. */
  private void stop(Cluster cluster, DaemonProcess node) throws Exception {
    node.signal(hasInitAndRestarts ? "USR1" : "TERM");
    assertThat(node.end()).isZero();
    if (hasInitAndRestarts) {
      for (DaemonProcess other : cluster.others(node)) {
        cluster.until(
            LIMIT,
            other.name + " shows that " + node.name + " restarts",
            () -> other.instance(node.name).orElseThrow().toString().contains("restarting"));
      }
    }
  }

  /**
   * The release begins a cluster, the present code joins it, and the release joins by that host.
   */
  private void joinTokensWorkInBothDirections() throws Exception {
    Path dirs = Files.createDirectory(folder.resolve("init"));
    try (Cluster cluster = new Cluster(dirs)) {
      for (String name : HOSTS) {
        initAndStart(cluster, dirs, name, "--hosts=" + String.join(",", addresses()));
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
  private void initAndStart(Cluster cluster, Path dirs, String name, String firstOption)
      throws Exception {
    String program = programOf(name);
    Path token =
        name.equals("one") ? Files.createFile(dirs.resolve("token")) : dirs.resolve("token");
    Path dir = dirs.resolve(name);
    int httpPort = httpPorts.get(name);
    run(
        new ProcessBuilder(
                program,
                "init",
                name.equals("one") ? firstOption : "--join",
                "--dir=" + dir,
                "--node-name=" + name,
                "--address=127.0.0.1:" + gossipPorts.get(name),
                "--http-port=" + httpPort)
            .redirectInput(token.toFile()));
    Files.writeString(token, run(program, "init", "--print-token", "--dir=" + dir));

    List<String> command =
        List.of(program, "run", "--config.file=" + dir.resolve("ring-daemon.yaml"));
    DaemonProcess node =
        new DaemonProcess(name, httpPort, gossipPorts.get(name), dirs, List.of(), usual -> command);
    cluster.nodes.add(node);
    cluster.until(LIMIT, name + " runs", () -> node.status("/live") == 200);
  }

  /**
   * Each version in turn leads a ring in etcd alone, and the other one takes over what it wrote.
   */
  private void poolsInAStoreAndSnapshotsWorkInBothDirections() throws Exception {
    Path dirs = Files.createDirectory(folder.resolve("store"));
    try (EtcdServer etcd = EtcdServer.start(dirs);
        Cluster cluster = new Cluster(dirs)) {
      for (String name : List.of("one", "two")) {
        initAndStart(cluster, dirs, name, "--store=etcd://" + etcd.endpoint());
      }
      leaveAlone(cluster, cluster.node("one"));
      for (DaemonProcess writer : cluster.nodes) {
        String saved = "/api/v1/pools/saved-by-" + writer.name;
        String stored = "/api/v1/pools/stored-by-" + writer.name;
        String list = "{\"items\": [{\"name\": \"gate\", \"data\": \"554\"}]}";
        String job = "/api/v1/jobs/run-by-" + writer.name;
        if (hasEntriesAndSettings) {
          list = "{\"settings\": {\"joinDelay\": \"30s\"}, " + list.substring(1);
        }
        operate(writer, "PUT", saved, list);
        snapshot(writer, "save");
        operate(writer, "DELETE", saved, "");
        operate(writer, "PUT", stored, list);
        JsonNode run =
            operate(writer, "POST", job + "/begin?holder=a&every=24h&wait=30s", "")
                .required("epoch");
        operate(writer, "POST", job + "/end?holder=a&exit_code=0&epoch=" + run, "");
        if (hasEntriesAndSettings) {
          String key = "collectors/default/job-table/entries/run-by-" + writer.name + "/entry";
          cluster.until(LIMIT, "the job is an entry", () -> etcd.get(key).isPresent());
        }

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
          if (hasEntriesAndSettings) {
            assertThat(reader.json(pool).at("/settings/joinDelay").asString("")).isEqualTo("30s");
          }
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
    return Requests.succeedAtAnyRelease(
        node.to(path).header("Authorization", "Bearer " + token), method, body);
  }

  private void snapshot(DaemonProcess node, String action) throws Exception {
    run(
        programOf(node.name),
        "snapshot",
        action,
        folder.resolve("cluster.snap").toString(),
        "--request-timeout=1m",
        "--token-file=" + node.dataDir.resolve("operator.token"),
        "--url=http://127.0.0.1:" + node.httpPort);
  }

  private void theTokenOfAStoreAsksForALaterVersion() throws Exception {
    Path dirs = Files.createDirectory(folder.resolve("init-store"));
    try (EtcdServer etcd = EtcdServer.start(dirs)) {
      String printed =
          run(
              PRESENT.toString(),
              "init",
              "--store=etcd://" + etcd.endpoint(),
              "--dir=" + dirs.resolve("one"),
              "--http-port=" + httpPorts.get("one"),
              "--address=127.0.0.1:" + gossipPorts.get("one"));
      Files.writeString(dirs.resolve("token"), printed);
    }
    Path answer = dirs.resolve("answer");
    Process join =
        new ProcessBuilder(released.toString(), "init", "--join", "--dir=" + dirs.resolve("two"))
            .redirectInput(dirs.resolve("token").toFile())
            .redirectError(answer.toFile())
            .start();
    assertThat(join.waitFor()).isEqualTo(2);
    assertThat(answer).content().contains("needs a later version");
  }

  /** Waits until all nodes show {@code state} and a leader of {@code epoch} or a later one. */
  private long awaitState(Cluster cluster, String state, long epoch, String when) {
    String strength = hasJobsAndVoters ? "strong" : "advisory";
    long latest = epoch;
    for (DaemonProcess node : cluster.nodes) {
      String what = "after %s, %s shows ".formatted(when, node.name);
      cluster.until(LIMIT, what + state, () -> state(node).equals(state));
      JsonNode leader =
          cluster.await(
              LIMIT,
              what + "a leader that is " + strength,
              () -> node.json("/api/v1/rings/default/leader"),
              it -> it.path("strength").asString("").equals(strength));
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

  private DaemonProcess start(String name, EtcdServer etcd, Path program) throws IOException {
    List<String> options = new ArrayList<>();
    addresses().forEach(address -> options.add("--join=" + address));
    if (hasJobsAndVoters) {
      options.add("--set=rings.default.leader_election.voters=" + addresses());
    }
    if (hasInitAndRestarts) {
      options.add("--set=restart_grace=10m");
      options.add("--set=rings.default.key_hash=mixed");
    }
    if (hasStrongLocksAndHistory) {
      options.add("--set=locks.strong=true");
      options.add(
          "--set=pools.fallback_urls="
              + httpPorts.values().stream().map("\"http://127.0.0.1:%d\""::formatted).toList());
    }
    if (hasLogs) {
      options.add("--set=table_log=true");
    }
    options.add("--set=locks.enabled=true");
    options.add("--set=partition_rings.parts={partitions: [0], min_partition_owners_duration: 1s}");
    options.add("--set=rings.stored.tokens_observe_period=0s");
    options.add("--set=rings.stored.kvstore.store=etcd");
    options.add("--set=rings.stored.kvstore.etcd.endpoints=[%s]".formatted(etcd.endpoint()));
    return new DaemonProcess(
        name,
        httpPorts.get(name),
        gossipPorts.get(name),
        folder,
        options,
        command -> {
          List<String> changed = new ArrayList<>(command);
          changed.set(0, program.toString());
          return changed;
        });
  }

  /** Sets a flag and takes a lock. */
  private static void change(Cluster cluster) throws Exception {
    cluster.node("one").readOnly("two", true);
    JsonNode session = put(cluster, "/v1/session/create", "{\"TTL\": \"1h\", \"NodeChecks\": []}");
    put(cluster, "/v1/kv/lead?acquire=" + session.path("ID").asString(), "me");
  }

  private static JsonNode put(Cluster cluster, String path, String body) throws Exception {
    return Requests.succeedAtAnyRelease(cluster.node("one").to(path), "PUT", body);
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
    for (JsonNode partition : node.json("/api/v1/partition-rings/parts").path("partitions")) {
      state.add(
          "parts " + partition.path("partition") + " " + partition.path("state").asString(""));
    }
    return state.add("lock " + node.json("/v1/kv/lead").path(0).path("Session")).toString();
  }

  /** The released commands with the present daemons. */
  private void releasedCommandsWork(Cluster cluster) throws Exception {
    String url = "http://127.0.0.1:" + cluster.node("one").httpPort;
    Map<String, Integer> commands = new TreeMap<>(COMMANDS);
    if (hasJobsAndVoters) {
      commands.putAll(JOB_COMMANDS);
    }
    if (hasPoolsAndRegistrations) {
      commands.putAll(POOL_COMMANDS);
    }
    if (hasElectionsAndLargePools) {
      commands.putAll(ELECTION_COMMANDS);
    }
    if (hasStrongLocksAndHistory) {
      commands.putAll(HISTORY_COMMANDS);
    }
    try (Programs programs =
        new Programs(cluster, Files.createDirectory(folder.resolve("commands")))) {
      for (Map.Entry<String, Integer> command : commands.entrySet()) {
        String line = "'%s' %s --url=%s".formatted(released, command.getKey(), url);
        String code = command.getValue() + " ";
        Callable<String> result = () -> programs.run(cluster.node("one"), line);
        // These only read, and fail without a leader.
        if (command.getKey().matches("status|leader .*")) {
          cluster.await(LIMIT, line, result, it -> it.startsWith(code));
        } else {
          assertThat(Requests.run(cluster.node("one"), result)).as(line).startsWith(code);
        }
      }
    }
  }

  /** The released client libraries follow the present daemons while one leaves and returns. */
  private void releasedClientsWork(Cluster cluster) throws Exception {
    Path checkout = released.getParent().getParent();
    if (!Files.exists(checkout.resolve("docs/clients"))) { // a package
      return;
    }
    try (ReleasedClients clients = new ReleasedClients(cluster, cluster.node("one"), folder)) {
      clients.startJavaAndPython(checkout);
      if (hasJobsAndVoters) { // version 1 had neither
        clients.startGoAndLua(checkout);
      }
      clients.awaitAgreement();

      DaemonProcess leaving = cluster.node("three");
      leaving.terminate();
      assertThat(leaving.end()).isZero();
      cluster.settled(cluster.others(leaving), LIMIT);
      clients.awaitAgreement();

      cluster.restore(LIMIT);
      clients.awaitAgreement();
    }
    if (hasPoolsAndRegistrations) {
      try (ReleasedWorkers workers = new ReleasedWorkers(cluster, cluster.node("one"), folder)) {
        workers.start(checkout, hasElectionsAndLargePools);
        workers.awaitWork();
        workers.checkSettings();
        workers.checkDrain(
            released, Files.readString(checkout.resolve("docs/api.md")).contains("handover="));
        workers.stop();
      }
    }
  }
}
