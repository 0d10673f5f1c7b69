package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Daemons with {@code ready_needs_voter} and {@code follow_advertised_name}, as in the chart. */
@Tag("slow")
class ReadinessIT {
  private static final Duration SOON = Duration.ofMinutes(3);

  @TempDir Path folder;

  @Test
  void daemonsAreReadyWhileTheyAreInContactAndVotersFollowTheirNames() throws Exception {
    int firstPort = DaemonProcess.freePort();
    int stalePort = DaemonProcess.freePort();
    int onlyPort = DaemonProcess.freePort();
    String voters =
        "first:%d,stale:%d,absent:%d".formatted(firstPort, stalePort, DaemonProcess.freePort());
    names("127.0.0.1 first\n127.0.0.9 stale only\n"); // nothing listens at the second address
    try (Cluster cluster = new Cluster(folder)) {
      DaemonProcess node = start(cluster, "node", "127.0.0.1", DaemonProcess.freePort(), voters);
      awaitUnready(cluster, node, "no voter answers this node");
      cluster.until(SOON, "it logs", () -> Files.readString(node.log).contains("any seed node"));
      assertThat(Files.readString(node.log) + node.page("/health")).doesNotContain("--bootstrap");

      DaemonProcess first = start(cluster, "first", "first", firstPort, voters);
      DaemonProcess stale = start(cluster, "stale", "stale", stalePort, voters);
      DaemonProcess only = start(cluster, "only", "only", onlyPort, "only:" + onlyPort);
      awaitReady(cluster, node, first); // one voter of three is enough
      cluster.until(
          SOON, "it calls out", () -> Files.readString(first.log).contains("stale called from"));
      awaitUnready(cluster, stale, "no node reaches it at 127.0.0.9:" + stalePort);
      awaitUnready(cluster, only, "no node reaches it at 127.0.0.9:" + onlyPort);

      names("127.0.0.1 first stale only\n");
      awaitReady(cluster, stale, only);
      cluster.until(SOON, "two voters elect", node::saysItLeads);
      assertThat(Files.readString(stale.log)).containsOnlyOnce("starting again");

      Stream.of(first, stale, only).forEach(DaemonProcess::killNow);
      awaitUnready(cluster, node, "no voter answers this node");
      assertThat(node.status("/live")).isEqualTo(200);
      assertThat(node.status("/api/v1/rings/default/owners?key=k")).isEqualTo(200);
    }
  }

  private void names(String hostsFile) throws IOException {
    Path next = Files.writeString(folder.resolve("hosts.next"), hostsFile);
    Files.move(next, folder.resolve("hosts"), StandardCopyOption.ATOMIC_MOVE);
  }

  private DaemonProcess start(Cluster cluster, String name, String host, int port, String voters)
      throws IOException {
    List<String> options =
        List.of(
            "--advertise=" + host,
            "--join=" + voters.replaceAll("[a-z]+", "127.0.0.1"),
            "--set=server.ready_needs_voter=true",
            "--set=memberlist.follow_advertised_name=true",
            "--set=rings.default.replication_factor=1",
            "--set=rings.default.register=" + !name.equals(host),
            "--set=rings.default.leader_election.voters=[" + voters + "]");
    String java =
        "JAVA_OPTS=%s -Djdk.net.hosts.file=%s"
            .formatted(System.getenv().getOrDefault("JAVA_OPTS", ""), folder.resolve("hosts"));
    DaemonProcess daemon =
        new DaemonProcess(
            name,
            DaemonProcess.freePort(),
            port,
            folder,
            options,
            run -> Stream.concat(Stream.of("env", java), run.stream()).toList());
    cluster.nodes.add(daemon);
    return daemon;
  }

  private static void awaitReady(Cluster cluster, DaemonProcess... daemons) {
    for (DaemonProcess daemon : daemons) {
      cluster.until(SOON, daemon.name + " is ready", () -> daemon.status("/ready") == 200);
    }
  }

  private static void awaitUnready(Cluster cluster, DaemonProcess daemon, String cause) {
    cluster.until(
        SOON,
        daemon.name + " says: " + cause,
        () ->
            daemon
                .ask(daemon.to("/ready"))
                .filter(answer -> answer.statusCode() == 503 && answer.body().contains(cause))
                .isPresent());
  }
}
