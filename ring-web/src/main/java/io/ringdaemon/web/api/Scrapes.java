package io.ringdaemon.web.api;

import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.ringdaemon.web.http.Body;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.StreamedBody;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers scrapes in Prometheus' text format. With all jobs, one has 60,000 series and many
 * megabytes. So its text is streamed, and clients that ask at about the same time share its series.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> the {@link HeapBudget}.
 */
final class Scrapes {
  private static final int SERIES_PER_PART = 100;

  /** A smaller scrape is always fresh, and never refused. */
  private static final int MIN_LARGE_SERIES = 5_000;

  private static final long MAX_SHARED_AGE = Duration.ofSeconds(5).toNanos();

  /** Some series of a metric. Only its first part has the lines with help and type. */
  private record Part(MetricSnapshot series, boolean isFirst) {}

  private final Supplier<MetricSnapshots> source;
  private WeakReference<@Nullable List<Part>> shared = new WeakReference<>(null);
  private long sharedAt;

  Scrapes(Supplier<MetricSnapshots> source) {
    this.source = source;
  }

  synchronized Response response() {
    List<Part> parts = shared.get();
    if (parts == null || System.nanoTime() - sharedAt > MAX_SHARED_AGE) {
      MetricSnapshots all = source.get();
      if (all.stream().mapToInt(it -> it.getDataPoints().size()).sum() < MIN_LARGE_SERIES) {
        return Response.of(200, PrometheusTextFormatWriter.CONTENT_TYPE, new Body.Bytes(text(all)));
      }
      parts = all.stream().flatMap(Scrapes::parts).toList();
      shared = new WeakReference<>(parts);
      sharedAt = System.nanoTime();
    }
    return streamed(parts);
  }

  private static Response streamed(List<Part> parts) {
    return Response.ofAnySize(
        PrometheusTextFormatWriter.CONTENT_TYPE,
        StreamedBody.of(parts.size(), i -> text(parts.get(i))));
  }

  /** Only gauges have a series for each item of a table. */
  private static Stream<Part> parts(MetricSnapshot metric) {
    if (!(metric instanceof GaugeSnapshot gauge)) {
      return Stream.of(new Part(metric, true));
    }
    List<GaugeDataPointSnapshot> all = gauge.getDataPoints();
    return IntStream.iterate(0, from -> from < all.size(), from -> from + SERIES_PER_PART)
        .mapToObj(from ->
            new Part(
                new GaugeSnapshot(
                    gauge.getMetadata(),
                    all.subList(from, Math.min(all.size(), from + SERIES_PER_PART))),
                from == 0));
  }

  private static byte[] text(Part part) {
    byte[] text = text(MetricSnapshots.of(part.series));
    int start = 0;
    for (int i = 0; !part.isFirst && text[start] == '#'; i++) {
      start = text[i] == '\n' ? i + 1 : start;
    }
    return Arrays.copyOfRange(text, start, text.length);
  }

  private static byte[] text(MetricSnapshots metrics) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(32 << 10);
    try {
      PrometheusTextFormatWriter.create().write(out, metrics, EscapingScheme.UNDERSCORE_ESCAPING);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }
}
