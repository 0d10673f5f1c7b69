package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Repeats;
import io.ringdaemon.Sample;
import io.ringdaemon.daemon.disk.SavedTables;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.job.JobCodec;
import io.ringdaemon.pool.PoolCodec;
import io.ringdaemon.table.internal.log.TableFormat;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Daemons with the default heap, whose tables are filled until they refuse more (docs/limits.md).
 * Then a voter loses its disk, the leader dies and is replaced, and the last first voter dies.
 */
@Tag("slow")
class FullTablesIT {
  private static final Duration SOON = Duration.ofMinutes(3);

  enum Table {
    POOLS,
    ELECTIONS,
    JOBS,
    LOCKS
  }

  @TempDir Path folder;
  private final List<Integer> ports =
      IntStream.range(0, 4).mapToObj(host -> DaemonProcess.freePort()).toList();
  private final Random chance = new Random(1);

  /** Paths that every daemon must be able to answer. */
  private final List<String> stored = new ArrayList<>();

  private Cluster cluster;

  static List<Set<Table>> tables() {
    List<Set<Table>> cases = new ArrayList<>();
    EnumSet.allOf(Table.class).forEach(table -> cases.add(EnumSet.of(table)));
    return Sample.of(cases, cases.size(), 0);
  }

  @ParameterizedTest
  @MethodSource("tables")
  void survivesTheLossOfADiskAndOfVoters(Set<Table> tables) throws Exception {
    try (Cluster daemons = new Cluster(folder)) {
      startVoters(daemons);
      for (Table table : tables) {
        fill(table, cluster.leader());
      }
      DaemonProcess leader = cluster.leader();
      DaemonProcess wiped = cluster.others(leader).get(0);
      DaemonProcess kept = cluster.others(leader).get(1);

      wiped.kill();
      Files.move(wiped.dataDir, folder.resolve("lost"));
      wiped.start();
      awaitEverything(wiped);
      cluster.until(SOON, "the voter counts again", () -> hasCompleteFiles(wiped));

      leader.kill();
      DaemonProcess newcomer = start(3);
      String change =
          "{\"add\": [\"%s\"], \"remove\": [\"%s\"]}"
              .formatted(address(newcomer.gossipPort), address(leader.gossipPort));
      cluster.until(
          SOON, "the newcomer is a member", () -> wiped.state(newcomer.name).equals("ACTIVE"));
      cluster.until(
          SOON,
          "the voter is replaced",
          () ->
              wiped
                  .change("POST", "/api/v1/rings/default/voters", change)
                  .toString()
                  .contains("\"done\""));

      kept.kill();
      awaitEverything(wiped);
      awaitEverything(newcomer);
      for (Table table : tables) {
        assertThat(remove(table, newcomer)).as("%s", table).isTrue();
      }
    }
  }

  /**
   * The leader dies during the restore. Then all lists and keys are changed, and replaced again.
   */
  @Test
  @Tag("thorough")
  void allOfThemAreSavedAndRestored() throws Exception {
    List<String> saved;
    try (Cluster daemons = new Cluster(folder)) {
      startVoters(daemons);
      for (Table table : Table.values()) {
        fill(table, cluster.leader());
      }
      saved = contents(cluster.leader());
      succeeds(snapshot("save", cluster.others(cluster.leader()).get(0)));
    }
    try (Cluster daemons = new Cluster(Files.createDirectory(folder.resolve("new")))) {
      startVoters(daemons);
      DaemonProcess leader = cluster.leader();
      DaemonProcess node = cluster.others(leader).get(0);
      Process restore = snapshot("restore", node);
      cluster.until(
          SOON,
          "the first list is restored",
          () -> node.status(stored.get(0)) == 200 || !restore.isAlive());
      leader.kill();
      succeeds(restore);
      cluster.await(SOON, "all is equal", () -> contents(node), saved::equals);

      for (JsonNode pool : node.json("/api/v1/pools").path("pools")) {
        assertThat(
                decided(
                        node,
                        "PUT",
                        "/api/v1/pools/" + pool.path("pool").asString(),
                        list(pool.path("items").asInt()))
                    .statusCode())
            .isEqualTo(200);
      }
      for (JsonNode key : node.json("/v1/kv/?keys")) {
        decided(node, "PUT", "/v1/kv/" + key.asString(), noise(512 << 10));
      }
      succeeds(snapshot("restore --replace", node));
      cluster.await(SOON, "all is equal again", () -> contents(node), saved::equals);
    }
  }

