package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Short commands in the test's JVM. A line has the words after "ring-daemon", without quotes and
 * with absolute paths. A result is the exit code, a space, and the output. Pipes, terminals and
 * commands that keep running need {@link Programs}.
 */
final class Commands {
  /** For voters whose timing isn't the test's subject. */
  static final String PATIENT = "--set=rings.default.leader_election.patience=4";

  private static final Duration SOON = Duration.ofMinutes(3);

  private Commands() {}

  static String run(DaemonProcess node, String line) {
    String[] words = words(line + " --url=http://127.0.0.1:" + node.httpPort);
    Outcome outcome = assertTimeoutPreemptively(SOON, () -> Outcome.inRealTime(words), line);
    return outcome.code() + " " + outcome.err() + outcome.out();
  }

  /** The line with the operator's token of a host that {@link #init} has set up. */
  static String asOperator(DaemonProcess node, String line) {
    return line + " --token-file=" + node.dataDir.resolve("operator.token");
  }

  /** Runs a line that must succeed, again only while no leader decides. */
  static String change(DaemonProcess node, String line) throws Exception {
    String result = Requests.run(node, () -> run(node, line));
    assertThat(result).as(() -> line + "\n" + node.tail()).startsWith("0 ");
    return result;
  }

  /**
   * Sets up a host with {@code init} in the folder of its name, and starts it. With "--join" among
   * the options, it gets the token of the cluster's first host.
   *
   * @param settings further options of its daemon
   */
  static DaemonProcess init(
      Cluster cluster, String name, int gossipPort, String options, String... settings)
      throws IOException {
    int httpPort = FreePorts.one();
    String token =
        options.contains("--join")
            ? Outcome.inRealTime("init", "--print-token", "--dir=" + cluster.nodes.get(0).dataDir)
                .out()
            : "";
    String line =
        "init --dir=%s --node-name=%s --address=127.0.0.1:%d --http-port=%d %s"
            .formatted(cluster.folder.resolve(name), name, gossipPort, httpPort, options);
    Outcome outcome = Outcome.withInput(token, words(line));
    assertThat(outcome.code()).as(outcome.err()).isZero();
    List<String> all = new ArrayList<>(List.of(settings));
    all.add("--set=server.http_listen_address=127.0.0.1");
    DaemonProcess node = cluster.addConfigured(name, httpPort, gossipPort, all);
    cluster.until(SOON, name + " answers", () -> node.status("/api/v1/members") == 200);
    return node;
  }

  /** Adds the voters host-0 to host-2. The options are those of the first {@code init}. */
  static void initThreeHosts(Cluster cluster, String options, String... settings)
      throws IOException {
    int port = FreePorts.run(3);
    String hosts =
        "--hosts=127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d ".formatted(port, port + 1, port + 2);
    for (int i = 0; i < 3; i++) {
      init(cluster, "host-" + i, port + i, i == 0 ? hosts + options : "--join", settings);
    }
    cluster.settled(cluster.nodes, SOON);
  }

  private static String[] words(String line) {
    return line.strip().split(" +", -1);
  }
}
