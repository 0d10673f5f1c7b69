package io.ringdaemon.store.etcd;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How full a member of etcd is, and with what. Pure.
 *
 * @param used bytes of the database without its free pages, which a compaction frees
 * @param compactedAt the revision of the last compaction; 0 or less if there was none
 */
public record EtcdSpace(long quota, long used, long keys, long revision, long compactedAt) {
  private static final String QUOTA = "etcd_server_quota_backend_bytes";
  private static final String USED = "etcd_mvcc_db_total_size_in_use_in_bytes";
  private static final String KEYS = "etcd_debugging_mvcc_keys_total";
  private static final String REVISION = "etcd_debugging_mvcc_current_revision";
  private static final String COMPACTED_AT = "etcd_debugging_mvcc_compact_revision";

  /** Reads the lines of etcd's {@code /metrics}. Empty if a number is missing. */
  public static Optional<EtcdSpace> of(Stream<String> metrics) {
    Map<String, Long> found = new HashMap<>();
    metrics
        .map(line -> line.split(" ", -1))
        .filter(words -> words.length == 2 && words[1].matches("-?\\d+(\\.\\d+)?(e[+-]\\d+)?"))
        .filter(words ->
            Stream.of(QUOTA, USED, KEYS, REVISION, COMPACTED_AT).anyMatch(words[0]::equals))
        .forEach(words -> found.put(words[0], (long) Double.parseDouble(words[1])));
    return found.size() < 5
        ? Optional.empty()
        : Optional.of(
            new EtcdSpace(
                found.getOrDefault(QUOTA, 0L),
                found.getOrDefault(USED, 0L),
                found.getOrDefault(KEYS, 0L),
                found.getOrDefault(REVISION, 0L),
                found.getOrDefault(COMPACTED_AT, 0L)));
  }

  /** The share of the quota that is in use; 0 if the quota is turned off. */
  public double share() {
    return quota > 0 ? (double) used / quota : 0;
  }

  public long oldRevisions() {
    return revision - Math.max(0, compactedAt);
  }

  /**
   * Whether half of the quota is used, and a compaction would help. It wouldn't if the space is
   * taken by many keys that are seldom written.
   */
  public boolean isFillingUp() {
    return share() >= 0.5 && oldRevisions() > 2 * keys;
  }
}
