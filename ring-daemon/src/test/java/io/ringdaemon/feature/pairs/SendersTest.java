package io.ringdaemon.feature.pairs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.feature.pairs.WriteRequest.Labels;
import io.ringdaemon.feature.pairs.WriteRequests.Series;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A series is written as "METRIC CLUSTER/REPLICA INSTANCE TIME". The instance "-" is none. */
class SendersTest {
  private final Set<String> elections = new HashSet<>();
  private long nanos;
  private boolean allUpgraded = true;
  private String address = "10.0.0.1";
  private final Senders senders =
      new Senders(() -> nanos, (tenant, cluster) -> elections.contains(cluster), () -> allUpgraded);
  private WriteFormat format = WriteFormat.V1;

  private static Series series(String text) {
    String[] words = text.split("[ /]", -1);
    return Series.of(
        Long.parseLong(words[4]),
        "__name__",
        words[0],
        "cluster",
        words[1],
        words[3].equals("-") ? "index" : "instance",
        words[3],
        "job",
        "j",
        "replica",
        words[2]);
  }

  /** The pair for which each series of a request counts. */
  private String pairsOf(String... texts) {
    List<Series> series = Stream.of(texts).map(SendersTest::series).toList();
    WriteRequest request =
        WriteRequest.parse(
            WriteRequests.of(format, series),
            format,
            new Labels("cluster", "replica"),
            scrapes -> senders.find("anonymous", address, scrapes));
    return IntStream.range(0, series.size())
        .mapToObj(row -> request.sourceOf(row).cluster())
        .collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @EnumSource
  void anExporterCountsForItsScraperAlsoIfItFillsWholeRequests(WriteFormat each) {
    format = each;
    elections.add("es");
    assertThat(pairsOf("docs es/a x 1", "size es/a x 1", "up eu/a x 1")).isEqualTo("eu eu eu");
    assertThat(pairsOf("docs es/a y 2", "up us/a y 2")).isEqualTo("us us");

    assertThat(pairsOf("docs es/a x 3")).isEqualTo("eu");
    assertThat(pairsOf("docs es/a y 4")).isEqualTo("us");
  }

  @Test
  void aLabelThatNamesAnotherPairDoesNotSpeakForIt() {
    assertThat(pairsOf("up prod/a node 1")).isEqualTo("prod");
    assertThat(pairsOf("lag prod/a kafka 2", "up infra/a kafka 2")).isEqualTo("infra infra");

    assertThat(pairsOf("lag prod/a kafka 3")).isEqualTo("infra");
    assertThat(pairsOf("load prod/a node 4")).isEqualTo("prod");
  }

  @Test
  void seriesWithAnInstanceOfTheirOwnCountForTheOnlyPairInTheirRequest() {
    assertThat(pairsOf("pushed es/eu-0 batch 1", "up eu/eu-0 gateway 1")).isEqualTo("eu eu");
    assertThat(pairsOf("pushed es/eu-0 another 2")).isEqualTo("eu");
  }

  @Test
  void aClusterWithAnElectionHasTimeToSendUp() {
    elections.addAll(List.of("us", "es"));
    assertThat(pairsOf("up eu/a x 1", "load us/a x 2", "pushed es/a y 1")).isEqualTo("eu us es");
    pairsOf("up us/a x 2");
    nanos += Duration.ofMinutes(3).toNanos();

    assertThat(pairsOf("up eu/a x 3", "pushed es/a y 3")).isEqualTo("eu eu");
    assertThat(pairsOf("up eu/a x 5", "load us/a x 6")).isEqualTo("eu us");
  }

  @Test
  void aLabelOfTargetsCountsForEachPairThatHasIt() {
    assertThat(pairsOf("up es/eu-0 x 1", "up eu/eu-0 self 1")).isEqualTo("es eu");
    assertThat(pairsOf("up es/us-0 y 1", "up us/us-0 self 1")).isEqualTo("us us");

    assertThat(pairsOf("up es/eu-0 x 2", "up eu/eu-0 self 2")).isEqualTo("eu eu");
    assertThat(pairsOf("docs es/us-0 y 3")).isEqualTo("us");
  }

  @ParameterizedTest
  @EnumSource
  void theSeriesOfARuleCountForThePairThatHasComputedThem(WriteFormat each) {
    format = each;
    elections.addAll(List.of("es", "us"));
    pairsOf("up eu/eu-0 x 1");
    pairsOf("up us/us-0 y 1");

    assertThat(pairsOf("sum es/eu-0 - 2")).isEqualTo("eu");
    assertThat(pairsOf("max es/us-0 - 2", "up us/us-0 y 2")).isEqualTo("us us");
    assertThat(pairsOf("lag us/eu-0 - 3")).as("a label that names a pair").isEqualTo("eu");
    assertThat(pairsOf("own us/us-0 - 3")).isEqualTo("us");
    assertThat(senders.sharedRules()).isEmpty();

    allUpgraded = false;
    assertThat(pairsOf("sum es/eu-0 - 4")).isEqualTo("es");
  }

  @Test
  void pairsWhoseReplicasHaveTheSameNamesAreToldApartByTheirAddresses() {
    pairsOf("up eu/a x 1");
    address = "10.0.0.2";
    pairsOf("up us/a y 1");
    assertThat(pairsOf("sum es/a - 2")).isEqualTo("us");

    address = "10.0.0.3";
    assertThat(pairsOf("sum asia/a - 2")).as("a pair that sends only rules").isEqualTo("asia");
  }

  @Test
  void aRuleWhoseSeriesTwoPairsWouldBothWriteKeepsItsOwnElectionAndIsReported() {
    assertThat(pairsOf("sum es/eu-0 - 1", "up eu/eu-0 x 1")).isEqualTo("eu eu");
    assertThat(pairsOf("sum es/us-0 - 2", "max es/us-0 - 2", "up us/us-0 y 2"))
        .isEqualTo("es us us");
    assertThat(pairsOf("sum es/eu-0 - 3")).isEqualTo("es");
    assertThat(senders.sharedRules()).containsExactly("es");

    nanos += Duration.ofMinutes(11).toNanos();
    assertThat(senders.sharedRules()).isEmpty();
  }

  @Test
  void theSeriesOfARelayKeepTheirLabels() {
    assertThat(pairsOf("up eu/a x 1", "docs es/a x 1", "load us/a y 2", "load us/b y 3"))
        .isEqualTo("eu es us us");

    assertThat(pairsOf("up eu/a x 4", "docs es/a x 4", "load us/a y 5"))
        .as("also in a request that happens to have one replica")
        .isEqualTo("eu es us");
  }

  @Test
  void aRelayForOneReplicaOfEachPairKeepsThemApart() {
    for (String replica : List.of("a", "b", "a")) {
      assertThat(pairsOf("up eu/%s x 1".formatted(replica), "up us/%s x 2".formatted(replica)))
          .isEqualTo("eu us");
    }
    assertThat(pairsOf("up eu/a x 3", "load us/a x 4", "load asia/a z 5")).isEqualTo("eu us asia");
    assertThat(pairsOf("up eu/a x 6", "load asia/a z 7")).isEqualTo("eu asia");
  }

  @Test
  void aReceiverThatKeepsFindingASecondWriterEndsTheSearchForThatLabel() {
    senders.onConflict("anonymous", Set.of("es"));
    assertThat(pairsOf("docs es/a x 1", "up eu/a x 1"))
        .as("as after a failover")
        .isEqualTo("eu eu");
    nanos += Duration.ofMinutes(2).toNanos();
    senders.onConflict("anonymous", Set.of("es"));

    for (int round = 0; round < 3; round++) {
      nanos += Duration.ofMinutes(5).toNanos();
      assertThat(pairsOf("docs es/a x 2", "lag kafka/a x 2", "up eu/a x 2")).isEqualTo("es eu eu");
    }
  }

  @Test
  void seriesThatTwoPairsWouldBothWriteKeepAnElectionOfTheirOwn() {
    assertThat(pairsOf("docs es/eu-0 x 1", "sum es/eu-0 - 1", "up eu/eu-0 x 1"))
        .isEqualTo("eu eu eu");
    assertThat(pairsOf("docs es/us-0 x 2", "up us/us-0 x 2")).isEqualTo("es us");
    assertThat(pairsOf("docs es/eu-0 x 3", "up eu/eu-0 x 3")).isEqualTo("es eu");

    nanos += Duration.ofMinutes(11).toNanos();
    assertThat(pairsOf("docs es/eu-0 x 4", "up eu/eu-0 x 4")).isEqualTo("eu eu");
  }
}
