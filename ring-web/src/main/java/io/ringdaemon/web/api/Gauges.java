package io.ringdaemon.web.api;

import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/** Gauges with a series for each item, for metrics whose labels come and go. */
public final class Gauges<T> {
  private final List<T> items;
  private final List<Labels> labels; // of each item; all its series share them
  private final MetricSnapshots.Builder all = MetricSnapshots.builder();

  public Gauges(List<T> items, Function<T, Labels> labels) {
    this.items = items;
    this.labels = items.stream().map(labels).toList();
  }

  /** An item's value, and the labels that it has beside those of the item. */
  public record Sample(double value, Labels labels) {}

  public Gauges<T> add(String name, String help, ToDoubleFunction<T> value) {
    return addSome(
        name, help, item -> Optional.of(new Sample(value.applyAsDouble(item), Labels.EMPTY)));
  }

  /** A gauge with a series for each item that has a sample. */
  public Gauges<T> addSome(String name, String help, Function<T, Optional<Sample>> sample) {
    GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
    for (int i = 0; i < items.size(); i++) {
      Labels own = labels.get(i);
      sample
          .apply(items.get(i))
          .map(it -> new GaugeDataPointSnapshot(it.value, own.merge(it.labels), null))
          .ifPresent(gauge::dataPoint);
    }
    all.metricSnapshot(gauge.build());
    return this;
  }

  public MetricSnapshots build() {
    return all.build();
  }
}
