package io.ringdaemon.daemon.e2e;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.daemon.harness.DaemonLog;
import io.ringdaemon.daemon.harness.FloatingAddress;
import io.ringdaemon.daemon.harness.Hosts;
import io.ringdaemon.daemon.process.ProcessGroup;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/floating-address.md in network namespaces. {@code scripts/bench network} measures
 * how long the address is away.
 */
@Tag("slow")
class FloatingAddressIT {
  @TempDir Path folder;

  @Test
  void theAddressMovesWhenItsHostIsCutOff() throws Exception {
    Optional<String> obstacle = Hosts.obstacle();
    assumeTrue(obstacle.isEmpty(), obstacle::orElseThrow);
    assumeTrue(
        ProcessGroup.find("arping", System.getenv("PATH") + ":/usr/sbin:/usr/bin").isPresent(),
        "no arping here: apt-get install iputils-arping");
    try (FloatingAddress address = new FloatingAddress(folder, "500ms")) {
      address.cutOffItsHost();
      address.cutOffItsHost(); // also after the first one has come back
    }
    DaemonLog.assertNoExceptionBelow(folder);
  }
}
