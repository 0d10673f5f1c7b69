package io.ringdaemon.feature.pairs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.feature.pairs.WriteRequest.Labels;
import io.ringdaemon.feature.pairs.WriteRequest.Source;
import io.ringdaemon.feature.pairs.WriteRequests.Series;
import io.ringdaemon.kv.MalformedValueException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class WriteRequestTest {
  private static final Labels LABELS = new Labels("cluster", "__replica__");
  private static final List<Series> MIXED =
      List.of(
          Series.of(1_000, "__name__", "up", "__replica__", "a", "cluster", "prod"),
          Series.of(3_000, "__name__", "up", "__replica__", "b", "cluster", "prod", "job", "x"),
          Series.of(2_000, "__replica__", "a", "cluster", "prod", "zone", "z"));

  private static WriteRequest parse(WriteFormat format, byte[] bytes) {
    return WriteRequests.parse(bytes, format, LABELS);
  }

  @ParameterizedTest
  @EnumSource
  void seriesOfOneReplicaAreCopiedWithoutItsLabel(WriteFormat format) throws Exception {
    WriteRequest request = parse(format, WriteRequests.of(format, MIXED));
    Source a = new Source("prod", "a");
    assertThat(request.sources()).containsExactly(a, new Source("prod", "b"));
    assertThat(request.content(a).samples).isEqualTo(2);
    assertThat(request.content(a).earliest(9_999)).isEqualTo(1_000);
    assertThat(request.content(a).newest(9_999)).isEqualTo(2_000);
    assertThat(request.content(a).newest(1_500)).as("not in the future").isEqualTo(1_500);
    assertThat(WriteRequests.read(format, request.copy(a::equals)))
        .containsExactly(
            Series.of(1_000, "__name__", "up", "cluster", "prod"),
            Series.of(2_000, "cluster", "prod", "zone", "z"));
  }

  @ParameterizedTest
  @EnumSource
  void theDaemonsMetricsBelongToThePairThatScrapesThem(WriteFormat format) throws Exception {
    String name = DaemonMetrics.CHANGES + "_total";
    List<Series> sent =
        List.of(
            Series.of(1, "__name__", name, "__replica__", "a", "cluster", "staging", "user", "u"),
            Series.of(2, "__name__", name, "__replica__", "a", "cluster", "prod"),
            Series.of(3, "__name__", "up", "__replica__", "a", "cluster", "prod"),
            Series.of(4, "__name__", name, "__replica__", "a", "cluster", "test"),
            Series.of(5, "__name__", name, "__replica__", "a", "cluster", "x", "scraped_by", "y"));
    WriteRequest request = parse(format, WriteRequests.of(format, sent));

    assertThat(request.sources()).containsExactly(new Source("prod", "a"));
    assertThat(request.content(new Source("prod", "a")).samples).isEqualTo(5);
    assertThat(WriteRequests.read(format, request.copy(any -> true)))
        .containsExactly(
            Series.of(1, "__name__", name, "cluster", "staging", "scraped_by", "prod", "user", "u"),
            Series.of(2, "__name__", name, "cluster", "prod"),
            Series.of(3, "__name__", "up", "cluster", "prod"),
            Series.of(4, "__name__", name, "cluster", "test", "scraped_by", "prod"),
            Series.of(5, "__name__", name, "cluster", "x", "scraped_by", "y"));
  }

  /** Found by the referee: it elected a replica of one pair for the other. */
  @Test
  void theShippedAlertsWithALabelClusterAreNoSignOfLife() throws Exception {
    List<String> alerts =
        Stream.of(Files.readString(Path.of("../docs/monitoring/alerts.yml")).split("- alert: ", -1))
            .skip(1)
            .filter(rule -> rule.contains("$labels.cluster"))
            .map(rule -> rule.lines().findFirst().orElseThrow())
            .toList();
    assertThat(alerts).isNotEmpty();
    for (String alert : alerts) {
      Series firing =
          Series.of(
              1, "__name__", "ALERTS", "__replica__", "a", "alertname", alert, "cluster", "prod");
      WriteRequest request = parse(WriteFormat.V1, WriteRequests.v1(List.of(firing)));
      assertThat(request.content(new Source("prod", "a")).isSignOfLife).as(alert).isFalse();
    }
  }

  /** Long lists have longer lengths than what is left of them. */
  @ParameterizedTest
  @EnumSource
  void manyLabelsAndSeriesAreCopied(WriteFormat format) throws Exception {
    List<Series> sent = new ArrayList<>();
    List<Series> expected = new ArrayList<>();
    for (int count = 0; count < 40; count++) {
      List<String> labels = new ArrayList<>();
      IntStream.range(0, count).forEach(i -> labels.addAll(List.of("l" + i, "v")));
      labels.addAll(0, List.of("cluster", "c"));
      expected.add(new Series(count, List.copyOf(labels)));
      labels.addAll(2, List.of("__replica__", "r"));
      sent.add(new Series(count, List.copyOf(labels)));
    }
    byte[] copy = parse(format, WriteRequests.of(format, sent)).copy(source -> true);
    assertThat(WriteRequests.read(format, copy)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "V1, cluster, c, c, ''",
    "V2, __replica__, r, '', r",
    "V1, job, x, '', ''",
  })
  void aMissingLabelIsAnEmptyName(
      WriteFormat format, String name, String value, String cluster, String replica) {
    byte[] request = WriteRequests.of(format, List.of(Series.of(1, name, value)));
    assertThat(parse(format, request).sources()).containsExactly(new Source(cluster, replica));
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void damagedRequestsAreRefusedOrCopied(WriteFormat format) {
    SplittableRandom chance = new SplittableRandom(7);
    byte[] good = WriteRequests.of(format, MIXED);
    int refused = 0;
    for (int i = 0; i < 50_000; i++) {
      byte[] bad =
          Arrays.copyOf(good, chance.nextInt(10) == 0 ? chance.nextInt(good.length) : good.length);
      for (int j = chance.nextInt(1, 4); j > 0 && bad.length > 0; j--) {
        bad[chance.nextInt(bad.length)] = (byte) chance.nextInt();
      }
      try {
        assertThat(parse(format, bad).copy(source -> !source.replica().isEmpty()).length)
            .isLessThanOrEqualTo(bad.length);
      } catch (MalformedValueException malformed) {
        refused++;
      }
    }
    assertThat(refused).isBetween(1_000, 49_999);
  }

  /** 2 bytes each; as objects they would take a hundred times as much. */
  @ParameterizedTest
  @EnumSource
  void manyEmptyFieldsDontTakeMuchMemory(WriteFormat format) {
    byte[] empty = new byte[4 << 20];
    for (int i = 0; i < empty.length; i += 2) {
      empty[i] = format == WriteFormat.V1 ? (byte) (1 << 3 | 2) : (byte) (4 << 3 | 2);
    }
    assertThatThrownBy(() -> parse(format, empty)).isInstanceOf(MalformedValueException.class);
  }
}
