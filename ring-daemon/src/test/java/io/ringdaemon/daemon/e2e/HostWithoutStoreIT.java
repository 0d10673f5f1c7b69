package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.StoreProcess;
import io.ringdaemon.store.TcpProxy;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * One of two daemons loses its store, which it knows by a name from Docker Compose. Gossip goes on.
 */
@Tag("slow")
class HostWithoutStoreIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final String RING = "--set=rings.default.";
  private static final String SERVICE = "/api/v1/jobs/database";
  private static final String WARNING = "can't use the store of the ring default: cut.";

  @TempDir Path folder;

  static List<String> stores() {
    return Sample.of(List.of("etcd", "consul"), 2, 1);
  }

  private static List<String> options(StoreProcess store, String address) {
    return Stream.concat(
            store.settings().stream()
                .map(it -> RING + "kvstore." + it.replace(store.address(), address)),
            Stream.of(
                "--set=memberlist.join_through_store=true",
                RING + "jobs_as_entries=true",
                RING + "health_from_mesh=true",
                RING + "leader_election.policy=sticky-lowest-token"))
        .toList();
  }

  private static boolean posts(DaemonProcess node, String path) throws InterruptedException {
    return node.ask(node.to(path).POST(HttpRequest.BodyPublishers.noBody()))
        .filter(it -> it.statusCode() < 300)
        .isPresent();
  }

  @ParameterizedTest
  @MethodSource("stores")
  void itIsNamedWarnsOfItsCopiesAndTakesOverAService(String kind) throws Exception {
    try (StoreProcess store = StoreProcess.start(kind, folder);
        TcpProxy line = new TcpProxy(HostPort.parse(store.address()).orElseThrow().port());
        Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      DaemonProcess leader =
          cluster.add("leader", DaemonProcess.freePort(), options(store, store.address()));
      cluster.settled(cluster.nodes, SOON);
      Commands.change(leader, "pool cameras --count=1");
      cluster.until(
          SOON,
          "the service runs",
          () -> posts(leader, SERVICE + "/begin?holder=a&lease=10m&wait=1s"));
      String hosts =
          "JAVA_OPTS=-XX:TieredStopAtLevel=1 -Djdk.net.hosts.file="
              + Files.writeString(folder.resolve("hosts"), "127.0.0.1 shop_store_1\n");
      var cut =
          new DaemonProcess(
              "cut",
              DaemonProcess.freePort(),
              DaemonProcess.freePort(),
              folder,
              options(store, "shop_store_1:" + line.port()),
              command -> Stream.concat(Stream.of("env", hosts), command.stream()).toList());
      cluster.nodes.add(cut);
      cluster.until(
          SOON,
          "it has current copies",
          () ->
              cut.status(SERVICE) == 200
                  && cut.status("/api/v1/pools/cameras") == 200
                  && !cut.json(SERVICE).has("outdated"));
      cluster.until(
          SOON,
          "the other one leads",
          () -> {
            if (cut.saysItLeads()) {
              Commands.run(cut, "resign default");
            } // after a stall
            return leader.saysItLeads() && cut.leader().equals("leader");
          });

      line.cut();

      cluster.until(
          SOON, "the service ends", () -> posts(leader, SERVICE + "/end?holder=a&stopped=true"));
      cluster.until(
          SOON,
          "the standby begins",
          () -> posts(cut, SERVICE + "/begin?holder=b&lease=15s&wait=3s"));
      cluster.until(SOON, "it is named", () -> leader.page("/api/v1/health").contains(WARNING));
      for (String command :
          List.of(
              "jobs",
              "jobs database",
              "pool",
              "pool cameras --export=" + folder.resolve("list.json"))) {
        assertThat(Commands.run(cut, command)).startsWith("0 ").contains("may be out of date");
      }
      assertThat(List.of(cut.page("/jobs"), cut.page("/pools/cameras")))
          .allMatch(it -> it.contains("may be out of date"));
      assertThat(Commands.run(cut, "drain --force"))
          .startsWith("1 ")
          .contains("until it can use the store");

      line.mend();
      cluster.until(
          SOON, "the warning ends", () -> !leader.page("/api/v1/health").contains(WARNING));
    }
  }
}
