package io.ringdaemon.web.api;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.ringdaemon.internal.ReadOnlyState;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Service;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.Judge;
import io.ringdaemon.web.health.Replicas;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Metrics of the rings, under dskit's names and a few of our own. */
final class RingMetrics implements MultiCollector {
  private static final List<InstanceState> STATES =
      List.of(
          InstanceState.ACTIVE,
          InstanceState.LEAVING,
          InstanceState.PENDING,
          InstanceState.JOINING);

  private static final int MAX_ZONES = 32;

  /** Gauges of a scrape, by name. */
  static final class Gauges {
    private final Map<String, GaugeSnapshot.Builder> byName = new LinkedHashMap<>();

    void add(String name, String help, double value, String... labels) {
      byName
          .computeIfAbsent(name, key -> GaugeSnapshot.builder().name(name).help(help))
          .dataPoint(
              GaugeDataPointSnapshot.builder().value(value).labels(Labels.of(labels)).build());
    }

    MetricSnapshots snapshots() {
      return new MetricSnapshots(
          byName.values().stream()
              .map(GaugeSnapshot.Builder::build)
              .toArray(MetricSnapshot[]::new));
    }
  }

  private final Service state;

  RingMetrics(Service state) {
    this.state = state;
  }

  @Override
  public MetricSnapshots collect() {
    Gauges gauges = new Gauges();
    Snapshot snapshot = state.snapshot();
    NodeStatus node = snapshot.node();
    gauges.add(
        "ring_daemon_build_info",
        "Always 1; its labels say what runs.",
        1,
        "release",
        node.release(),
        "java",
        Runtime.version().toString());
    gauges.add(
        "ring_daemon_node_alerts",
        "What the health page says is wrong with this node.",
        (int)
            Stream.concat(node.problems().stream(), snapshot.featureProblems().stream())
                .filter(Finding::needsAttention)
                .count());
    ProblemMetrics.add(gauges, snapshot, new Judge(snapshot, state.gossip()));
    for (RingStatus status : snapshot.rings()) {
      members(gauges, status);
      leader(gauges, status);
    }
    snapshot.partitionRings().forEach(status -> partitions(gauges, status));
    for (MemberStatus peer : snapshot.members()) {
      peer.roundTrip()
          .ifPresent(time ->
              gauges.add(
                  "ring_daemon_peer_round_trip_seconds",
                  "The shortest round trip of the latest pings to a peer.",
                  time.toNanos() / 1e9,
                  "peer",
                  peer.name()));
    }
    return gauges.snapshots();
  }

  private static void partitions(Gauges gauges, PartitionRingStatus status) {
    for (PartitionState state :
        List.of(PartitionState.PENDING, PartitionState.ACTIVE, PartitionState.INACTIVE)) {
      gauges.add(
          "partition_ring_partitions",
          "Number of partitions by state in the partitions ring.",
          (double) status.ring().partitions().stream().filter(one -> one.state() == state).count(),
          "name",
          status.name(),
          "state",
          state.name().charAt(0) + state.word().substring(1));
    }
    gauges.add(
        "ring_daemon_partitions_without_owner",
        "Active partitions without a healthy owner.",
        status.unowned().size(),
        "name",
        status.name());
  }

  private static void members(Gauges gauges, RingStatus status) {
    String name = status.name();
    List<Instance> all = status.ring().instances();
    byState(all)
        .forEach((state, some) -> {
          String[] labels = {"name", name, "state", state};
          gauges.add("ring_members", "Number of members in the ring", some.size(), labels);
          gauges.add(
              "ring_oldest_member_timestamp",
              "Timestamp of the oldest member in the ring.",
              some.stream()
                  .mapToDouble(
                      one -> status.lastContact().heartbeat(one, status.now()).toEpochMilli() / 1e3)
                  .min()
                  .orElse(0),
              labels);
        });
    gauges.add(
        "ring_tokens_total",
        "Number of tokens in the ring.",
        status.ring().tokenCount(),
        "name",
        name);
    if (status.ring().options().replicationFactor() > 1) { // otherwise another instance takes over
      gauges.add(
          "ring_daemon_keys_without_quorum",
          "Share of keys, 0 to 1, with too few healthy replicas for replicated reads and writes.",
          Replicas.of(status.ring()).lost(),
          "name",
          name);
    }
    gauges.add(
        "ring_daemon_clocks_off",
        "Instances whose clock is not the same as this node's.",
        (double) all.stream().filter(Instance::clockOff).count(),
        "name",
        name);
    gauges.add(
        "ring_daemon_alerts",
        "What the health page says is wrong with the ring.",
        status.alerts().size(),
        "name",
        name);
    gauges.add(
        "lifecycler_read_only",
        "1 while this node's instance is read-only, else 0.",
        all.stream().anyMatch(one -> one.id().equals(status.selfId()) && one.desc().readOnly().on())
            ? 1
            : 0,
        "name",
        name);
    zones(gauges, name, all);
  }

  /** The first zones by name: a limit as dskit has it, for whatever others call their zones. */
  private static void zones(Gauges gauges, String name, List<Instance> all) {
    Map<String, List<Instance>> byZone =
        all.stream()
            .filter(one -> !one.zone().isEmpty())
            .collect(Collectors.groupingBy(Instance::zone, TreeMap::new, Collectors.toList()));
    byZone.entrySet().stream()
        .limit(MAX_ZONES)
        .forEach(zone ->
            byState(zone.getValue())
                .forEach((state, some) ->
                    gauges.add(
                        "ring_zone_members",
                        "Number of members in the ring, by zone.",
                        some.size(),
                        "name",
                        name,
                        "zone",
                        zone.getKey(),
                        "state",
                        state)));
  }

  private static Map<String, List<Instance>> byState(List<Instance> all) {
    Map<String, List<Instance>> byState = new LinkedHashMap<>();
    byState.put("Unhealthy", all.stream().filter(one -> !one.health().healthy()).toList());
    for (InstanceState state : STATES) {
      byState.put(
          state.name(),
          all.stream().filter(one -> one.health().healthy() && one.state() == state).toList());
    }
    List<Instance> readOnly =
        all.stream()
            .filter(
                one -> one.health().healthy() && one.desc().stateNumber() == ReadOnlyState.NUMBER)
            .toList();
    if (!readOnly.isEmpty()) { // only rings of Cortex get this series
      byState.put(ReadOnlyState.NAME, readOnly);
    }
    return byState;
  }

  private static void leader(Gauges gauges, RingStatus status) {
    if (status.leadership().isEmpty()) {
      return;
    }
    gauges.add(
        "ring_daemon_leader_known",
        "1 if somebody leads the ring as this node sees it, else 0.",
        status.leader().isPresent() ? 1 : 0,
        "name",
        status.name());
  }
}
