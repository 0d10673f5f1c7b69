package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.kv.Key;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.token.HashFunction;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How the nodes of a ring and of a partition ring agree on the hash of keys. */
class KeyHashesTest {
  private final TestMembers all = new TestMembers();
  private final TestMembers.Node observer = all.add("observer", HashFunction.FNV1A, true);
  private final TestMembers.Node a = all.add("a", HashFunction.MIXED, false);
  private final TestMembers.Node b = all.add("b", HashFunction.MIXED, false);

  private void settle() {
    all.time.runFor(Duration.ofSeconds(20));
  }

  private static void assertUses(TestMembers.Node node, HashFunction hash) {
    assertThat(node.member.ring().tokenOf("key")).isEqualTo(hash.tokenOf("key"));
    assertThat(node.partitions.ring().tokenOf("key")).isEqualTo(hash.tokenOf("key"));
    assertThat(node.partitions.ring().shuffleShard("tenant", 1).keyHash()).isEqualTo(hash);
  }

  @Test
  void aNodeWithoutAnInstanceUsesTheHashOfTheEntriesAlsoWhenTheyAreDownOrGone() {
    settle();
    assertUses(observer, HashFunction.MIXED);
    assertThat(observer.member.alerts()).isEmpty();
    assertThat(observer.partitions.keyHashDiffers()).isEmpty();

    a.kill();
    b.kill();
    settle();
    assertUses(observer, HashFunction.MIXED);

    all.nodes.values().removeIf(node -> node.loop.dead());
    observer.loop.enter(() ->
        observer.store.cas(
            new Key<>("ring", RingCodec.INSTANCE), ring -> ring.without("a").without("b")));
    settle();
    assertThat(observer.member.ring().instances()).isEmpty();
    assertUses(observer, HashFunction.MIXED);
  }

  @Test
  void allNodesReportADifferenceUntilItIsOver() {
    TestMembers.Node c = all.add("c", HashFunction.FNV1A, false);
    settle();
    assertUses(c, HashFunction.FNV1A);
    assertUses(observer, HashFunction.MIXED);
    String who = "fnv1a at c, mixed at a and 1 more";
    for (TestMembers.Node node : all.nodes.values()) {
      assertThat(node.member.alerts()).singleElement().asString().contains(who);
      assertThat(node.member.events()).map(Event::kind).contains("settings-differ");
      assertThat(node.partitions.keyHashDiffers().orElseThrow()).contains(who);
    }

    a.kill();
    b.kill();
    settle();
    assertUses(observer, HashFunction.FNV1A);
    for (TestMembers.Node node : List.of(c, observer)) {
      assertThat(node.member.alerts()).isEmpty();
      assertThat(node.partitions.keyHashDiffers()).isEmpty();
    }
  }
}
