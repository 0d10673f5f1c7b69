package io.ringdaemon.feature.pairs;

import io.ringdaemon.metrics.Latency;
import io.ringdaemon.metrics.Metrics;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;

/**
 * Metrics of the second HTTP server under names of their own. Those of the whole process are left
 * out, because the first server has them.
 */
record ListenerMetrics(Metrics all) implements Metrics {
  private static String renamed(String name) {
    return name.replace("ring_daemon_http_", "ring_daemon_ha_http_");
  }

  @Override
  public LongAdder counter(String name, String help, String... labels) {
    return all.counter(renamed(name), help, labels);
  }

  @Override
  public void gauge(String name, String help, DoubleSupplier value, String... labels) {
    if (!name.startsWith("netty_")) {
      all.gauge(renamed(name), help, value, labels);
    }
  }

  @Override
  public Latency latency(String name, String help, String... labels) {
    return all.latency(renamed(name), help, labels);
  }
}
