package io.ringdaemon.feature.pairs;

import io.ringdaemon.feature.pairs.WriteRequest.Identity;
import io.ringdaemon.feature.pairs.WriteRequest.Labels;
import io.ringdaemon.feature.pairs.WriteRequest.Source;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;

/**
 * Finds metrics that have a label with the name of the cluster's or the replica's label, and that
 * {@link Senders} has left as they are. It wins over the sender's external label, so such a series
 * seems to come from another replica.
 *
 * <p>A request may rightly have series of several pairs, for example from a relay. But all samples
 * of one scrape have the same job, instance and timestamp, and Prometheus adds {@code up} and a few
 * more to each scrape. A series that differs from those in its source has a label of its own.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> {@link #MAX_REPORTED} jobs. Searching is slow, so
 * each search is followed by a pause of a hundred times its length, up to a second.
 */
final class LabelCollisions {
  private static final int MAX_REPORTED = 10;
  private static final int MAX_SCRAPES = 1_000;
  private static final int PAUSE_FACTOR = 100;
  private static final int MAX_NAME = 128;

  /** Outlasts the longest usual scrape interval, and a few requests that weren't searched. */
  private static final Duration SHOWN = Duration.ofMinutes(5);

  private static final Set<String> ADDED_BY_SCRAPER =
      Set.of(
          "up",
          "scrape_duration_seconds",
          "scrape_samples_scraped",
          "scrape_samples_post_metric_relabeling",
          "scrape_series_added");

  private record Scrape(String job, String instance, long time) {
    static Scrape of(Identity series) {
      Map<String, String> labels = series.labels();
      return new Scrape(
          labels.getOrDefault("job", ""), labels.getOrDefault("instance", ""), series.time());
    }
  }

  private record Collision(Finding finding, long nanos) {}

  private final Labels labels;
  private final LongSupplier nanoTime;
  private final Map<String, Collision> byJob = new ConcurrentSkipListMap<>();
  private volatile long notBefore;

  LabelCollisions(Labels labels, LongSupplier nanoTime) {
    this.labels = labels;
    this.nanoTime = nanoTime;
    this.notBefore = nanoTime.getAsLong();
  }

  void search(WriteRequest request) {
    long began = nanoTime.getAsLong();
    if (request.sources().size() < 2 || began - notBefore < 0) {
      return;
    }
    Map<Scrape, Set<Source>> scrapers = new HashMap<>();
    for (int row = 0; row < request.size() && scrapers.size() < MAX_SCRAPES; row++) {
      Identity series = request.identity(row);
      if (ADDED_BY_SCRAPER.contains(metric(series))) {
        scrapers
            .computeIfAbsent(Scrape.of(series), any -> new HashSet<>())
            .add(request.sourceOf(row));
      }
    }
    for (int row = 0; row < request.size() && !scrapers.isEmpty(); row++) {
      Identity series = request.identity(row);
      Set<Source> senders = scrapers.getOrDefault(Scrape.of(series), Set.of());
      Source labeled = request.sourceOf(row);
      if (senders.size() == 1
          && !senders.contains(labeled)
          && !DaemonMetrics.isOne(series.labels())) {
        note(series, senders.iterator().next(), labeled, began);
      }
    }
    long ended = nanoTime.getAsLong();
    notBefore = ended + Math.min(Duration.ofSeconds(1).toNanos(), (ended - began) * PAUSE_FACTOR);
  }

  private static String metric(Identity series) {
    return series.labels().getOrDefault("__name__", "");
  }

  private void note(Identity series, Source sender, Source labeled, long nanos) {
    String job = Printable.text(Scrape.of(series).job, MAX_NAME, '?');
    Collision known = byJob.get(job);
    if (known == null ? byJob.size() < MAX_REPORTED : known.nanos != nanos) {
      boolean isCluster = !sender.cluster().equals(labeled.cluster());
      Finding finding =
          finding(
              job,
              metric(series),
              isCluster ? labels.cluster() : labels.replica(),
              isCluster ? labeled.cluster() : labeled.replica(),
              sender);
      byJob.put(job, new Collision(finding.withSubject(job), nanos));
    }
  }

  private static Finding finding(
      String job, String metric, String label, String value, Source sender) {
    return new Finding(
        ProblemCode.LABEL_COLLISION,
        Finding.Level.WARNING,
        "label collision",
        "The metric %s of the job \"%s\" has a label \"%s\" of its own, with the value \"%s\". The pair %s scrapes it."
            .formatted(shown(metric), job, label, shown(value), shown(sender.cluster())),
        "Its samples count for the wrong replica. So they can be dropped or doubled, and can keep a dead replica elected.",
        "Add this to that scrape job on both replicas: metric_relabel_configs: [{source_labels: [%1$s], target_label: exported_%1$s}, {action: labeldrop, regex: %1$s}]"
            .formatted(label));
  }

  /** {@code values}: see {@link Senders#sharedRules}. */
  Optional<Finding> ofRules(List<String> values) {
    return values.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                ProblemCode.LABEL_COLLISION,
                Finding.Level.WARNING,
                "label collision",
                "Several pairs send the same series without an instance, such as those of a recording rule. Their label \"%s\" has the value %s."
                    .formatted(
                        labels.cluster(),
                        Wording.names(values.stream().map(LabelCollisions::shown).toList())),
                "Only the samples of one pair are stored.",
                "Add an external label with another name and a different value to each pair, or keep the rule in only one pair."));
  }

  private static String shown(String name) {
    return Printable.text(name, MAX_NAME, '?');
  }

  List<Finding> problems() {
    long now = nanoTime.getAsLong();
    byJob.values().removeIf(it -> now - it.nanos > SHOWN.toNanos());
    return byJob.values().stream().map(Collision::finding).toList();
  }
}
