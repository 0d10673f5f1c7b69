package io.ringdaemon.daemon.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.table.internal.ValueStore;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.token.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** With the tokens and heartbeats that {@code init --store} chooses, 100 hosts fit both stores. */
class StoreBudgetTest {
  private static final Path ROOT = Path.of(System.getProperty("project.root"));
  private static final int HOSTS = 100;
  private static final int CONSUL_VALUE = 512 << 10;
  private static final long ETCD_QUOTA = 2L << 30;
  private static final int ETCD_PAGE = 4096;

  private final SplittableRandom chance = new SplittableRandom(1);

  /** As it is written, with names of 64 characters, IPv6 addresses and ten announcements. */
  private int storedRing(int hosts) {
    long now = 1_900_000_000;
    Map<Long, Long> versions = new HashMap<>();
    IntStream.range(0, 10).forEach(i -> versions.put(InstanceDesc.RINGS + i, chance.nextLong()));
    List<InstanceDesc> instances = new ArrayList<>();
    for (int host = 0; host < hosts; host++) {
      byte[] random = new byte[32];
      chance.nextBytes(random);
      String name = HexFormat.of().formatHex(random);
      String address = "[fd00" + name.substring(0, 28).replaceAll("....", ":$0") + "]:7980";
      instances.add(
          InstanceDesc.of(name, address, "zone-" + host % 3)
              .withState(InstanceState.ACTIVE)
              .withTokens(
                  Tokens.ofInts(IntStream.generate(chance::nextInt).limit(ClusterStore.NUM_TOKENS)))
              .withTimestamp(now + host, chance.nextInt(1 << 20))
              .withRegistered(now - chance.nextInt(1 << 24))
              .withVersions(versions)
              .withOrigin(
                  new InstanceDesc.Origin(
                      new NodeLife(name, now * 1000 - chance.nextInt(1 << 30)), "")));
    }
    RingCodec codec = RingCodec.INSTANCE;
    return SnappyBlock.compress(codec.encode(codec.stored(RingDesc.of(instances)))).length;
  }

  @Test
  void theRingTakesAtMostAQuarterOfConsulsValue() {
    assertThat(storedRing(HOSTS)).isBetween(HOSTS * ClusterStore.NUM_TOKENS * 4, CONSUL_VALUE / 4);
  }

  /** etcd compacts once in each retention below an hour, so it has up to two of them. */
  @Test
  void theHistoryTakesAtMostAThirdOfEtcd() {
    Duration history = ClusterStore.RETENTION.multipliedBy(2);
    long heartbeats = HOSTS * history.dividedBy(ClusterStore.HEARTBEAT_PERIOD);

    assertThat(heartbeats * (storedRing(HOSTS) + ETCD_PAGE)).isLessThan(ETCD_QUOTA / 3);
  }

  @Test
  void theHostsOfTheLimitsFitEvenWithLongNames() {
    assertThat((double) storedRing(500)).isLessThan(CONSUL_VALUE * ValueStore.SHARE_FOR_GROWTH);
    assertThat((double) storedRing(1_500))
        .isLessThan((3 * CONSUL_VALUE - ETCD_PAGE) * ValueStore.SHARE_FOR_GROWTH);
  }

  @Test
  void aHostStaysHealthyIfOneHeartbeatIsLostAndTheNextIsLate() {
    assertThat(ClusterStore.HEARTBEAT_TIMEOUT)
        .isGreaterThanOrEqualTo(ClusterStore.HEARTBEAT_PERIOD.multipliedBy(3));
  }

  @Test
  void theChartAndTheGuideHaveTheSameValues() throws IOException {
    String retention = "--auto-compaction-retention=" + ClusterStore.RETENTION.toMinutes() + "m";
    Path templates = ROOT.resolve("docs/kubernetes/chart/templates");

    assertThat(Files.readString(templates.resolve("_config.tpl")))
        .contains(
            "num_tokens: " + ClusterStore.NUM_TOKENS + "\n",
            "heartbeat_period: " + GoDuration.print(ClusterStore.HEARTBEAT_PERIOD) + "\n",
            "heartbeat_timeout: " + GoDuration.print(ClusterStore.HEARTBEAT_TIMEOUT) + "\n");
    assertThat(Files.readString(templates.resolve("NOTES.txt"))).contains(retention);
    assertThat(Files.readString(ROOT.resolve("docs/stores.md"))).contains(retention);
  }
}
