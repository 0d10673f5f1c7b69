package io.ringdaemon.gossip.mesh.scalecube;

import static io.ringdaemon.gossip.mesh.scalecube.VirtualCluster.address;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.scalecube.VirtualCluster.Node;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The handshake refuses daemons from before the last release, and the mesh watches them. */
class OlderPeersTest {
  private static final String TOO_OLD = "0.11.0-SNAPSHOT+level.17";

  private final VirtualCluster cluster = new VirtualCluster(1);

  @AfterEach
  void close() {
    cluster.close();
  }

  private Node start(String name, String release, String... seeds) {
    Node node = cluster.start(name, it -> it.withAbout("", "", release).withSeeds(List.of(seeds)));
    cluster.time.runFor(Duration.ofSeconds(3));
    return node;
  }

  @ParameterizedTest
  @ValueSource(strings = {TOO_OLD, "0.1.0-SNAPSHOT+level.8.committed.1", "0.1.0-SNAPSHOT"})
  void anOlderSeedIsKnownForAsLongAsItRuns(String release) {
    Node old = start("n1", release);
    Node node = start("n2", "", address("n1"));

    for (int second = 0; second < 120; second++) {
      assertThat(node.mesh.olderDaemons()).containsExactly("n1");
      cluster.time.runFor(Duration.ofSeconds(1));
    }
    assertThat(node.mesh.peers()).isEmpty();
    assertThat(old.mesh.peers()).isEmpty();
    assertThat(node.mesh.refusal()).as("a stray host excludes nobody").isEmpty();

    cluster.crash("n1");
    cluster.time.runFor(Duration.ofSeconds(12));
    assertThat(node.mesh.olderDaemons()).isEmpty();
  }

  @Test
  void anOlderCallerLearnsWhyAndIsAcceptedAfterItsUpgrade() {
    Node node = start("n1", "");
    Node old = start("n2", TOO_OLD, address("n1"));
    assertThat(node.mesh.olderDaemons()).containsExactly("n2");
    assertThat(old.mesh.problems())
        .anyMatch(it -> it.text().contains("works only with 0.12.0 and later"));
    assertThat(old.mesh.refusal()).isPresent();

    cluster.crash("n2");
    start("n2", "0.12.0-SNAPSHOT+level.18", address("n1"));
    assertThat(node.mesh.olderDaemons()).isEmpty();
    assertThat(node.in(PeerState.ALIVE)).containsExactly("n2");
  }
}
