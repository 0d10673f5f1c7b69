package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Programs that a test starts beside a cluster. Their output is shown if it fails. */
final class Programs implements AutoCloseable {
  static final Path ROOT = Path.of(System.getProperty("project.root"));

  private final Cluster cluster;
  private final Path folder;
  private final Map<Process, Path> logs = new HashMap<>();

  Programs(Cluster cluster, Path folder) {
    this.cluster = cluster;
    this.folder = folder;
  }

  /** Starts a line of the shell in the test's folder. Clients in it ask {@code node}. */
  Process start(DaemonProcess node, String line) throws IOException {
    return start(node.httpPort, line);
  }

  Process start(int httpPort, String line) throws IOException {
    Path log = folder.resolve("program-" + logs.size() + ".log");
    ProcessBuilder program =
        new ProcessBuilder("sh", "-c", line)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    program
        .environment()
        .put(
            "PATH",
            ROOT.resolve("scripts") + ":" + System.getenv("PATH") + ":/usr/sbin:/usr/local/go/bin");
    program.environment().put("RING_DAEMON_URL", "http://127.0.0.1:" + httpPort);
    Process process = program.start();
    logs.put(process, log);
    cluster.otherLogs.add(log);
    return process;
  }

  /**
   * Adds host-0 to host-2 to the cluster, as {@code init} sets them up in folders of those names.
   */
  void initThreeHosts() throws IOException {
    initThreeHosts("");
  }

  /** The same with further options for the first {@code init}. HTTP stays on loopback. */
  void initThreeHosts(String options) throws IOException {
    Duration limit = Duration.ofMinutes(3);
    int ports = FreePorts.run(6);
    String hosts =
        "--hosts=127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d".formatted(ports, ports + 1, ports + 2);
    for (int i = 0; i < 3; i++) {
      String name = "host-" + i;
      Path dir = folder.resolve(name);
      String init =
          "ring-daemon init --dir=%s --node-name=%s --address=127.0.0.1:%d --http-port=%d "
              .formatted(dir, name, ports + i, ports + 3 + i);
      String line =
          i == 0
              ? init + hosts + " " + options
              : "ring-daemon init --print-token --dir=host-0 | " + init + "--join";
      assertThat(result(start(ports + 3 + i, line))).startsWith("0 ");
      DaemonProcess node =
          new DaemonProcess(
              name,
              ports + 3 + i,
              ports + i,
              folder,
              List.of(),
              usual ->
                  List.of(
                      usual.get(0),
                      "run",
                      "--config.file=" + dir.resolve("ring-daemon.yaml"),
                      "--set=server.http_listen_address=127.0.0.1"));
      cluster.nodes.add(node);
      cluster.until(limit, name + " answers", () -> node.status("/api/v1/members") == 200);
    }
    cluster.settled(cluster.nodes, limit);
  }

  /** Runs {@code command} in place of its shell, with the worker's token of such a host. */
  Process startAsWorker(DaemonProcess node, String command) throws IOException {
    return start(
        node,
        "export RING_DAEMON_TOKEN_FILE=%s/worker.token PYTHONPATH='%s' PYTHONDONTWRITEBYTECODE=1; exec %s"
            .formatted(node.name, ROOT.resolve("clients/python"), command));
  }

  /** Waits for the end: the exit code, a space, and the output. */
  String result(Process process) throws IOException {
    cluster.until(Duration.ofMinutes(4), "the program ends", () -> !process.isAlive());
    return process.exitValue() + " " + output(process);
  }

  /** What it has printed so far. */
  String output(Process process) throws IOException {
    return Files.readString(logs.get(process));
  }

  String run(DaemonProcess node, String line) throws IOException {
    return result(start(node, line));
  }

  @Override
  public void close() {
    for (Process process : logs.keySet()) {
      List<ProcessHandle> children = process.descendants().toList();
      process.destroyForcibly().onExit().join();
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }
}
