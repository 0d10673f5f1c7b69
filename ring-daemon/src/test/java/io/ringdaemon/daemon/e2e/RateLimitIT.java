package io.ringdaemon.daemon.e2e;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The example of docs/rate-limit.md. */
@Tag("slow")
class RateLimitIT {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  @TempDir Path folder;

  @Test
  void onlyHealthyActiveProcessesShareTheLimit() throws Exception {
    String example = Docs.block("rate-limit.md", "python");
    Files.writeString(folder.resolve("ready.py"), example);
    Files.writeString(folder.resolve("joining.py"), example.replace("me.ready()", "pass"));
    String python =
        "PYTHONPATH='%s' exec python3 -uB ".formatted(Programs.ROOT.resolve("clients/python"));
    try (Cluster cluster = EmbeddedDaemon.cluster(1, folder);
        Programs programs = new Programs(cluster, folder)) {
      cluster.settled(cluster.nodes, LIMIT);
      DaemonProcess node = cluster.nodes.get(0);
      Process joining = programs.start(node, python + "joining.py");
      awaitLimit(cluster, programs, List.of(joining), 600);

      Process first = programs.start(node, python + "ready.py");
      Process second = programs.start(node, python + "ready.py");
      Process third = programs.start(node, python + "ready.py");
      awaitLimit(cluster, programs, List.of(first, second, third), 200);

      third.destroyForcibly();
      awaitLimit(cluster, programs, List.of(first, second), 300);
    }
  }

  private static void awaitLimit(
      Cluster cluster, Programs programs, List<Process> processes, int limit) {
    String line = "my limit: " + limit + ".0\n";
    for (Process process : processes) {
      cluster.until(LIMIT, line, () -> programs.output(process).endsWith(line));
    }
  }
}
