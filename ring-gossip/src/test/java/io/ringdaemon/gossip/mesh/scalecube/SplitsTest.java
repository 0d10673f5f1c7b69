package io.ringdaemon.gossip.mesh.scalecube;

import static io.ringdaemon.gossip.mesh.scalecube.VirtualCluster.address;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The sides of a split find each other again, and two clusters don't. */
class SplitsTest {
  private final VirtualCluster cluster = new VirtualCluster(1);

  @AfterEach
  void close() {
    cluster.close();
  }

  /** Each node has saved a hundred peers that no longer exist. */
  private static final class VanishedHosts implements PeerMemory {
    @Override
    public Saved load() {
      Map<String, String> names =
          IntStream.rangeClosed(101, 200)
              .mapToObj(number -> "n" + number)
              .collect(Collectors.toMap(VirtualCluster::address, name -> name));
      return new Saved(Optional.of(""), names.keySet().stream().sorted().toList(), names);
    }

    @Override
    public void save(Saved now) {}
  }

  @ParameterizedTest
  @CsvSource({"72, 10", "300, 10", "400, 120", "1800, 120"})
  @Tag("slow")
  void aSplitEndsSoonAfterItsRepairAlthoughTheSeedAndManyHostsAreGone(int seconds, int limit) {
    cluster.memory = new VanishedHosts();
    cluster.gather(5);
    cluster.vanish("n1");
    cluster.time.runFor(Duration.ofMinutes(10));
    Set<String> side = Set.of(address("n2"), address("n3"));
    cluster.network.cut((from, to) -> side.contains(from) != side.contains(to));
    cluster.time.runFor(Duration.ofSeconds(seconds));
    assertThat(cluster.converged()).isFalse();

    cluster.network.cut((from, to) -> false);

    cluster.untilConverged(Duration.ofSeconds(limit));
  }

  @Test
  void aSeedsFormerAddressIsNoLongerCalled() {
    cluster.network.name("seed.example", "10.0.0.1");
    List.of("n1", "n2", "n3").forEach(name -> cluster.start(name, "seed.example:7946"));
    cluster.untilConverged(Duration.ofSeconds(20));
    cluster.network.name("seed.example", "10.0.0.2");
    cluster.leave("n1");
    cluster.time.runFor(Duration.ofSeconds(5));

    VirtualCluster.Node stranger = cluster.startAt("stranger", "10.0.0.1", config -> config);
    cluster.time.runFor(Duration.ofMinutes(3));

    assertThat(stranger.mesh.peers()).isEmpty();
  }
}
