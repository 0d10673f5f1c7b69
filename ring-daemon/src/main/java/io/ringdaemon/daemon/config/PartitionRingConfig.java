package io.ringdaemon.daemon.config;

import io.ringdaemon.partition.PartitionDesc;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A partition ring.
 *
 * @param ring the ring of the instances that own partitions
 * @param key empty: the partition ring's name; see {@link #storeKey}
 * @param register false: only observe, never own a partition
 * @param partitions those that this node owns; see {@link #partitionsOf}
 * @param deleteInactivePartitionAfter zero: never
 */
public record PartitionRingConfig(
    String ring,
    KvStoreConfig kvstore,
    String key,
    boolean register,
    List<Integer> partitions,
    KeyHash keyHash,
    int minPartitionOwnersCount,
    Duration minPartitionOwnersDuration,
    Duration deleteInactivePartitionAfter) {
  private static final int MAX_PARTITIONS = 1_000;
  private static final Pattern NUMBERED = Pattern.compile(".*?0*(\\d{1,5})");

  public PartitionRingConfig {
    InvalidSetting.unless(
        key.length() <= RingConfig.MAX_KEY,
        "key",
        key,
        "at most %d characters".formatted(RingConfig.MAX_KEY));
    partitions = partitions.stream().distinct().toList();
    InvalidSetting.unless(
        partitions.size() <= MAX_PARTITIONS
            && partitions.stream().allMatch(one -> one >= 0 && one <= PartitionDesc.MAX_NUMBER),
        "partitions",
        partitions,
        "up to %d numbers from 0 to %d".formatted(MAX_PARTITIONS, PartitionDesc.MAX_NUMBER));
    InvalidSetting.unlessWithin("min_partition_owners_count", minPartitionOwnersCount, 0, 100);
    InvalidSetting.unlessWithin(
        "min_partition_owners_duration", minPartitionOwnersDuration, "0s", "24h");
    InvalidSetting.unlessWithin(
        "delete_inactive_partition_after", deleteInactivePartitionAfter, "0s", "8760h");
  }

  /** The key under which the value of the partition ring called {@code name} is stored. */
  public String storeKey(String name) {
    return kvstore.prefix() + (key.isEmpty() ? name : key);
  }

  /**
   * The partitions that the instance called {@code id} owns: those configured, or the one with the
   * number at the end of its name. Empty if there is none.
   */
  public List<Integer> partitionsOf(String id) {
    Matcher name = NUMBERED.matcher(id);
    if (!partitions.isEmpty() || !name.matches()) {
      return partitions;
    }
    int number = Integer.parseInt(name.group(1));
    return number <= PartitionDesc.MAX_NUMBER ? List.of(number) : List.of();
  }
}
