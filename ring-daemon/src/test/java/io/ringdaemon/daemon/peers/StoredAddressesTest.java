package io.ringdaemon.daemon.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.peers.StoredAddresses.Entry;
import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.store.MemoryBackend;
import io.ringdaemon.store.RemoteKvStore;
import io.ringdaemon.time.VirtualTime;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StoredAddressesTest {
  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final MemoryBackend backend = new MemoryBackend(time);
  private StoredAddresses addresses;
  private Entry own = new Entry("127.0.0.1:7946", "a");

  @BeforeEach
  void start() {
    var store =
        new RemoteKvStore(node.world(), backend, RemoteKvStore.Settings.DEFAULTS, Metrics.noop());
    node.enter(() -> addresses = new StoredAddresses(store, "ring", node.nanoTime()));
  }

  private void put(String name, String text) {
    byte[] value = SnappyBlock.compress(text.getBytes(StandardCharsets.UTF_8));
    var _ = backend.write("ring/gossip/" + name, value, 0);
  }

  private void run(int seconds) {
    for (int i = 0; i < seconds; i++) {
      time.runFor(Duration.ofSeconds(1));
      node.enter(() -> {
        addresses.publish("a", own, node.nanoTime());
        addresses.removeGone(Set.of("a", "runs"), Set.of("left"), true, node.nanoTime());
      });
    }
  }

  @Test
  void anAddressIsWrittenOnlyIfItIsMissingOrHasChanged() {
    put("a", "127.0.0.1:7946\na\n");
    run(3_600);
    assertThat(backend.writes).isEqualTo(1);
    own = new Entry("127.0.0.2:7946", "a");
    run(60);
    assertThat(backend.writes).isEqualTo(2);
    var _ = backend.delete("ring/gossip/a");
    run(60);
    assertThat(backend.writes).isEqualTo(3);
    assertThat(addresses.entries()).containsEntry("a", own);
  }

  @Test
  void keysOfNodesThatAreGoneAreRemoved() {
    Set.of("runs", "left", "vanished").forEach(name -> put(name, "127.0.0.1:1\n\n"));
    run(9);
    assertThat(addresses.entries()).containsOnlyKeys("a", "runs", "left", "vanished");
    run(5);
    assertThat(addresses.entries()).containsOnlyKeys("a", "runs", "vanished");
    run(600);
    assertThat(addresses.entries()).containsOnlyKeys("a", "runs");
  }

  @Test
  void onlyAnIpAddressUnderTheNameOfANodeIsUsed() {
    put("named", "ring.example:7946\n\n");
    put("wildcard", "0.0.0.0:7946\n\n");
    put("short", "127.0.0.1:1");
    put("../other", "127.0.0.1:1\n\n");
    put("later", "[::1]:7946\nid\nfrom a later release\n");
    run(2);
    assertThat(addresses.entries())
        .containsOnlyKeys("a", "later")
        .containsEntry("later", new Entry("[::1]:7946", "id"));
    assertThat(addresses.trouble().orElseThrow().text()).contains("can't be read");
  }
}
