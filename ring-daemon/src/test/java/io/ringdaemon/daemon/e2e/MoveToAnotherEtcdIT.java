package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.disk.FileFacts;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.store.etcd.EtcdServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Plays "With downtime" of docs/store-migration.md between two clusters of etcd. */
@Tag("slow")
class MoveToAnotherEtcdIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String HEALTH = "/api/v1/health";

  @TempDir Path folder;

  private void configure(String host, EtcdServer etcd) throws IOException {
    String ring = "rings: {default: {kvstore: {store: etcd, etcd: {endpoints: ['%s']}}}}\n";
    Files.writeString(folder.resolve(host + ".yaml"), ring.formatted(etcd.endpoint()));
  }

  private DaemonProcess start(Cluster cluster, String host, EtcdServer etcd) throws IOException {
    configure(host, etcd);
    String file = "--config.file=" + folder.resolve(host + ".yaml");
    return cluster.addProcess(
        host, DaemonProcess.freePort(), List.of(file, "--set=memberlist.join_through_store=true"));
  }

  private static void stop(DaemonProcess daemon) throws InterruptedException {
    daemon.terminate();
    daemon.end();
  }

  @Test
  void aHostThatIsOffDelaysNobodyAndIsNamedWhenItReturnsWithTheOldEndpoints() throws Exception {
    try (EtcdServer old = EtcdServer.start(Files.createDirectory(folder.resolve("old")));
        EtcdServer next = EtcdServer.start(Files.createDirectory(folder.resolve("new")));
        Cluster cluster = new Cluster(folder)) {
      DaemonProcess moved = start(cluster, "ring-1", old);
      DaemonProcess late = start(cluster, "ring-2", old);
      cluster.settled(cluster.nodes, LIMIT);
      Path peers = folder.resolve("ring-2/peers");
      cluster.until(
          LIMIT, "it has saved its peer", () -> Files.exists(peers) && FileFacts.size(peers) > 0);
      late.kill();
      // An election between the copy and its comparison would make the stores differ.
      cluster.until(LIMIT, "the survivor leads", moved::saysItLeads);

      Outcome copied =
          Outcome.inRealTime(
              "migrate", "--from", "etcd://" + old.endpoint(), "--to", "etcd://" + next.endpoint());
      assertThat(copied.code()).as(copied.out() + copied.err()).isZero();
      configure("ring-1", next);
      stop(moved);
      moved.start();
      cluster.until(LIMIT, "it leads in the new etcd", moved::saysItLeads);
      assertThat(moved.page(HEALTH)).doesNotContain("store_foreign", "store_restored");

      late.start();
      cluster.until(
          LIMIT, "it is named", () -> moved.page(HEALTH).contains("still use the old one: ring-2"));
      cluster.until(
          LIMIT,
          "it stops",
          () -> late.page(HEALTH).contains("still uses the old etcd") && !late.saysItLeads());
      assertThat(moved.saysItLeads()).isTrue();

      configure("ring-2", next);
      stop(late);
      late.start();
      cluster.settled(cluster.nodes, LIMIT);
      cluster.until(
          LIMIT,
          "no warning is left",
          () -> !(moved.page(HEALTH) + late.page(HEALTH)).contains("store_foreign"));
    }
  }
}
