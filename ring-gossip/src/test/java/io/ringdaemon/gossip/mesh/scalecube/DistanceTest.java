package io.ringdaemon.gossip.mesh.scalecube;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.peers.TestMeshConfig;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two nodes that are far apart, or send each other large messages. */
class DistanceTest {
  private final VirtualCluster cluster = new VirtualCluster(1);
  private VirtualCluster.Node near;
  private VirtualCluster.Node far;

  @AfterEach
  void close() {
    cluster.close();
  }

  private void start(int roundTripMillis, int pingIntervalMillis) {
    UnaryOperator<TestMeshConfig> settings =
        config ->
            config
                .withSeeds(List.of(VirtualCluster.address("n1")))
                .withPingInterval(Duration.ofMillis(pingIntervalMillis));
    near = cluster.start("n1", settings);
    far = cluster.start("n2", settings);
    cluster.untilConverged(Duration.ofSeconds(30));
    runWith(roundTripMillis);
  }

  private void runWith(int roundTripMillis) {
    cluster.network.weather((from, to, hello) -> List.of(Duration.ofMillis(roundTripMillis / 2)));
    cluster.time.runFor(Duration.ofMinutes(3));
  }

  @ParameterizedTest
  @CsvSource({"280, 1.2s", "600, 2.4s"})
  @Tag("slow")
  void aRoundTripBeyondTheTimeoutIsNamedUntilItShrinks(int roundTrip, String advice) {
    start(roundTrip, 500);
    assertThat(near.mesh.problems().toString())
        .contains("n2 takes " + roundTrip + " ms", "memberlist.ping_interval: " + advice);

    runWith(30);
    assertThat(near.mesh.problems()).isEmpty();
  }

  @Test
  void aLongLinkCountsAsDistanceOnceItHasLasted() {
    start(2, 500);
    cluster.network.weather((from, to, hello) -> List.of(Duration.ofMillis(140)));
    cluster.time.runFor(Duration.ofSeconds(50));
    assertThat(near.mesh.problems().toString())
        .contains("n2 needs at least 280 ms", "overloaded")
        .doesNotContain("ping_interval");

    cluster.time.runFor(Duration.ofSeconds(20));
    assertThat(near.mesh.problems().toString()).contains("memberlist.ping_interval: 1.2s");
  }

  /** A starved host delays each answer by another time, and distance delays all alike. */
  @Test
  @Tag("slow")
  void delaysThatVaryCountAsOverloadForTenMinutes() {
    start(2, 500);
    Random chance = new Random(1);
    cluster.network.weather(
        (from, to, hello) -> List.of(Duration.ofMillis(chance.nextInt(130, 400))));
    cluster.time.runFor(Duration.ofMinutes(3));
    assertThat(near.mesh.problems().toString())
        .contains("overloaded")
        .doesNotContain("ping_interval");

    cluster.time.runFor(Duration.ofMinutes(8));
    assertThat(near.mesh.problems().toString()).contains("memberlist.ping_interval: ");
  }

  @ParameterizedTest
  @CsvSource({"160, 500", "280, 1200", "600, 2400"})
  void withTheAdvisedIntervalNobodyIsSuspected(int roundTrip, int interval) {
    start(roundTrip, interval);

    for (VirtualCluster.Node node : cluster.running()) {
      assertThat(node.seen.changes).allMatch(peer -> peer.state() == PeerState.ALIVE);
      assertThat(node.mesh.problems()).isEmpty();
      assertThat(node.mesh.roundTrip(node.mesh.peers().get(0)).map(Duration::toMillis))
          .contains((long) roundTrip);
    }
  }

  @Test
  void aLargeMessageEndsWhenItHasArrivedOrItsConnectionIsDead() {
    start(30, 10_000);
    assertThat(sendBulk()).isTrue();
    assertThat(far.seen.messages).hasSize(1);

    cluster.network.forgetConnections();
    assertThat(sendBulk()).isFalse();
    assertThat(sendBulk()).isTrue();
    assertThat(far.seen.messages).hasSize(2);
  }

  private boolean sendBulk() {
    CompletableFuture<Boolean> arrived = new CompletableFuture<>();
    near.loop.execute(
        () -> near.mesh.sendBulk(far.id(), new byte[20_000]).thenAccept(arrived::complete));
    cluster.time.runUntil(Duration.ofSeconds(6), arrived::isDone);
    return arrived.join();
  }
}
