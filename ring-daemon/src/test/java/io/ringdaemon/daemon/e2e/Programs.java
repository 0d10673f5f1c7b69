package io.ringdaemon.daemon.e2e;

import io.ringdaemon.Processes;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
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
   * Runs {@code command} in place of its shell, with the worker's token that {@code init} wrote.
   */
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
    logs.keySet().forEach(Processes::kill);
  }
}