  /** As a process, so that the command has its default heap too. */
  private Process snapshot(String action, DaemonProcess node) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Programs.ROOT.resolve("scripts/ring-daemon").toString(),
                "snapshot",
                "--url=http://" + address(node.httpPort)));
    command.addAll(List.of((action + " all.snap").split(" ", -1)));
    return new ProcessBuilder(command)
        .directory(folder.toFile())
        .redirectErrorStream(true)
        .redirectOutput(folder.resolve("snapshot.log").toFile())
        .start();
  }

  private void succeeds(Process command) throws Exception {
    try {
      cluster.until(SOON, "the command ends", () -> !command.isAlive());
    } finally {
      command.destroyForcibly();
    }
    assertThat(command.exitValue())
        .as("%s%s", Files.readString(folder.resolve("snapshot.log")), cluster.logs())
        .isZero();
  }

  /** A hash of each list and key, and the epochs of the first and the last job. */
  private List<String> contents(DaemonProcess node) throws Exception {
    List<String> contents = new ArrayList<>();
    for (JsonNode pool : node.json("/api/v1/pools").path("pools")) {
      contents.add(
          decided(node, "PATCH", "/api/v1/pools/" + pool.path("pool").asString(), "{\"add\": []}")
              .headers()
              .firstValue("ETag")
              .orElseThrow());
    }
    for (JsonNode key : node.json("/v1/kv/?keys")) {
      contents.add(key + " " + node.page("/v1/kv/" + key.asString() + "?raw").hashCode());
    }
    for (int job : List.of(0, 9_999)) {
      contents.add(node.json("/api/v1/jobs/%0128d".formatted(job)).at("/runs/0/epoch").toString());
    }
    return contents;
  }

  private void startVoters(Cluster daemons) throws IOException {
    cluster = daemons;
    for (int host = 0; host < 3; host++) {
      start(host);
    }
    cluster.settled(cluster.nodes, SOON);
  }

  private static String address(int port) {
    return "127.0.0.1:" + port;
  }

  private DaemonProcess start(int host) throws IOException {
    String voters =
        ports.subList(0, 3).stream().map(FullTablesIT::address).collect(Collectors.joining(", "));
    List<String> options = new ArrayList<>();
    ports.subList(0, 3).forEach(port -> options.add("--join=" + address(port)));
    options.add("--set=rings.default.leader_election.voters=[" + voters + "]");
    options.add(Commands.PATIENT);
    options.add("--set=locks.enabled=true");
    return cluster.add("host-" + host, ports.get(host), options);
  }

  private void fill(Table table, DaemonProcess node) throws Exception {
    switch (table) {
      case POOLS -> {
        for (int size : List.of(10_000, 1_000)) {
          String path = "/api/v1/pools/site-" + size + "-";
          int count =
              untilRefused(
                  1, i -> () -> decided(node, "PUT", path + i, list(size)), "Remove a pool");
          IntStream.range(0, count)
              .forEach(i -> stored.add(path + i + "/items/camera-" + (size - 1)));
        }
      }
      case ELECTIONS -> {
        String join = "{\"incarnation\": \"a\", \"seen\": 0, \"lease\": \"10m\"}";
        String path = "/api/v1/elections/app-%d/candidates/%0128d";
        int count =
            untilRefused(20, i -> () -> decided(node, "POST", path.formatted(i, 0), join), "200");
        assertThat(count).isEqualTo(200);
        // With twelve more candidates each, they have almost 1 MiB.
        all(
                200,
                0,
                2_400,
                i -> () -> decided(node, "POST", path.formatted(i % 200, 1 + i / 200), join))
            .forEach(answer -> assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200));
        stored.addAll(List.of("/api/v1/elections/app-0", "/api/v1/elections/app-199"));
      }
      case JOBS -> {
        String path = "/api/v1/jobs/%0128d";
        IntFunction<Callable<HttpResponse<String>>> begin =
            i -> () -> decided(node, "POST", path.formatted(i) + "/begin?every=24h&now=true", "");
        assertThat(untilRefused(200, begin, "10,000 jobs")).isEqualTo(10_000);
        stored.addAll(List.of(path.formatted(0), path.formatted(9_999)));
      }
      case LOCKS -> {
        int count =
            untilRefused(
                1, i -> () -> decided(node, "PUT", "/v1/kv/key-" + i, noise(512 << 10)), "no room");
        IntStream.range(0, count).forEach(i -> stored.add("/v1/kv/key-" + i + "?stale&keys"));
      }
    }
  }

  /** A full table refuses no removal. */
  private boolean remove(Table table, DaemonProcess node) throws Exception {
    String path =
        switch (table) {
          case POOLS -> "/api/v1/pools/site-10000-0";
          case ELECTIONS -> "/api/v1/elections/app-0/candidates/%0128d?incarnation=a".formatted(0);
          case JOBS -> "/api/v1/jobs/%0128d".formatted(0);
          case LOCKS -> "/v1/kv/key-0";
        };
    AtomicInteger attempts = new AtomicInteger();
    var request = node.to(path).DELETE().timeout(Duration.ofMinutes(3)).build();
    int status =
        Repeats.whileRefused(
                () -> {
                  attempts.incrementAndGet();
                  return HttpClient.newHttpClient()
                      .send(request, HttpResponse.BodyHandlers.ofString());
                },
                Requests::isUndecided)
            .statusCode();
    return status < 300 || (status == 404 && attempts.get() > 1); // an unanswered one has done it
  }

  /** Six such lists of 10,000 items come close to the limits of both items and bytes. */
  private String list(int size) {
    return IntStream.range(0, size)
        .mapToObj(i -> "{\"name\": \"camera-%d\", \"data\": \"%s\"}".formatted(i, noise(204)))
        .collect(Collectors.joining(",", "{\"items\": [", "]}"));
  }

  /** A text that can't be compressed. */
  private String noise(int length) {
    byte[] bytes = new byte[length / 4 * 3];
    chance.nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }

  /** Returns how many requests have succeeded. The limit must be a multiple of {@code atOnce}. */
  private static int untilRefused(
      int atOnce, IntFunction<Callable<HttpResponse<String>>> request, String limit)
      throws Exception {
    for (int count = 0; ; count += atOnce) {
      for (HttpResponse<String> answer : all(atOnce, count, count + atOnce, request)) {
        if (answer.statusCode() != 200) {
          assertThat(answer.body()).contains(limit);
          return count;
        }
      }
    }
  }

  private static List<HttpResponse<String>> all(
      int atOnce, int from, int to, IntFunction<Callable<HttpResponse<String>>> request)
      throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(atOnce);
    try {
      List<HttpResponse<String>> answers = new ArrayList<>();
      for (Future<HttpResponse<String>> answer :
          threads.invokeAll(IntStream.range(from, to).mapToObj(request).toList())) {
        answers.add(answer.get());
      }
      return answers;
    } finally {
      threads.shutdownNow();
    }
  }

  private static HttpResponse<String> decided(
      DaemonProcess node, String method, String path, String body) throws Exception {
    return Requests.send(node.to(path), method, body);
  }

  private void awaitEverything(DaemonProcess node) {
    for (String path : stored) {
      cluster.until(SOON, node.name + " has " + path, () -> node.status(path) == 200);
    }
  }

  private static boolean hasCompleteFiles(DaemonProcess node) throws IOException {
    var jobs = new TableFormat<>(JobCodec.INSTANCE, JobCodec::encodeCopy, JobCodec::decodeCopy);
    var pools = new TableFormat<>(PoolCodec.INSTANCE, PoolCodec::encodeCopy, PoolCodec::decodeCopy);
    for (String table : List.of("elections", "pools", "large-pools", "pool-pieces")) {
      if (!SavedTables.isComplete(node.dataDir.resolve("default." + table), pools)) {
        return false;
      }
    }
    return SavedTables.isComplete(node.dataDir.resolve("default.jobs"), jobs);
  }
}
