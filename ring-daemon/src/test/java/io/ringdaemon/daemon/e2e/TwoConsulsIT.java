package io.ringdaemon.daemon.e2e;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.StoreProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consul's answers don't say which cluster gives them, so only gossip shows a second one. */
@Tag("slow")
class TwoConsulsIT {
  @TempDir Path folder;

  @Test
  void twoDaemonsThatLeadOneRingBothReportIt() throws Exception {
    try (StoreProcess one =
            StoreProcess.start("consul", Files.createDirectory(folder.resolve("one")));
        StoreProcess two =
            StoreProcess.start("consul", Files.createDirectory(folder.resolve("two")));
        Cluster cluster = new Cluster(folder)) {
      int seed = DaemonProcess.freePort();
      for (StoreProcess store : List.of(one, two)) {
        cluster.addProcess(
            store.equals(one) ? "ring-1" : "ring-2",
            store.equals(one) ? seed : DaemonProcess.freePort(),
            List.of(
                "--join=127.0.0.1:" + seed,
                "--set=memberlist.join_through_store=true",
                "--set=rings.default.kvstore.store=consul",
                "--set=rings.default.kvstore.consul.host=" + store.address()));
      }

      for (DaemonProcess daemon : cluster.nodes) {
        cluster.until(
            Duration.ofMinutes(2),
            daemon.name + " reports it",
            () -> daemon.page("/api/v1/health").contains("two_leaders"));
      }
    }
  }
}
