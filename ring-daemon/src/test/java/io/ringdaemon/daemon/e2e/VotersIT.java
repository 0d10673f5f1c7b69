package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.ringdaemon.FreePorts;
import io.ringdaemon.Repeats;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code voters} on a cluster that {@code init} made, with a service, a pool and an application.
 */
@Tag("slow")
@Tag("alone")
class VotersIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final int HOSTS = 4;

  /** The lease is long, because a daemon takes long to start again on a busy machine. */
  private static final String WORK = "--lease=3m -- sh -c 'echo $$ >>starts; exec sleep 900'";

  @TempDir Path folder;
  private final int ports = FreePorts.run(HOSTS);
  private Cluster cluster;
  private Programs programs;

  @Test
  void aClusterGetsVotersLosesOneAndThenMost() throws Exception {
    try (Cluster daemons = new Cluster(folder);
        Programs started = new Programs(daemons, folder)) {
      cluster = daemons;
      programs = started;
      init(0, "--hosts=" + address(0));
      join(1);
      join(2);
      cluster.settled(cluster.nodes, SOON);
      startWork();

      String first =
          "voters default --add=%s --add=%s --add=%s".formatted(address(0), address(1), address(2));
      assertThat(statusWithoutStalls()).startsWith("0 ").contains("has no voters", first);
      assertThat(run(1, first + file(1))).startsWith("0 ").contains("Wrote the voters");
      awaitVoters(0, 1, 2);
      assertThat(cluster.nodes.get(0).json("/api/v1/pools/cameras").path("strength").asString())
          .isEqualTo("strong");

      join(3);
      assertThat(config(3)).content().as("from the cluster").contains(address(2));
      cluster.nodes.get(2).kill();
      awaitVoterBelowItsHost();
      String replace = "voters --remove=%s --add=%s".formatted(address(2), address(3));
      assertThat(run(3, "voters --remove=%s --add=127.0.0.1:1".formatted(address(1)) + file(3)))
          .startsWith("1 ")
          .contains("no running member has the address 127.0.0.1:1");
      assertThat(run(3, replace + file(3))).startsWith("0 ");
      awaitVoters(0, 1, 3);
      assertThat(run(1, "status"))
          .contains("doesn't say so yet", replace.substring("voters".length()));
      assertThat(run(1, replace + file(1))).startsWith("0 ").contains("Wrote the voters");
      assertThat(run(1, "status")).doesNotContain("doesn't say so yet");
      assertThat(starts()).as("the service and two children").hasSize(3);
      assertThat(starts()).allMatch(pid -> ProcessHandle.of(Long.parseLong(pid)).isPresent());

      cluster.nodes.get(1).kill();
      cluster.nodes.get(3).kill();
      String remove = "voters --remove=%s --remove=%s".formatted(address(1), address(3)) + file(0);
      assertThat(run(0, "voters --remove=" + address(1) + file(0)))
          .startsWith("1 ")
          .contains("use --force");
      assertThat(run(0, remove + " --force")).startsWith("0 ").contains("will be lost");
      awaitVoters(0);
      changePool("--add=yard");
    }
  }

  /**
   * Starting many programs can stall the daemons. They measure that, and report it for half a
   * minute. No other warning is waited for.
   */
  private String statusWithoutStalls() throws Exception {
    DaemonProcess node = cluster.nodes.get(1);
    Predicate<String> isStalling =
        status ->
            !status.startsWith("0 ")
                && assertDoesNotThrow(() -> node.json("/api/v1/health"))
                    .findValuesAsString("code")
                    .contains("host_stalling");
    return Repeats.whileRefused(() -> run(1, "status"), isStalling);
  }

  /** The consequences of a dead host are the only nested list of the overview. */
  private void awaitVoterBelowItsHost() {
    cluster.until(
        SOON,
        "the voter is below its host",
        () -> {
          String first = cluster.nodes.get(0).page("/").split("</ul>", -1)[0];
          return first.contains("class=\"cause\"") && first.contains("Voter host-2 at");
        });
  }

  private void startWork() throws Exception {
    changePool("--count=2");
    for (String command :
        List.of("work cameras " + WORK, "job scheduler " + WORK, "register cache -- sleep 900")) {
      programs.startAsWorker(cluster.nodes.get(0), "ring-daemon " + command);
    }
    cluster.until(
        SOON, "all work runs", () -> starts().size() == 3 && run(1, "rings").contains("cache"));
  }

  private List<String> starts() throws IOException {
    Path file = folder.resolve("starts");
    return Files.exists(file) ? Files.readAllLines(file) : List.of();
  }

  private String address(int host) {
    return "127.0.0.1:" + (ports + host);
  }

  private Path config(int host) {
    return folder.resolve("host-" + host).resolve("ring-daemon.yaml");
  }

  private String file(int host) {
    return " --config.file=" + config(host);
  }

  private void join(int host) throws IOException {
    init(host, "--join");
  }

  private void init(int host, String options) throws IOException {
    String name = "host-" + host;
    DaemonProcess node = Commands.init(cluster, name, ports + host, options);
    cluster.until(SOON, name + " is ready", () -> node.status("/ready") == 200);
  }

  private String run(int host, String command) {
    DaemonProcess node = cluster.nodes.get(host);
    return Commands.run(node, Commands.asOperator(node, command));
  }

  private void changePool(String option) throws Exception {
    DaemonProcess node = cluster.nodes.get(0);
    Commands.change(node, Commands.asOperator(node, "pool cameras " + option));
  }

  private void awaitVoters(int... hosts) {
    List<String> expected = Arrays.stream(hosts).mapToObj(this::address).sorted().toList();
    for (int host : hosts) {
      cluster.until(
          SOON,
          "host-%d has elected with %s".formatted(host, expected),
          () -> {
            var state = cluster.nodes.get(host).json("/api/v1/rings/default/voters");
            return state.path("elected").asBoolean(false)
                && state.path("voters").findValuesAsString("address").equals(expected);
          });
    }
  }
}
