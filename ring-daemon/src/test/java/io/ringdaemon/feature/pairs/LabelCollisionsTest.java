package io.ringdaemon.feature.pairs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.feature.pairs.WriteRequest.Labels;
import io.ringdaemon.feature.pairs.WriteRequests.Series;
import io.ringdaemon.web.Finding;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LabelCollisionsTest {
  private static final Labels LABELS = new Labels("cluster", "replica");

  private long nanos;
  private final LabelCollisions collisions = new LabelCollisions(LABELS, () -> nanos);

  private static Series series(long time, String metric, String cluster, String replica) {
    return Series.of(
        time,
        "__name__",
        metric,
        "cluster",
        cluster,
        "instance",
        "i",
        "job",
        "kafka",
        "replica",
        replica);
  }

  private List<Finding> found(WriteFormat format, Series... series) {
    collisions.search(
        WriteRequests.parse(WriteRequests.of(format, List.of(series)), format, LABELS));
    return collisions.problems();
  }

  @ParameterizedTest
  @CsvSource({"V1, events, a, cluster", "V2, events, a, cluster", "V1, prod, 7, replica"})
  void aSeriesThatDiffersFromItsScrapeIsNamedWithTheRemedy(
      WriteFormat format, String cluster, String replica, String label) {
    assertThat(
            found(format, series(5, "kafka_lag", cluster, replica), series(5, "up", "prod", "a")))
        .singleElement()
        .satisfies(it -> {
          assertThat(it.what())
              .contains("kafka_lag of the job \"kafka\" has a label \"" + label, "pair prod");
          assertThat(it.action()).contains("target_label: exported_" + label, "regex: " + label);
        });

    nanos += Duration.ofMinutes(6).toNanos();
    assertThat(collisions.problems()).isEmpty();
  }

  @Test
  void aRelayMayMixPairsThatScrapeTheSameTarget() {
    assertThat(
            found(
                WriteFormat.V1,
                series(5, "up", "prod", "a"),
                series(6, "kafka_lag", "staging", "a")))
        .isEmpty();
    assertThat(
            found(
                WriteFormat.V1,
                series(5, "up", "prod", "a"),
                series(5, "up", "staging", "a"),
                series(5, "kafka_lag", "staging", "a")))
        .isEmpty();
  }
}
