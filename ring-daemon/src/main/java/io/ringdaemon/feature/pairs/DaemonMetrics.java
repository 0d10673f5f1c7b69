package io.ringdaemon.feature.pairs;

import java.util.Map;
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

  private record Mark(String label, String value) {}

  /**
   * The alert of docs/monitoring/alerts.yml passes their label on to Prometheus's series ALERTS.
   */
  private static final Mark[] MARKS = {
    new Mark("__name__", CHANGES + "_total"),
    new Mark("__name__", DUPLICATES + "_total"),
    new Mark("__name__", LAST_SEEN),
    new Mark("__name__", ELECTED),
    new Mark("alertname", "PrometheusReplicaFlaps"),
  };

  private DaemonMetrics() {}

  static boolean isOne(Map<String, String> labels) {
    return Stream.of(MARKS).anyMatch(mark -> mark.value.equals(labels.get(mark.label)));
  }

  /** Whether only they have this label. It is asked for each label, so it copies nothing. */
  static boolean isMark(byte[] bytes, int nameFrom, int nameTo, int valueFrom, int valueTo) {
    for (Mark mark : MARKS) {
      if (isText(mark.value, bytes, valueFrom, valueTo)
          && isText(mark.label, bytes, nameFrom, nameTo)) {
        return true;
      }
    }
    return false;
  }

  static boolean isText(String ascii, byte[] bytes, int from, int to) {
    boolean same = ascii.length() == to - from;
    for (int i = from; same && i < to; i++) {
      same = bytes[i] == ascii.charAt(i - from);
    }
    return same;
  }
}
