package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.store.etcd.EtcdServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Only the real launcher gives the client for etcd a class loader of its own. */
@Tag("slow")
class EtcdWarningsIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String HEALTH = "/api/v1/health";

  @TempDir Path folder;

  private static DaemonProcess start(Cluster cluster, EtcdServer etcd) throws IOException {
    String option = "--set=rings.default.kvstore.";
    return cluster.addProcess(
        "ring-1",
        DaemonProcess.freePort(),
        List.of(option + "store=etcd", option + "etcd.endpoints=[" + etcd.endpoint() + "]"));
  }

  @Test
  void itWarnsThatEtcdFillsUp() throws Exception {
    try (EtcdServer etcd = EtcdServer.start(folder, "--quota-backend-bytes=8000000");
        Cluster cluster = new Cluster(folder)) {
      for (int i = 0; i < 50; i++) {
        etcd.put("other", new byte[100_000]);
      }
      DaemonProcess daemon = start(cluster, etcd);

      cluster.until(LIMIT, "it warns", () -> daemon.page(HEALTH).contains("is never compacted"));
    }
  }

  @Test
  void aRestoreWithAnotherIdIsRefusedAfterARestartUntilItIsAccepted() throws Exception {
    try (EtcdServer etcd = EtcdServer.start(folder);
        Cluster cluster = new Cluster(folder)) {
      etcd.snapshot(folder.resolve("snapshot"));
      DaemonProcess daemon = start(cluster, etcd);
      cluster.until(LIMIT, "it leads", daemon::saysItLeads);
      daemon.terminate();
      daemon.end();

      etcd.restore(folder.resolve("snapshot"), "--initial-cluster-token=another");
      daemon.start();
      String health =
          cluster.await(LIMIT, "it warns", () -> daemon.page(HEALTH), it -> it.contains("accept-"));
      assertThat(health).contains(etcd.endpoint() + " has the cluster ID");
      assertThat(daemon.saysItLeads()).isFalse();

      Matcher id = Pattern.compile("accept-etcd (\\p{XDigit}+)").matcher(health);
      assertThat(id.find()).isTrue();
      String url = "--url=http://127.0.0.1:" + daemon.httpPort;
      assertThat(Outcome.inRealTime("accept-etcd", "abc", url).err()).contains("No endpoint");
      assertThat(Outcome.inRealTime("accept-etcd", id.group(1), url).out()).contains(id.group(1));
      cluster.until(LIMIT, "it leads again", daemon::saysItLeads);
      cluster.until(LIMIT, "a restore", () -> daemon.page(HEALTH).contains("restored or emptied"));
    }
  }
}
