package io.ringdaemon.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.ringdaemon.token.HashFunction;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What docs/rings.md, "Even shares" says of {@code key_hash: mixed}. */
@Tag("slow")
final class BalanceTest {
  @ParameterizedTest
  @ValueSource(ints = {2, 5, 10})
  void with2048TokensTheBusiestHostIsWithinFivePercent(int hosts) {
    int[] keys = Balance.sequential(HashFunction.MIXED, 100_000);
    assertThat(Balance.busiestHost(31, hosts, 2_048, keys)).isBetween(1.0, 1.05);
  }

  @ParameterizedTest
  @ValueSource(strings = {"tenant-", "user-", "10.0.0.", "1000"})
  void sequentialKeysSpreadLikeRandomOnes(String prefix) {
    int[] keys = IntStream.range(0, 100).map(i -> HashFunction.MIXED.tokenOf(prefix + i)).toArray();
    int[] random = new SplittableRandom(1).ints(100).toArray();
    assertThat(Balance.busiestHost(201, 5, 128, keys))
        .isCloseTo(Balance.busiestHost(201, 5, 128, random), withinPercentage(5));
    assertThat(Balance.timesMean(Balance.partitions(3, keys))).isLessThan(1.4);
  }

  @Test
  void fnv1aPutsSequentialKeysIntoOnePartition() {
    assertThat(Balance.partitions(3, Balance.sequential(HashFunction.FNV1A, 100)))
        .containsExactly(1, 99, 0);
  }
}
