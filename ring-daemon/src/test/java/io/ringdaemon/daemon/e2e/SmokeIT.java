package io.ringdaemon.daemon.e2e;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The only real daemons of {@code mvn verify}. It waits for no leader, because a daemon that keeps
 * stalling rightly refuses to lead. {@link ThreeDaemonsIT} has elections and Forget.
 */
@Tag("smoke")
class SmokeIT {
  private static final Duration LIMIT = Duration.ofMinutes(5);

  @Test
  void twoDaemonsFormARingAndOneShowsThatTheOtherWasKilled(@TempDir Path folder) throws Exception {
    try (Cluster cluster = Cluster.of(2, folder)) {
      for (DaemonProcess node : cluster.nodes) {
        cluster.until(
            LIMIT,
            node.name + " shows both as ACTIVE",
            () -> node.state("ring-1").equals("ACTIVE") && node.state("ring-2").equals("ACTIVE"));
      }

      cluster.node("ring-2").kill();

      DaemonProcess survivor = cluster.node("ring-1");
      cluster.until(
          LIMIT, "the page names it", () -> survivor.page("/ring").contains("ring-2 is down."));
    }
  }
}
