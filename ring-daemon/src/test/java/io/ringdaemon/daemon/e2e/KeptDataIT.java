package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.table.internal.FileHeader;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two real hosts without voters: the warnings of docs/data.md appear, and end as it says. */
@Tag("slow")
class KeptDataIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final String POOL = "/api/v1/pools/cameras";

  @TempDir Path folder;

  private Cluster cluster;

  @Test
  void aListStaysOrSomebodyIsTold() throws Exception {
    try (Cluster daemons = Cluster.of(2, folder)) {
      cluster = daemons;
      DaemonProcess one = cluster.nodes.get(0);
      DaemonProcess two = cluster.nodes.get(1);
      cluster.settled(cluster.nodes, SOON);
      setList(one, "door");
      awaitList(two, "door");

      two.kill();
      setList(one, "gate");
      one.kill();
      two.start();
      setList(two, "roof");
      one.start();
      assertThat(endWarning(one, "default.pools.undone")).contains("pool cameras", "gate");
      awaitList(one, "roof");

      one.kill();
      Files.write(one.dataDir.resolve("default.pools"), new byte[0]);
      one.start();
      assertThat(endWarning(one, "default.pools.damaged")).isEmpty();
      awaitList(one, "roof");

      one.kill();
      two.terminate(); // folds the log in, whose records have dates of their own
      assertThat(two.end()).isZero();
      makeOveraged(two.dataDir.resolve("default.pools"));
      two.start();
      cluster.until(SOON, "it leads", two::saysItLeads);
      assertThat(put(two, "yard")).isEqualTo(503);
      endWarning(two, "default.pools.hold");
      awaitList(two, "roof");
      setList(two, "yard");
    }
  }

  private static void makeOveraged(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    byte[] header =
        new FileHeader(1, 0).encode(Arrays.copyOfRange(bytes, FileHeader.BYTES, bytes.length));
    System.arraycopy(header, 0, bytes, 0, header.length);
    Files.write(file, bytes);
  }

  /** Returns what the file had. */
  private String endWarning(DaemonProcess node, String name) throws IOException {
    cluster.until(SOON, "a warning of " + name, () -> node.page("/health").contains(name));
    String content = Files.readString(node.dataDir.resolve(name));
    Files.delete(node.dataDir.resolve(name));
    cluster.until(SOON, "it ends", () -> !node.page("/health").contains(name));
    return content;
  }

  private static int put(DaemonProcess node, String item) throws InterruptedException {
    return node.ask(
            node.to(POOL)
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofString("{\"items\": [\"" + item + "\"]}")))
        .map(HttpResponse::statusCode)
        .orElse(0);
  }

  private void setList(DaemonProcess node, String item) throws Exception {
    cluster.until(
        SOON,
        "a running daemon leads",
        () -> {
          String leader = node.leader();
          return !leader.isEmpty() && cluster.node(leader).running();
        });
    node.change("PUT", POOL, "{\"items\": [\"" + item + "\"]}");
  }

  private void awaitList(DaemonProcess node, String item) {
    cluster.until(
        SOON,
        node.name + " has " + item,
        () -> node.json(POOL).at("/items/0/item").asString("").equals(item));
  }

  @Test
  void aTableThatMayNotBeReadPreventsTheStartAndStays() throws Exception {
    try (Cluster daemons = EmbeddedDaemon.cluster(1, folder);
        Programs programs = new Programs(daemons, folder)) {
      cluster = daemons;
      DaemonProcess node = cluster.nodes.get(0);
      setList(node, "door");
      node.terminate();
      assertThat(node.end()).isZero();
      Files.setPosixFilePermissions(
          Files.write(node.dataDir.resolve("clock"), new byte[0], StandardOpenOption.CREATE),
          Set.of());
      Path table = Files.setPosixFilePermissions(node.dataDir.resolve("default.pools"), Set.of());
      String withoutRootsRights =
          Files.isReadable(table)
              ? "setpriv --inh-caps=-all --bounding-set=-dac_override,-dac_read_search "
              : "";

      String refused =
          programs.run(
              node,
              withoutRootsRights
                  + "ring-daemon run --http=127.0.0.1:%d --set=memberlist.bind_port=%d --data-dir=%s"
                      .formatted(node.httpPort, node.gossipPort, node.dataDir));

      assertThat(refused).startsWith("1 ").contains("may not read default.pools in");
      assertThat(node.dataDir).isDirectoryNotContaining("glob:**.damaged");
      assertThat(programs.run(node, refused.replaceFirst("(?s).*Run as root: ([^\n]*).*", "$1")))
          .isEqualTo("0 ");
      node.start();
      awaitList(node, "door");
    }
  }

  @Test
  void aDeletedPoolComesBackThroughPipes() throws Exception {
    try (Cluster daemons = EmbeddedDaemon.cluster(1, folder);
        Programs programs = new Programs(daemons, folder)) {
      cluster = daemons;
      DaemonProcess node = cluster.nodes.get(0);
      setList(node, "door");
      assertThat(programs.run(node, "ring-daemon snapshot save - | gzip >saved.gz"))
          .contains("1 pool", "to standard output");
      node.change("DELETE", POOL, "");

      assertThat(
              programs.run(
                  node, "gunzip <saved.gz | ring-daemon snapshot restore - --only=pools/cameras"))
          .startsWith("0 ")
          .contains("1 new");
      awaitList(node, "door");
    }
  }
}
