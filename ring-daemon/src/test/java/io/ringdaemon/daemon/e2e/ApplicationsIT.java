package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.client.RingClient;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.ring.KeyMove;
import io.ringdaemon.ring.Ring;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * The examples and {@code ring-daemon register} on three hosts that {@code init} has set up, with
 * no edit and no restart. The cache runs twice on each host; one of the six is the Java example.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ApplicationsIT {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final int KEYS = 3_000;
  private static final int JOBS = 40;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Map<String, String> loadAnswers = new HashMap<>(); // of one Load after the other
  private int loadRequests;
  private Path folder;
  private Cluster cluster;
  private Programs programs;

  /** A process of the example cache. */
  private final class Cache {
    final DaemonProcess node;
    final int port = FreePorts.one();
    private final String program;
    private Process process;

    Cache(DaemonProcess node, String program) {
      this.node = node;
      this.program = program;
    }

    Cache start() throws IOException {
      process = programs.startAsWorker(node, program + " " + port);
      return this;
    }

    void awaitReady() {
      cluster.until(SOON, port + " is ready", () -> programs.output(process).contains("ready\n"));
    }

    void stop(boolean kill) {
      if (kill) {
        process.destroyForcibly();
      } else {
        process.destroy();
      }
      cluster.until(SOON, port + " ends", () -> !process.isAlive());
    }

    String send(String method, String path, String body) throws Exception {
      HttpResponse<String> response =
          http.send(
              HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                  .method(method, HttpRequest.BodyPublishers.ofString(body))
                  .timeout(Duration.ofSeconds(30))
                  .build(),
              HttpResponse.BodyHandlers.ofString());
      return response.statusCode() + " " + response.body();
    }

    /** The keys in its own memory. */
    Set<String> keys() throws Exception {
      String lines = send("POST", "/_fetch", "0-4294967295");
      assertThat(lines).startsWith("200 ");
      return lines
          .substring(4)
          .lines()
          .map(line -> line.split(" ", 2)[0])
          .filter(key -> key.startsWith("user-"))
          .collect(Collectors.toSet());
    }
  }

  /** Overwrites and deletes keys, and checks before each write that the last one still holds. */
  private final class Load implements AutoCloseable {
    private final AtomicBoolean running = new AtomicBoolean(true);
    private final FutureTask<Integer> requests;

    Load(List<Cache> caches) {
      requests = new FutureTask<>(() -> send(caches));
      new Thread(requests).start();
    }

    private int send(List<Cache> caches) throws Exception {
      while (running.get()) {
        int number = ++loadRequests;
        String key = "/load-" + number % 100;
        assertThat(caches.get(number % caches.size()).send("GET", key, ""))
            .as(key)
            .isEqualTo(loadAnswers.getOrDefault(key, "404 "));
        Cache other = caches.get((number + 1) % caches.size());
        boolean delete = number % 3 == 0;
        assertThat(delete ? other.send("DELETE", key, "") : other.send("PUT", key, "" + number))
            .isEqualTo("204 ");
        loadAnswers.put(key, delete ? "404 " : "200 " + number);
        Thread.sleep(10); // leaves processor time to the cache that starts
      }
      return loadRequests;
    }

    void assertAllAnswersWereRight() throws Exception {
      running.set(false);
      requests.get();
    }

    @Override
    public void close() {
      running.set(false);
    }
  }

  /** Sends an old copy to all holders, as a slow hand-over would, after a write and a delete. */
  private static void assertLateCopiesLose(List<Cache> caches, Cache via) throws Exception {
    for (int i = 0; i < 40; i++) { // enough keys that the Java cache holds some
      String key = "late-" + i;
      boolean delete = i % 2 == 0;
      assertThat(via.send(delete ? "DELETE" : "PUT", "/" + key, "")).isEqualTo("204 ");
      for (Cache cache : caches) {
        assertThat(cache.send("POST", "/_store", key + " 1 old\n")).matches("(?s)(204|409) .*");
        assertThat(cache.send("GET", "/_local/" + key, "")).doesNotContain(" 1 old");
      }
      assertThat(via.send("GET", "/" + key, "")).isEqualTo(delete ? "404 " : "200 ");
    }
  }

  @BeforeAll
  void startHosts(@TempDir Path shared) throws Exception {
    folder = shared;
    cluster = new Cluster(folder);
    programs = new Programs(cluster, folder);
    Commands.initThreeHosts(cluster, "", Commands.PATIENT);
  }

  @BeforeEach
  void restoreHosts() throws Exception {
    cluster.restore(SOON);
  }

  @AfterEach
  void stopPrograms() {
    programs.close();
  }

  @AfterAll
  void stopHosts() {
    cluster.close();
  }

  private static String example(String name) {
    return "'" + Programs.ROOT.resolve("docs/examples").resolve(name) + "'";
  }

  private List<Cache> startCaches() throws IOException {
    String python = "python3 " + example("sharded_cache.py");
    String java =
        "'%s' -Xmx64m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp '%s/*' %s"
            .formatted(
                Path.of(System.getProperty("java.home"), "bin", "java"),
                Programs.ROOT.resolve("ring-daemon/target/lib"),
                example("ShardedCache.java"));
    List<Cache> caches = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      caches.add(new Cache(cluster.nodes.get(i / 2), i == 2 ? java : python).start());
    }
    caches.forEach(Cache::awaitReady);
    return caches;
  }

  /**
   * Waits until each key is stored exactly twice, on two hosts. Returns the keys of each process.
   */
  private List<Set<String>> awaitTwoCopies(List<Cache> caches, String when) {
    List<Set<String>> held = new ArrayList<>();
    cluster.await(
        SOON,
        "two copies of each key " + when,
        () -> {
          held.clear();
          Map<String, List<String>> hosts = new HashMap<>();
          for (Cache cache : caches) {
            held.add(cache.keys());
            held.get(held.size() - 1)
                .forEach(key ->
                    hosts.computeIfAbsent(key, any -> new ArrayList<>()).add(cache.node.name));
          }
          return hosts.values().stream()
              .filter(on -> on.size() == 2 && Set.copyOf(on).size() == 2)
              .count();
        },
        count -> count == KEYS);
    return held;
  }

  @Test
  void deploysRestartsAndALostHostLoseNoKey() throws Exception {
    List<Cache> caches = startCaches();
    for (DaemonProcess node : cluster.nodes) {
      cluster.until(SOON, "six instances serve", () -> serving(node, "cache").size() == 6);
    }
    for (int i = 0; i < KEYS; i++) {
      assertThat(caches.get(i % 6).send("PUT", "/user-" + i, "value " + i)).isEqualTo("204 ");
    }
    List<Set<String>> atFirst = awaitTwoCopies(caches, "at first");
    for (Cache pythonOrJava : List.of(caches.get(0), caches.get(2))) {
      assertLateCopiesLose(caches, pythonOrJava);
    }
    assertThat(cluster.nodes.get(0).page("/cache/ring"))
        .contains("All 6 instances are up", "host-2");

    for (boolean kill : List.of(false, true)) {
      for (Cache cache : caches) {
        try (Load load = new Load(caches.stream().filter(other -> other != cache).toList())) {
          cache.stop(kill);
          cache.start().awaitReady();
          load.assertAllAnswersWereRight();
        }
      }
      assertThat(awaitTwoCopies(caches, kill ? "after kill -9" : "after leave()"))
          .isEqualTo(atFirst);
    }

    DaemonProcess first = cluster.nodes.get(0);
    assertThat(Commands.run(first, Commands.asOperator(first, "drain"))).startsWith("0 ");
    for (Cache drained : caches.subList(0, 2)) {
      assertThat(drained.keys()).as("keys that are left when drain has returned").isEmpty();
    }
    awaitTwoCopies(caches.subList(2, 6), "on the hosts that aren't drained");
    Commands.run(first, Commands.asOperator(first, "drain --undo"));
    cluster.until(
        SOON, "the keys are back", () -> awaitTwoCopies(caches, "after the drain").equals(atFirst));

    restartDaemonsWithoutMovingKeys();

    cluster.nodes.get(0).kill();
    caches.subList(0, 2).forEach(cache -> cache.stop(true));
    awaitTwoCopies(caches.subList(2, 6), "after the loss of a host");
    for (int i = 0; i < KEYS; i += 97) {
      assertThat(caches.get(2 + i % 4).send("GET", "/user-" + i, "")).isEqualTo("200 value " + i);
    }
  }

  /** A client on each host sees every view of its daemon, also the first one after a start. */
  private void restartDaemonsWithoutMovingKeys() throws Exception {
    List<String> moved = new CopyOnWriteArrayList<>();
    List<RingClient> clients = new ArrayList<>();
    try {
      for (DaemonProcess node : cluster.nodes) {
        RingClient client =
            RingClient.builder("cache").daemon("http://127.0.0.1:" + node.httpPort).connect();
        clients.add(client);
        client.await(SOON);
        Ring first = client.ring();
        client.onChange((before, after) -> {
          if (!KeyMove.between(first, after).isEmpty()) {
            moved.add(
                node.name
                    + " saw "
                    + after.instances().stream()
                        .map(one -> one.id() + " " + one.health())
                        .toList());
          }
        });
      }
      for (DaemonProcess node : cluster.nodes) {
        node.signal("USR1");
        assertThat(node.end()).isZero();
        node.start();
        cluster.until(SOON, node.name + " is ready", () -> node.status("/ready") == 200);
      }
      for (RingClient client : clients) {
        cluster.until(
            SOON,
            "all processes have returned",
            () ->
                client.problem().isEmpty()
                    && client.ring().instances().stream().allMatch(one -> one.health().well()));
      }
      assertThat(moved).isEmpty();
    } finally {
      clients.forEach(RingClient::close);
    }
  }

  private static List<JsonNode> serving(DaemonProcess node, String ring)
      throws InterruptedException {
    return node.json("/api/v1/rings/" + ring)
        .path("instances")
        .valueStream()
        .filter(one -> one.path("state").asString().equals("ACTIVE"))
        .filter(one -> one.path("status").asString().equals("healthy"))
        .toList();
  }

  /** The jobs in the last line of a worker. */
  private List<String> jobs(Process worker) throws IOException {
    List<String> lines =
        programs.output(worker).lines().filter(line -> line.contains(" jobs:")).toList();
    String last = lines.isEmpty() ? "" : lines.get(lines.size() - 1);
    return Stream.of(last.split(" ", -1)).filter(word -> word.startsWith("report-")).toList();
  }

  private boolean eachJobIsDoneOnce(List<Process> workers) throws IOException {
    List<String> done = new ArrayList<>();
    for (Process worker : workers) {
      done.addAll(jobs(worker));
    }
    return done.size() == JOBS && Set.copyOf(done).size() == JOBS;
  }

  @Test
  void workersShareJobsAlsoOnOneHostAndStopWithoutTheirDaemon() throws Exception {
    List<Process> workers = new ArrayList<>();
    for (int host : List.of(0, 0, 1)) {
      // These hosts have one host name, so a worker must see the IDs that are taken on the others.
      DaemonProcess node = cluster.nodes.get(host);
      cluster.until(
          SOON,
          "the other workers are known",
          () -> workers.isEmpty() || serving(node, "workers").size() == workers.size());
      workers.add(programs.startAsWorker(node, "python3 " + example("workers.py")));
    }
    cluster.until(
        SOON,
        "each job is done once",
        () -> serving(cluster.nodes.get(0), "workers").size() == 3 && eachJobIsDoneOnce(workers));

    cluster.nodes.get(1).kill();

    cluster.until(SOON, "the others take over", () -> eachJobIsDoneOnce(workers.subList(0, 2)));
    cluster.until(SOON, "the orphan stops", () -> jobs(workers.get(2)).isEmpty());
  }

  @Test
  void registerMakesAnyProgramAnInstance() throws Exception {
    DaemonProcess here = cluster.nodes.get(0);
    DaemonProcess there = cluster.nodes.get(1);
    int port = FreePorts.one();
    String line =
        "ring-daemon register web --id='<a> b' --port=%1$d --label=version=7 -- sh -c 'echo \"$RING $INSTANCE_ID\"; while [ ! -e open ]; do sleep 0.1; done; exec python3 -m http.server -b 127.0.0.1 %1$d'"
            .formatted(port);
    Process killed = programs.startAsWorker(here, line);
    cluster.until(SOON, "it runs", () -> programs.output(killed).contains("web <a> b"));
    cluster.until(SOON, "it is JOINING", () -> there.page("/api/v1/rings/web").contains("JOINING"));

    Files.createFile(folder.resolve("open"));
    cluster.until(SOON, "it serves", () -> serving(there, "web").size() == 1);
    cluster.until(SOON, "lookups work", () -> here.status("/owner?ring=web&key=k") == 200);
    assertThat(there.status("/owner?ring=web&key=k")).isEqualTo(503);
    assertThat(there.page("/web/ring")).contains("&lt;a&gt; b", "version=7");
    assertThat(Commands.run(there, "ring web --template=nginx")).contains("127.0.0.1:" + port);
    assertThat(
            programs.result(
                programs.startAsWorker(
                    there, "ring-daemon register web --id='<a> b' --ttl=1s -- true")))
        .startsWith("1 ")
        .contains("belongs to another process, at 127.0.0.1:" + port + " on host-0");
    assertThat(
            programs.result(
                programs.startAsWorker(there, "ring-daemon register web --weight=33 -- true")))
        .startsWith("2 ")
        .contains("from 1 to 32");
    assertThat(
            programs.result(
                programs.startAsWorker(there, "ring-daemon register other -- sh -c 'exit 7'")))
        .startsWith("7 ");

    List<ProcessHandle> children = killed.descendants().toList();
    killed.destroyForcibly();
    cluster.until(SOON, "it loses its keys", () -> serving(there, "web").isEmpty());
    cluster.until(
        SOON, "its program ends", () -> children.stream().noneMatch(ProcessHandle::isAlive));

    Process stopped = programs.startAsWorker(here, line);
    cluster.until(SOON, "its successor serves", () -> serving(there, "web").size() == 1);
    stopped.destroy();
    assertThat(programs.result(stopped)).startsWith("143 ").contains("is LEAVING in the ring web");
    cluster.until(SOON, "the ring is gone", () -> there.status("/api/v1/rings/web") == 404);
  }
}
