package io.ringdaemon.gossip.store;

import io.ringdaemon.gossip.replica.Replica;
import io.ringdaemon.metrics.Metrics;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/** Metrics of gossip messages. The mesh has its own. Confined to the loop. */
final class GossipMetrics {
  private record Traffic(LongAdder bytes, LongAdder messages) {}

  private final Metrics metrics;
  private final Map<String, Traffic> sent = new HashMap<>();
  private final Map<String, Traffic> received = new HashMap<>();
  private final LongAdder malformed;
  private final LongAdder crossZone;

  GossipMetrics(Metrics metrics, Replica replica) {
    this.metrics = metrics;
    this.malformed =
        metrics.counter(
            "ring_daemon_gossip_malformed_messages_total",
            "Messages dropped because they are not ours");
    this.crossZone =
        metrics.counter(
            "ring_daemon_gossip_cross_zone_sent_bytes_total",
            "Bytes of our own gossip messages sent to other zones, with zone-aware routing");
    metrics.gauge(
        "ring_daemon_gossip_queued_broadcasts", "Changes waiting to be passed on", replica::queued);
    metrics.gauge(
        "ring_daemon_gossip_dropped_broadcasts",
        "Changes dropped because the queue was full; anti-entropy repairs them",
        replica::droppedBroadcasts);
    metrics.gauge(
        "ring_daemon_gossip_withheld_answers",
        "Answers not given because the peer exceeded its rate limit; it asks again",
        replica::withheldAnswers);
    metrics.gauge(
        "ring_daemon_gossip_forgotten_tombstones",
        "Tombstones dropped early because there were too many",
        replica::forgottenTombstones);
    metrics.gauge(
        "ring_daemon_gossip_refused_entries",
        "Instances refused: too many in a ring, or too much memory used",
        replica::refusedEntries);
    metrics.gauge(
        "ring_daemon_gossip_foreign_values",
        "Values of peers dropped: this node keeps another kind under that key",
        replica::foreignValues);
    metrics.gauge(
        "ring_daemon_gossip_refused_dates",
        "Entries refused: dated more than a day ahead",
        replica::refusedDates);
    metrics.gauge(
        "ring_daemon_gossip_refused_keys", "Updates refused: too many keys", replica::refusedKeys);
  }

  void sent(String kind, int bytes, boolean toAnotherZone) {
    count(sent, "sent", kind, bytes);
    if (toAnotherZone) {
      crossZone.add(bytes);
    }
  }

  void received(String kind, int bytes) {
    count(received, "received", kind, bytes);
  }

  void malformed() {
    malformed.increment();
  }

  private void count(Map<String, Traffic> kinds, String direction, String kind, int bytes) {
    Traffic traffic =
        kinds.computeIfAbsent(
            kind,
            key ->
                new Traffic(
                    metrics.counter(
                        "ring_daemon_gossip_" + direction + "_bytes_total",
                        "Bytes of our own gossip messages " + direction,
                        "kind",
                        kind),
                    metrics.counter(
                        "ring_daemon_gossip_" + direction + "_messages_total",
                        "Our own gossip messages " + direction,
                        "kind",
                        kind)));
    traffic.bytes.add(bytes);
    traffic.messages.increment();
  }
}
