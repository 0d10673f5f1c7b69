package io.ringdaemon.web.api;

import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/** Gauges with a series for each item, for metrics whose labels come and go. */
public final class Gauges<T> {
  private final List<T> items;
  private final Function<T, Labels> labels;
  private final MetricSnapshots.Builder all = MetricSnapshots.builder();

  public Gauges(List<T> items, Function<T, Labels> labels) {
    this.items = items;
    this.labels = labels;
  }

  public Gauges<T> add(String name, String help, ToDoubleFunction<T> value) {
    GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
    items.forEach(
        item ->
            gauge.dataPoint(
                new GaugeDataPointSnapshot(value.applyAsDouble(item), labels.apply(item), null)));
    all.metricSnapshot(gauge.build());
    return this;
  }

  public MetricSnapshots build() {
    return all.build();
  }
}
