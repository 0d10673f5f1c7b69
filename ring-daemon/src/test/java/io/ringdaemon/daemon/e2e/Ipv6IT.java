package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Hosts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A voter, a node and an application on three hosts that have only IPv6, with the chart's options.
 */
@Tag("slow")
class Ipv6IT {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final String NODE = "http://[fd77::2]:7980";

  @TempDir Path folder;

  @Test
  void daemonsThatListenOnAllAddressesServeAnApplication() throws Exception {
    Optional<String> obstacle = Hosts.obstacle();
    assumeTrue(obstacle.isEmpty(), obstacle::orElseThrow);
    Files.writeString(
        folder.resolve("application.py"),
        """
        import ringdaemon, time
        ringdaemon.register("cache", id="app", port=9000).ready(120)
        ringdaemon.lead("billing", lambda term: time.sleep(600), id="app", port=9001)
        """);
    try (Hosts hosts = new Hosts(3);
        Cluster cluster = new Cluster(folder);
        Programs programs = new Programs(cluster, folder)) {
      for (int i = 1; i <= 3; i++) {
        hosts.ask(i, "ip", "-4", "address", "flush", "dev", "net0");
        hosts.ask(i, "ip", "address", "add", "fd77::" + i + "/64", "dev", "net0", "nodad");
      }
      cluster.nodes.add(start(hosts, 1));
      cluster.nodes.add(start(hosts, 2));
      List<String> application =
          List.of(
              "env",
              "RING_DAEMON_URL='" + NODE + "'",
              "RING_DAEMON_WAIT=5m",
              "PYTHONPATH='" + Programs.ROOT.resolve("clients/python") + "'",
              "python3 -B application.py");
      programs.start(0, "exec " + String.join(" ", hosts.in(3, application)));

      String voter = "http://[fd77::1]:7980";
      for (String daemon : List.of(voter, NODE)) {
        cluster.await(
            SOON, "ready", () -> get(hosts, daemon + "/ready"), it -> it.startsWith("ready"));
      }
      assertThat(get(hosts, voter + "/api/v1/members"))
          .contains("\"[fd77::2]:7946\"", "\"[fd77::2]:7980\"");
      cluster.await(
          SOON,
          "the registration's address",
          () -> get(hosts, voter + "/api/v1/rings/cache/owners?key=k"),
          it -> it.contains("\"[fd77:0:0:0:0:0:0:3]:9000\""));
      cluster.await(
          SOON,
          "the leader's address",
          () -> get(hosts, NODE + "/api/v1/elections/billing"),
          it -> it.contains("\"[fd77:0:0:0:0:0:0:3]:9001\""));
    }
  }

  private DaemonProcess start(Hosts hosts, int i) throws IOException {
    List<String> options =
        List.of(
            "--bind=0.0.0.0:7946",
            "--http=0.0.0.0:7980",
            "--advertise=fd77::" + i,
            "--join=[fd77::1]:7946",
            "--set=memberlist.allow_insecure=true",
            "--set=server.allow_insecure=true",
            "--set=server.ready_needs_voter=true",
            "--set=rings.default.register=" + (i > 1),
            "--set=rings.default.leader_election.voters=['[fd77::1]:7946']");
    return new DaemonProcess("host-" + i, 7980, 7946, folder, options, run -> hosts.in(i, run));
  }

  /** What the application's host gets, or why it gets nothing. */
  private static String get(Hosts hosts, String url) throws InterruptedException {
    try {
      return hosts.ask(3, "curl", "-gsS", "--noproxy", "*", "--max-time", "10", url);
    } catch (IOException failed) {
      return String.valueOf(failed.getMessage());
    }
  }
}
