package io.ringdaemon.feature.pairs;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * The daemon's own metrics about pairs. Their label {@code cluster} names the pair that they
 * describe, and it wins over the external label of the Prometheus that scrapes them. So it doesn't
 * tell who has sent them.
 */
final class DaemonMetrics {
  static final String CHANGES = "ha_tracker_elected_replica_changes";
  static final String DUPLICATES = "distributor_deduped_samples";
  static final String LAST_SEEN = "ha_tracker_elected_replica_timestamp_seconds";
  static final String ELECTED = "ha_tracker_last_election_timestamp_seconds";

  /**
   * Is added to a series about another pair, with the sender's pair as its value. Otherwise two
   * pairs that scrape the same address would write one series, and receivers refuse whole requests
   * whose samples are out of order.
   */
  static final String SENDER_LABEL = "scraped_by";

  private static final List<byte[]> NAMES =
      Stream.of(CHANGES + "_total", DUPLICATES + "_total", LAST_SEEN, ELECTED)
          .map(name -> name.getBytes(StandardCharsets.UTF_8))
          .toList();

  private DaemonMetrics() {}

  static boolean isName(String metric) {
    byte[] bytes = metric.getBytes(StandardCharsets.UTF_8);
    return isName(bytes, 0, bytes.length);
  }

  /** Whether these bytes are the name of one. It is asked for each series, so it copies nothing. */
  static boolean isName(byte[] bytes, int from, int to) {
    for (byte[] name : NAMES) {
      if (name.length == to - from && Arrays.equals(bytes, from, to, name, 0, name.length)) {
        return true;
      }
    }
    return false;
  }
}
