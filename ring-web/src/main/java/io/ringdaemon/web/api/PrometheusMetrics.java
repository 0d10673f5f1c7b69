package io.ringdaemon.web.api;

import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.instrumentation.jvm.JvmBufferPoolMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmClassLoadingMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmGarbageCollectorMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmThreadsMetrics;
import io.prometheus.metrics.instrumentation.jvm.ProcessMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.ringdaemon.metrics.Latency;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Service;
import io.ringdaemon.web.http.Response;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Metrics for Prometheus. What is counted stays in {@link LongAdder}s and {@link Latency}s, so that
 * counting costs nothing; the official client's collectors read them when scraped and it formats
 * them.
 */
public final class PrometheusMetrics implements Metrics {

  /** 40 series of little use; the library has no option to leave them out. */
  private static final String MEMORY_POOLS = "jvm_memory_pool_";

  /** All series of one name. */
  private static final class Family<T> {
    private final List<String> labelNames;
    private final Map<List<String>, T> series = new ConcurrentSkipListMap<>(Family::compare);

    /** Further series, whose labels come and go. */
    private volatile Supplier<Map<List<String>, T>> passing = Map::of;

    Family(List<String> labelNames) {
      this.labelNames = labelNames;
    }

    private static int compare(List<String> some, List<String> others) {
      for (int i = 0; i < Math.min(some.size(), others.size()); i++) {
        int order = some.get(i).compareTo(others.get(i));
        if (order != 0) {
          return order;
        }
      }
      return Integer.compare(some.size(), others.size());
    }
  }

  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final Scrapes scrapes = new Scrapes(this::collect);
  private final Map<String, Family<LongAdder>> counters = new ConcurrentHashMap<>();
  private final Map<String, Family<DoubleSupplier>> gauges = new ConcurrentHashMap<>();
  private final Map<String, Family<Latency>> latencies = new ConcurrentHashMap<>();

  private boolean hasJvmMetrics; // guarded by scrapes

  /** The metrics of the JVM load its management classes, so they wait for the first scrape. */
  private MetricSnapshots collect() {
    if (!hasJvmMetrics) {
      hasJvmMetrics = true;
      registerJvmMetrics();
    }
    return registry.scrape(name -> !name.startsWith(MEMORY_POOLS));
  }

  private void registerJvmMetrics() {
    JvmMemoryMetrics.builder().register(registry);
    JvmBufferPoolMetrics.builder().register(registry);
    JvmGarbageCollectorMetrics.builder().register(registry);
    JvmThreadsMetrics.builder().register(registry);
    JvmClassLoadingMetrics.builder().register(registry);
    ProcessMetrics.builder().register(registry);
  }

  @Override
  public LongAdder counter(String name, String help, String... labels) {
    Family<LongAdder> family =
        counters.computeIfAbsent(name, key -> counterFamily(name, help, names(labels)));
    return series(family, name, labels, LongAdder::new);
  }

  @Override
  public void gauge(String name, String help, DoubleSupplier value, String... labels) {
    Family<DoubleSupplier> family =
        gauges.computeIfAbsent(name, key -> gaugeFamily(name, help, names(labels)));
    series(family, name, labels, () -> value);
    family.series.put(values(labels), value);
  }

  @Override
  public Latency latency(String name, String help, String... labels) {
    Family<Latency> family =
        latencies.computeIfAbsent(name, key -> latencyFamily(name, help, names(labels)));
    return series(family, name, labels, Latency::new);
  }

  /** Shows the rings of {@code service} too. To be called once. */
  void watch(Service service) {
    registry.register(new RingMetrics(service));
    registry.register(new DskitMetrics(this, service));
    service.features().forEach(feature -> feature.metrics().ifPresent(registry::register));
    addApplicationRings("ring_daemon_leader", service, ring -> ring.selfLeads() ? 1 : 0);
    addApplicationRings(
        "ring_daemon_leader_epoch", service, ring -> ring.leadership().orElseThrow().epoch());
  }

  /** Extends a gauge of the rings of daemons to the rings of applications that have an election. */
  private void addApplicationRings(
      String name, Service service, ToDoubleFunction<RingStatus> value) {
    Family<DoubleSupplier> family = gauges.get(name);
    if (family != null) {
      family.passing =
          () ->
              service.snapshot().rings().stream()
                  .filter(ring ->
                      ring.ring().options().isOfApplications() && ring.leadership().isPresent())
                  .collect(
                      Collectors.toMap(
                          ring -> List.of(ring.name()), ring -> () -> value.applyAsDouble(ring)));
    }
  }

  /** All durations called {@code name}, by the values of their labels; empty if there is none. */
  Map<List<String>, Latency> latencies(String name) {
    Family<Latency> family = latencies.get(name);
    return family == null ? Map.of() : Collections.unmodifiableMap(family.series);
  }

  /** All counters called {@code name}, by the values of their labels; empty if there is none. */
  Map<List<String>, LongAdder> counters(String name) {
    Family<LongAdder> family = counters.get(name);
    return family == null ? Map.of() : Collections.unmodifiableMap(family.series);
  }

  /** Everything, in Prometheus' text format. */
  Response scrape() {
    return scrapes.response();
  }

  private Family<LongAdder> counterFamily(String name, String help, List<String> labels) {
    Family<LongAdder> family = new Family<>(labels);
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(array(labels))
        .callback(callback ->
            family.series.forEach((values, sum) -> callback.call(sum.doubleValue(), array(values))))
        .register(registry);
    return family;
  }

  private Family<DoubleSupplier> gaugeFamily(String name, String help, List<String> labels) {
    Family<DoubleSupplier> family = new Family<>(labels);
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(array(labels))
        .callback(callback ->
            Stream.of(family.series, family.passing.get())
                .forEach(series ->
                    series.forEach(
                        (values, value) -> callback.call(value.getAsDouble(), array(values)))))
        .register(registry);
    return family;
  }

  private Family<Latency> latencyFamily(String name, String help, List<String> labels) {
    Family<Latency> family = new Family<>(labels);
    registry.register(() -> Histograms.of(name, help, labels, family.series));
    return family;
  }

  private static <T> T series(
      Family<T> family, String name, String[] labels, Supplier<T> creation) {
    if (!family.labelNames.equals(names(labels))) {
      throw new IllegalArgumentException(
          name + " has the labels " + family.labelNames + ", not " + names(labels));
    }
    return family.series.computeIfAbsent(values(labels), key -> creation.get());
  }

  private static List<String> names(String[] labels) {
    return half(labels, 0);
  }

  private static List<String> values(String[] labels) {
    return half(labels, 1);
  }

  private static List<String> half(String[] labels, int first) {
    if (labels.length % 2 != 0) {
      throw new IllegalArgumentException("labels are pairs of name and value");
    }
    List<String> half = new ArrayList<>();
    for (int i = first; i < labels.length; i += 2) {
      half.add(labels[i]);
    }
    return List.copyOf(half);
  }

  private static String[] array(List<String> list) {
    return list.toArray(String[]::new);
  }
}
