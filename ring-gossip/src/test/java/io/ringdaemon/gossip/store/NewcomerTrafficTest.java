package io.ringdaemon.gossip.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.InstanceState;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A newcomer downloads the ring once, and doesn't gossip it back. */
class NewcomerTrafficTest {
  private static final int TOKENS = 2_048;
  private static final int ENTRY_BYTES = 5 * TOKENS;

  /** A message holds only four such entries, so its number of entries says nothing. */
  @ParameterizedTest
  @ValueSource(ints = {6, 20})
  void allTrafficOfAJoinIsLittleMoreThanTheRing(int hosts) {
    GossipNet net = new GossipNet(1, false);
    for (int i = 0; i < hosts; i++) {
      net.new Node("n" + i).beat(TOKENS, InstanceState.ACTIVE);
    }
    net.runFor(Duration.ofSeconds(45));
    long before = net.mesh.bytes;

    net.new Node("new");
    net.runFor(Duration.ofSeconds(10));

    assertThat(net.equal()).isTrue();
    assertThat(net.mesh.bytes - before).isLessThan(hosts * ENTRY_BYTES * 3L / 2);
  }
}
