package io.ringdaemon.feature.pairs;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.ringdaemon.hatracker.HaTracker.ClusterStatus;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Metrics of Prometheus pairs under the names of Cortex and Mimir, without their prefix. They
 * follow from the stored elections, so all nodes agree about changes. <b>Bounds:</b> series for the
 * first {@link #MAX} clusters.
 */
final class HaMetrics implements MultiCollector {
  private static final int MAX = 10_000;

  private final Supplier<Optional<HaStatus>> pairs;

  HaMetrics(Supplier<Optional<HaStatus>> pairs) {
    this.pairs = pairs;
  }

  @Override
  public MetricSnapshots collect() {
    Optional<HaStatus> status = pairs.get();
    return status.isEmpty() ? new MetricSnapshots() : snapshots(status.get());
  }

  private static MetricSnapshots snapshots(HaStatus status) {
    CounterSnapshot.Builder changes =
        CounterSnapshot.builder()
            .name(DaemonMetrics.CHANGES)
            .help("How often the elected replica of a cluster changed.");
    CounterSnapshot.Builder duplicates =
        CounterSnapshot.builder()
            .name(DaemonMetrics.DUPLICATES)
            .help("Samples that this node dropped because another replica is elected.");
    GaugeSnapshot.Builder seen =
        GaugeSnapshot.builder()
            .name(DaemonMetrics.LAST_SEEN)
            .help("When samples of the elected replica last arrived, in Unix seconds.");
    GaugeSnapshot.Builder elected =
        GaugeSnapshot.builder()
            .name(DaemonMetrics.ELECTED)
            .help("When the replica was elected, in Unix seconds.");
    for (ClusterStatus cluster : status.clusters().stream().limit(MAX).toList()) {
      Labels labels = Labels.of("user", cluster.id().tenant(), "cluster", cluster.id().cluster());
      changes.dataPoint(count((double) cluster.changes(), labels));
      duplicates.dataPoint(count((double) cluster.duplicates(), labels));
      seen.dataPoint(gauge(status.now().minus(cluster.lastSeen()).toEpochMilli() / 1e3, labels));
      elected.dataPoint(gauge(cluster.electedAt().toEpochMilli() / 1e3, labels));
    }
    GaugeSnapshot clusters =
        GaugeSnapshot.builder()
            .name("ring_daemon_ha_clusters")
            .help("Clusters of Prometheus servers with an elected replica.")
            .dataPoint(gauge(status.clusters().size(), Labels.EMPTY))
            .build();
    return new MetricSnapshots(
        changes.build(), duplicates.build(), seen.build(), elected.build(), clusters);
  }

  private static CounterDataPointSnapshot count(double value, Labels labels) {
    return CounterDataPointSnapshot.builder().value(value).labels(labels).build();
  }

  private static GaugeDataPointSnapshot gauge(double value, Labels labels) {
    return GaugeDataPointSnapshot.builder().value(value).labels(labels).build();
  }
}
