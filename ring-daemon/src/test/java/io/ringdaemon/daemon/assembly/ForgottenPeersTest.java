package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoneMember;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node whose instances come and go in the ring of another one, in virtual time. */
class ForgottenPeersTest {
  private static final Key<RingDesc> KEY = new Key<>(LoneMember.KEY, RingCodec.INSTANCE);

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final KvStore store = new InMemoryKvStore(node.world());
  private final FakeMesh mesh = new FakeMesh();

  @BeforeEach
  void start() {
    node.enter(() -> {
      RingMember member = LoneMember.start(node.world(), store);
      member.listen(new ForgottenPeers(node, mesh, List.of(member))::forgetSoon);
    });
    time.runFor(Duration.ofSeconds(10));
  }

  private void change(UnaryOperator<RingDesc> update) {
    node.enter(() -> store.cas(KEY, update));
    time.runFor(Duration.ofSeconds(3));
  }

  private void register(NodeLife owner) {
    change(ring ->
        ring.with(
            InstanceDesc.of(owner.name(), owner.name() + ":80", "")
                .withOrigin(new InstanceDesc.Origin(owner, ""))
                .withTimestamp(ring.timestampFor(owner.name(), time.now()), 1)));
  }

  @Test
  void anEarlierRunOfANodeIsForgottenOnceTheNewRunOwnsItsInstance() {
    NodeLife earlier = new NodeLife("a", 1);
    NodeLife later = new NodeLife("a", 2);
    register(earlier);
    mesh.put(earlier, PeerState.LEFT);
    mesh.put(later, PeerState.ALIVE);
    register(new NodeLife("other", 1));
    assertThat(mesh.peers()).as("the earlier run still owns it").hasSize(2);
    register(later);
    assertThat(mesh.peers()).extracting(Peer::id).containsExactly(later);
  }

  @Test
  void eachDeadNodeIsForgottenWithItsLastInstance() {
    for (String name : List.of("a", "b")) {
      NodeLife peer = new NodeLife(name, 1);
      mesh.put(peer, PeerState.ALIVE);
      register(peer);
      mesh.put(peer, PeerState.DEAD);
      time.runFor(Duration.ofSeconds(10));
      assertThat(mesh.peers()).as("its instance is still listed").hasSize(1);

      change(ring -> ring.without(name));

      assertThat(mesh.peers()).isEmpty();
    }
  }
}
