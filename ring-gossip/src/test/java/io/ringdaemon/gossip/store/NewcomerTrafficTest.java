package io.ringdaemon.gossip.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A newcomer downloads the ring once, and doesn't gossip it back. */
class NewcomerTrafficTest {
  private static final int TOKENS = 2_048;
  private static final long ENTRY_BYTES = 5 * TOKENS;

  /** A peer sends 3 MiB a second, so the rest comes from a later exchange. */
  @Test
  @Tag("slow")
  void aRingOfSeveralMegabytesArrivesOnceAndWithinSeconds() {
    int hosts = 450;
    GossipNet net = new GossipNet(1, false);
    List<InstanceDesc> entries = new ArrayList<>();
    for (int i = 0; i < hosts; i++) {
      entries.add(
          InstanceDesc.of("host-" + i, "host-" + i + ":80", "")
              .withTokens(Tokens.ofInts(new SplittableRandom(i).ints(TOKENS)))
              .withTimestamp(net.time.now().getEpochSecond(), 1));
    }
    for (int i = 0; i < 3; i++) {
      GossipNet.Node node = net.new Node("n" + i);
      node.loop.execute(() -> {
        var _ = node.store.cas(GossipNet.RING, ring -> RingDesc.of(entries));
      });
    }
    net.runFor(Duration.ofSeconds(45));
    long before = net.mesh.bytes;

    GossipNet.Node newcomer = net.new Node("new");
    net.runFor(Duration.ofSeconds(5));

    assertThat(newcomer.store.firstContact().toCompletableFuture()).isDone();
    assertThat(newcomer.ring().instances()).hasSize(hosts);
    assertThat(net.mesh.bytes - before).isLessThan(hosts * ENTRY_BYTES * 5L / 4);
  }

  /** A message holds only four such entries, so its number of entries says nothing. */
  @ParameterizedTest
  @ValueSource(ints = {6, 20})
  @Tag("slow")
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
