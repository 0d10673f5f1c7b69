package io.ringdaemon.daemon.e2e;

import static io.ringdaemon.daemon.harness.Releases.PRESENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Releases;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two hosts of the last release, without voters and with the default settings, are upgraded. */
@Tag("slow")
@Tag("release")
class TwoHostsUpgradeIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String LOCK = "/v1/kv/lead";

  @TempDir Path folder;

  @Test
  void noKeyMovesAndNoLockIsLost() throws Exception {
    Path released = Releases.last();
    try (Cluster cluster = new Cluster(folder);
        MixedJobs jobs = new MixedJobs(cluster, folder, released)) {
      List<Integer> ports = List.of(FreePorts.one(), FreePorts.one());
      List<String> options = new ArrayList<>(List.of("--set=locks.enabled=true"));
      ports.forEach(port -> options.add("--join=127.0.0.1:" + port));
      cluster.addProcess(released, "one", FreePorts.one(), ports.get(0), options);
      cluster.addProcess(released, "two", FreePorts.one(), ports.get(1), options);
      cluster.settled(cluster.nodes, LIMIT);
      DaemonProcess first = cluster.node("one");
      String session =
          first.change("PUT", "/v1/session/create", "{\"NodeChecks\": []}").path("ID").asString();
      assertThat(first.change("PUT", LOCK + "?acquire=" + session, "me").asBoolean()).isTrue();
      List<String> owners = owners(first);
      jobs.start();

      for (DaemonProcess node : cluster.nodes) {
        node.terminate();
        assertThat(node.end()).isZero();
        node.start(PRESENT);
        cluster.settled(cluster.nodes, LIMIT);
        jobs.replace(node.name, PRESENT);
        jobs.check(node, PRESENT);
        for (DaemonProcess any : cluster.nodes) {
          assertThat(owners(any)).isEqualTo(owners);
          cluster.until(
              LIMIT,
              any.name + " shows the lock",
              () -> any.json(LOCK).toString().contains(session));
        }
      }
    }
  }

  private static List<String> owners(DaemonProcess node) throws InterruptedException {
    List<String> owners = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      var ids =
          node.json("/api/v1/rings/default/owners?op=live&key=user-" + i).findValuesAsString("id");
      assertThat(ids).isNotEmpty();
      owners.add(ids.toString());
    }
    return owners;
  }
}
