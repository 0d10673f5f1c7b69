package io.ringdaemon.daemon.e2e;

import io.ringdaemon.FreePorts;
import io.ringdaemon.client.RingClient;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The examples of the client libraries beside real daemons, one of which is killed. */
@Tag("slow")
class ClientExamplesIT {
  private static final int CACHE_OFFSET = 1000; // from the port of its daemon
  private static final Path ROOT = Path.of(System.getProperty("project.root"));
  private static final Duration START = Duration.ofMinutes(3);
  private static final Duration SOON = Duration.ofMinutes(1);

  private final List<Process> programs = new ArrayList<>();
  private final HttpClient http = HttpClient.newHttpClient();

  @TempDir Path folder;

  private Path start(DaemonProcess node, String name, List<String> command) throws IOException {
    Path log = folder.resolve(name + "-" + node.name);
    List<String> all = new ArrayList<>(command);
    all.add("http://127.0.0.1:" + node.httpPort);
    ProcessBuilder program =
        new ProcessBuilder(all).directory(ROOT.toFile()).redirectErrorStream(true);
    program.environment().put("PYTHONPATH", "docs/clients/python");
    program.environment().put("PYTHONDONTWRITEBYTECODE", "1");
    programs.add(program.redirectOutput(log.toFile()).start());
    return log;
  }

  /** The value of a key from the cache beside a daemon; empty if that doesn't answer. */
  private String value(DaemonProcess node, String key) throws InterruptedException {
    URI uri = URI.create("http://127.0.0.1:" + (node.httpPort + CACHE_OFFSET) + "/" + key);
    try {
      HttpRequest request = HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(5)).build();
      return http.send(request, HttpResponse.BodyHandlers.ofString()).body().strip();
    } catch (IOException notYet) {
      return "";
    }
  }

  /** Whether both caches give the same value for each key, and it comes from its owner. */
  private boolean shared(RingClient ring, DaemonProcess one, DaemonProcess other)
      throws InterruptedException {
    for (int i = 0; i < 20; i++) {
      String key = "user-" + i;
      String expected = "value of " + key + " from " + ring.owner(key).id();
      if (!value(one, key).equals(expected) || !value(other, key).equals(expected)) {
        return false;
      }
    }
    return true;
  }

  /** The jobs in the last complete line of a worker. */
  private static List<String> jobs(Path log) throws IOException {
    List<String> lines =
        Files.readAllLines(log).stream().filter(line -> line.contains(" jobs: ")).toList();
    String last = lines.isEmpty() ? "" : lines.get(lines.size() - 1);
    return Stream.of(last.split(" ", -1)).filter(word -> word.startsWith("report-")).toList();
  }

  private static boolean allDoneOnce(List<Path> workers) throws IOException {
    List<String> done = new ArrayList<>();
    for (Path worker : workers) {
      done.addAll(jobs(worker));
    }
    Set<String> different = new HashSet<>(done);
    return done.size() == 40 && different.size() == 40;
  }

  @Test
  void cacheAndWorkersShareTheKeysAlsoAfterADaemonWasKilled() throws Exception {
    List<String> java =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx64m",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            "docs/examples/ShardedCache.java");
    try (Cluster cluster = Cluster.of(3, folder, () -> FreePorts.pair(CACHE_OFFSET))) {
      DaemonProcess one = cluster.nodes.get(0);
      DaemonProcess two = cluster.nodes.get(1);
      DaemonProcess three = cluster.nodes.get(2);
      cluster.settled(cluster.nodes, START);
      List<Path> caches = new ArrayList<>();
      List<Path> workers = new ArrayList<>();
      for (DaemonProcess node : cluster.nodes) {
        caches.add(start(node, "cache", java));
        workers.add(start(node, "worker", List.of("python3", "docs/examples/workers.py")));
      }
      cluster.otherLogs.addAll(caches);
      cluster.otherLogs.addAll(workers);
      try (RingClient ring =
          RingClient.builder("default").daemon("http://127.0.0.1:" + one.httpPort).connect()) {
        ring.await(SOON);
        cluster.until(START, "a cache of three", () -> shared(ring, one, three));
        cluster.until(SOON, "each job done once", () -> allDoneOnce(workers));

        three.kill();
        programs.get(4).destroyForcibly(); // its cache
        programs.get(5).destroyForcibly(); // its worker

        cluster.until(
            SOON,
            "ring-3 owns nothing",
            () -> ring.owners("k").instances().stream().noneMatch(o -> o.id().equals("ring-3")));
        cluster.until(SOON, "a cache of two", () -> shared(ring, one, two));
        cluster.until(SOON, "jobs taken over", () -> allDoneOnce(workers.subList(0, 2)));
        cluster.until(
            SOON,
            "both programs say what moved",
            () ->
                Files.readString(caches.get(0)).contains("moved ring-3 -> ring-1: ")
                    && Files.readString(workers.get(0)).contains(": ring-3 -> ring-"));
      }
    } finally {
      programs.forEach(Process::destroyForcibly);
    }
  }
}
