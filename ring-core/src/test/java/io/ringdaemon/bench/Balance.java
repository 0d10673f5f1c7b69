package io.ringdaemon.bench;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionEntry;
import io.ringdaemon.partition.PartitionRing;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.token.HashFunction;
import io.ringdaemon.token.SpreadMinimizingTokens;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * How evenly keys spread: the keys of the busiest host, as a multiple of the mean. Prints the table
 * of docs/rings.md, "Even shares". It measures no time, so every run has the same result.
 */
final class Balance {
  private static final int RINGS = 201;

  private Balance() {}

  public static void main(String... args) {
    System.out.println(
        "| Hosts | Keys | `fnv1a`, 128 tokens | `mixed`, 128 tokens | `mixed`, 2,048 tokens |");
    System.out.println("|---|---|---|---|---|");
    for (int hosts : new int[] {3, 10, 50}) {
      for (int keys : hosts < 50 ? new int[] {30, 1_000, 100_000} : new int[] {100_000}) {
        int[] mixed = sequential(HashFunction.MIXED, keys);
        System.out.printf(
            Locale.ROOT,
            "| %d | %,d | %.2f | %.2f | %.2f |%n",
            hosts,
            keys,
            busiestHost(RINGS, hosts, 128, sequential(HashFunction.FNV1A, keys)),
            busiestHost(RINGS, hosts, 128, mixed),
            busiestHost(RINGS, hosts, 2_048, mixed));
      }
    }
    for (HashFunction hash : HashFunction.values()) {
      System.out.printf(
          "%s, 100 keys on 3 partitions: %s%n",
          hash, Arrays.toString(partitions(3, sequential(hash, 100))));
    }
  }

  /** The points of {@code tenant-001} and the following keys. */
  static int[] sequential(HashFunction hash, int keys) {
    return IntStream.rangeClosed(1, keys)
        .map(i -> hash.tokenOf(String.format(Locale.ROOT, "tenant-%03d", i)))
        .toArray();
  }

  /** The median of some rings with random tokens. */
  static double busiestHost(int rings, int hosts, int tokens, int[] points) {
    SplittableRandom chance = new SplittableRandom(1);
    double[] busiest = new double[rings];
    for (int i = 0; i < rings; i++) {
      Ring ring = ring(hosts, tokens, chance);
      int[] counts = new int[hosts];
      for (int point : points) {
        counts[ring.ownerOf(ring.successor(point))]++;
      }
      busiest[i] = timesMean(counts);
    }
    Arrays.sort(busiest);
    return busiest[rings / 2];
  }

  static double timesMean(int[] counts) {
    return Arrays.stream(counts).max().orElseThrow()
        / Arrays.stream(counts).average().orElseThrow();
  }

  private static Ring ring(int hosts, int tokens, SplittableRandom chance) {
    Health healthy = new Health(true, Optional.empty(), Instant.EPOCH, "");
    List<Instance> instances = new ArrayList<>();
    for (int i = 0; i < hosts; i++) {
      Tokens own = Tokens.ofInts(chance.ints().distinct().limit(tokens));
      InstanceDesc desc =
          InstanceDesc.of("host-" + (100 + i), "", "")
              .withState(InstanceState.ACTIVE)
              .withTokens(own);
      instances.add(new Instance(desc, own, healthy, Instant.EPOCH, false));
    }
    return Ring.of(
        new RingOptions("r", 1, false, Duration.ofMinutes(1)), "", Instant.EPOCH, instances);
  }

  /** How many of the points each partition gets. */
  static int[] partitions(int count, int[] points) {
    List<PartitionEntry> entries = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      entries.add(
          PartitionDesc.of(i, new SpreadMinimizingTokens(i, 0).all(), Instant.EPOCH)
              .withState(PartitionState.ACTIVE, 1));
    }
    PartitionRing ring = PartitionRing.of("p", PartitionRingDesc.of(entries), Instant.EPOCH);
    int[] counts = new int[count];
    for (int point : points) {
      counts[ring.activePartition(point)]++;
    }
    return counts;
  }
}
