package io.ringdaemon.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Daemons that {@code init} has set up. */
final class Hosts {
  private static final Path ROOT = Path.of(System.getProperty("project.root"));
  private static final Duration SOON = Duration.ofMinutes(3);

  private Hosts() {}

  /** Adds them to the cluster. They may not have found each other yet. */
  static void start(Cluster cluster, int count, Path folder) throws Exception {
    int ports = FreePorts.run(2 * count);
    String hosts =
        IntStream.range(0, count)
            .mapToObj(i -> "127.0.0.1:" + (ports + i))
            .collect(Collectors.joining(","));
    for (int i = 0; i < count; i++) {
      String name = "host-" + i;
      String init =
          "\"$0\" init --dir=%s --node-name=%s --address=127.0.0.1:%d --http-port=%d "
              .formatted(name, name, ports + i, ports + count + i);
      shell(
          folder,
          i == 0
              ? init + "--hosts=" + hosts
              : "\"$0\" init --print-token --dir=host-0 | " + init + "--join");
      DaemonProcess node = cluster.addConfigured(name, ports + count + i, ports + i, List.of());
      cluster.until(SOON, name + " answers", () -> node.status("/api/v1/members") == 200);
    }
  }

  /** {@code $0} is the command {@code ring-daemon}. */
  static void shell(Path folder, String line) throws Exception {
    Path log = folder.resolve("shell.log");
    Process shell =
        new ProcessBuilder("sh", "-c", line, ROOT.resolve("scripts/ring-daemon").toString())
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    assertThat(shell.waitFor()).as(Files.readString(log)).isZero();
  }
}
