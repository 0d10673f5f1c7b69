package io.ringdaemon.gossip.mesh.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Which peers are shown, and how many. If a host's clock was set back before a restart, the new
 * life has the smaller number.
 */
class PeerTableTest {
  private static final NodeLife BEFORE = new NodeLife("n1", 2_000);
  private static final NodeLife AFTER = new NodeLife("n1", 1_000);

  private final VirtualTime time = new VirtualTime(0);
  private final PeerTable peers =
      new PeerTable(time.node().world(), new NodeLife("me", 1), change -> {});

  private PeerState shown(NodeLife id) {
    return peers.snapshot().stream()
        .filter(peer -> peer.id().equals(id))
        .findFirst()
        .orElseThrow()
        .state();
  }

  @Test
  void atAnotherAddressItIsShownOnceTheEarlierLifeIsGone() {
    peers.onContact(new Member("before", BEFORE, "10.0.0.1:1"));
    peers.onContact(new Member("after", AFTER, "10.0.0.1:2"));
    assertThat(shown(BEFORE)).isEqualTo(PeerState.ALIVE);
    assertThat(shown(AFTER)).isEqualTo(PeerState.DEAD);
    peers.onGone("before", PeerState.DEAD);
    assertThat(shown(BEFORE)).isEqualTo(PeerState.DEAD);
    assertThat(shown(AFTER)).isEqualTo(PeerState.ALIVE);
  }

  @Test
  void atTheSameAddressItIsShownAtOnce() {
    peers.onContact(new Member("before", BEFORE, "10.0.0.1:1"));
    peers.onContact(new Member("after", AFTER, "10.0.0.1:1"));
    assertThat(shown(BEFORE)).isEqualTo(PeerState.DEAD);
    assertThat(shown(AFTER)).isEqualTo(PeerState.ALIVE);
  }

  @Test
  void aThousandGoneAreListedAndTheOldestMakeRoom() {
    for (int i = 0; i < PeerTable.MAX_GONE + 10; i++) {
      Member member = new Member("id-" + i, new NodeLife("n" + i, i), "10.0.0.1:" + (i + 1));
      peers.onContact(member);
      time.runFor(Duration.ofSeconds(1));
      peers.onGone(member.id(), PeerState.DEAD);
    }
    assertThat(peers.snapshot()).hasSize(PeerTable.MAX_GONE);
    assertThat(peers.snapshot()).extracting(peer -> peer.id().name()).doesNotContain("n0", "n9");
    peers.forget(new NodeLife("n10", 10));
    assertThat(peers.snapshot()).hasSize(PeerTable.MAX_GONE - 1);
  }

  @Test
  void earlierProcessesThatStillAnswerTakeThePlaceOfThoseThatAreGone() {
    for (int i = 0; i < PeerTable.MAX_GONE; i++) {
      Member member = new Member("id-" + i, new NodeLife("n" + i, i), "10.0.0.1:" + (i + 1));
      peers.onContact(member);
      time.runFor(Duration.ofSeconds(1));
      peers.onGone(member.id(), PeerState.DEAD);
    }
    peers.onContact(new Member("earlier", new NodeLife("other", 1), "10.0.0.2:1"));
    peers.onContact(new Member("later", new NodeLife("other", 2), "10.0.0.2:2"));
    assertThat(peers.knows("earlier")).isTrue();
    assertThat(peers.knows("id-0")).isFalse();
    assertThat(peers.snapshot()).hasSize(PeerTable.MAX_GONE + 1);
  }

  @Test
  void afterAnyChangesTheSnapshotAndTheIndexesEqualThoseOfAScan() {
    SplittableRandom chance = new SplittableRandom(1);
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      NodeLife id = new NodeLife("n" + chance.nextInt(15), chance.nextInt(5));
      members.add(new Member("id-" + i, id, "10.0.0.1:" + (1 + chance.nextInt(20))));
    }
    for (int i = 0; i < 3_000; i++) {
      Member member = members.get(chance.nextInt(members.size()));
      switch (chance.nextInt(6)) {
        case 0 -> peers.onGone(member.id(), PeerState.DEAD);
        case 1 -> peers.onGone(member.id(), PeerState.LEFT);
        case 2 -> peers.updateState(member.id(), PeerState.SUSPECT);
        case 3 -> peers.forget(member.peer());
        default -> peers.onContact(member);
      }
      List<Peer> stepwise = peers.snapshot();
      peers.refresh();
      assertThat(stepwise).isEqualTo(peers.snapshot()).extracting(Peer::id).isSorted();
      List<Member> reachable = peers.reachableMembers();
      assertThat(peers.reachable()).isEqualTo(reachable.size());
      assertThat(reachable).allMatch(it -> peers.reachableAt(it.address()).equals(Optional.of(it)));
    }
  }

  @Test
  void aChangeOfOneMemberLeavesTheOthersUntouched() {
    peers.onContact(new Member("a", new NodeLife("a", 1), "10.0.0.1:1"));
    Peer before = peers.snapshot().get(0);
    peers.onContact(new Member("b", new NodeLife("b", 1), "10.0.0.2:1"));
    peers.onGone("b", PeerState.DEAD);
    assertThat(peers.snapshot().get(0)).isSameAs(before);
  }

  @Test
  void thoseWhoAnswerAreNotForgotten() {
    peers.onContact(new Member("id", BEFORE, "10.0.0.1:1"));
    peers.forget(BEFORE);
    assertThat(peers.snapshot()).hasSize(1);
  }
}
