package io.ringdaemon.daemon.e2e;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonLog;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.DelayedCluster;
import io.ringdaemon.daemon.harness.FiveHosts;
import io.ringdaemon.daemon.harness.HostDaemon;
import io.ringdaemon.daemon.harness.Hosts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Real daemons on a network that is long, lossy, or loses one of them. Lossy ones need network
 * namespaces; where those aren't permitted the test is skipped and says why. {@code scripts/bench
 * network} measures how long things take.
 */
@Tag("slow")
@Tag("alone")
class NetworkIT {
  private static final Duration LIMIT = Duration.ofMinutes(5);

  @TempDir Path folder;

  @Test
  void fiveDaemonsAgreeInALossyNetworkAndFollowALeaderThatIsCutOff() throws Exception {
    Optional<String> obstacle = Hosts.obstacle();
    assumeTrue(obstacle.isEmpty(), obstacle::orElseThrow);
    try (FiveHosts network = new FiveHosts(5, folder)) {
      network.settled();
      for (HostDaemon origin : network.daemons) {
        origin.readOnly(origin.name, true);
        for (HostDaemon daemon : network.daemons) {
          network.await(
              daemon.name + " shows the change of " + origin.name,
              () -> FiveHosts.shows(daemon.json(""), origin.name, true));
        }
      }
      network.hosts.heal();

      HostDaemon old = network.settled();
      List<HostDaemon> others = network.others(old);
      long epoch = epochOf(network, old);
      network.hosts.cutOff(old.host);
      network.await(
          "the others agree on another",
          () -> FiveHosts.leader(others, epoch).filter(name -> !name.equals(old.name)).isPresent());
      network.await( // it may lead again later, with another epoch: only it is left on its side
          "the old leadership has ended",
          () -> {
            JsonNode leader = old.json(HostDaemon.LEADER);
            return !leader.path("isLeader").asBoolean(true)
                || leader.path("epoch").asLong(0) != epoch;
          });
      long above = others.get(0).json(HostDaemon.LEADER).path("epoch").asLong(0);
      network.hosts.heal();
      network.settled();
      network.await(
          "no epoch is lost", () -> FiveHosts.leader(network.daemons, above - 1).isPresent());
    }
    DaemonLog.assertNoExceptionBelow(folder);
  }

  /** An epoch in which it leads. On a busy machine the latest one can be that of another node. */
  private static long epochOf(FiveHosts network, HostDaemon leader) throws Exception {
    AtomicLong epoch = new AtomicLong();
    network.await(
        leader.name + " leads",
        () -> {
          JsonNode said = leader.json(HostDaemon.LEADER);
          epoch.set(said.path("epoch").asLong(0));
          return said.path("isLeader").asBoolean(false);
        });
    return epoch.get();
  }

  @Test
  void threeDaemonsAgreeThroughLinesOfFiftyMilliseconds() throws Exception {
    try (DelayedCluster delayed = new DelayedCluster(3, folder)) {
      Cluster cluster = delayed.cluster;
      cluster.settled(cluster.nodes, LIMIT);
      for (DaemonProcess origin : cluster.nodes) {
        origin.readOnly(origin.name, true);
        for (DaemonProcess node : cluster.nodes) {
          cluster.until(
              LIMIT,
              "all show the change of " + origin.name,
              () -> FiveHosts.shows(node.ring(), origin.name, true));
        }
      }
      cluster.lastingLeader(LIMIT);
    }
  }
}
