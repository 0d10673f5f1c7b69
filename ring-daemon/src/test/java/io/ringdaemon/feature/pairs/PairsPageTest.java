package io.ringdaemon.feature.pairs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.hatracker.ClusterId;
import io.ringdaemon.hatracker.HaTracker.ClusterStatus;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PairsPageTest {
  private final FakePairs source = new FakePairs();

  @Test
  void pairsShowWhoIsElectedAndCanBeChanged() {
    Site site = new Site(new FakeService().with(source.feature()));
    source.status = Optional.empty();
    assertThat(site.page("/").body()).doesNotContain("Prometheus pairs");
    assertThat(site.page("/ha").status()).isEqualTo(404);
    source.status = Optional.of(FakePairs.pairs());

    assertThat(site.page("/").body()).contains("Prometheus pairs");
    assertThat(site.page("/ha").body())
        .contains("(1 silent) Prometheus pairs", "No samples arrive from test.")
        .contains("<bdi>prod</bdi>", "Elect <bdi>b</bdi>", "7,000")
        .contains("only a daemon that gets its samples sees it")
        .containsOnlyOnce("Elect forwards the samples")
        .as("a field, where this daemon knows no standby")
        .containsOnlyOnce("<input name=\"elect\"");
    assertThat(site.page("/ha?q=PROD").body()).contains("t/prod").doesNotContain("t/test");
    assertThat(site.form("/ha", "cluster", "t/prod", "elect", "b").status()).isEqualTo(302);
    assertThat(site.form("/ha", "cluster", "t/test", "forget", "true").status()).isEqualTo(302);
    assertThat(site.form("/ha", "cluster", "prod", "forget", "true").status()).isEqualTo(404);
    assertThat(source.changes).containsExactly("elect b t/prod", "forget t/test");
    StoreTrouble down = new StoreTrouble("etcd is down", Views.NOW, Optional.of(Views.NOW));
    Finding undelivered =
        new Finding(
            ProblemCode.SAMPLES_UNDELIVERED,
            Finding.Level.WARNING,
            "tag",
            "Nothing arrives.",
            "",
            "");
    HaStatus pairs = FakePairs.pairs();
    source.status =
        Optional.of(
            new HaStatus(
                pairs.clusters(),
                pairs.failoverTimeout(),
                Optional.of(down),
                Optional.of(undelivered),
                false,
                pairs.now()));
    assertThat(site.page("/ha").body())
        .contains("etcd is down", "The last known elections", "Nothing arrives.");
    assertThat(site.page("/health").body()).contains("Nothing arrives.");
    assertThat(site.get("/metrics").body())
        .contains("ha_tracker_elected_replica_changes_total{cluster=\"prod\",user=\"t\"} 2.0")
        .contains("distributor_deduped_samples_total{cluster=\"prod\",user=\"t\"} 7000.0");
  }

  @Test
  void aPairOfWhichNothingIsStoredIsNotShownAsArriving() {
    var refused =
        new ClusterStatus(
            new ClusterId("t", "prod"),
            "a",
            Views.NOW,
            0,
            Duration.ZERO,
            false,
            "",
            Duration.ZERO,
            0,
            Duration.ofSeconds(40));
    source.status =
        Optional.of(
            new HaStatus(
                List.of(refused),
                Duration.ofSeconds(30),
                Optional.empty(),
                DeliveryHealth.ofPairs(List.of(refused)),
                false,
                Views.NOW));

    assertThat(new Site(new FakeService().with(source.feature())).page("/ha").body())
        .contains("The receiver has stored no samples of prod for 40")
        .containsIgnoringCase("not stored")
        .doesNotContainIgnoringCase("arriving");
  }

  @Test
  void pairsOfMimirCanOnlyBeRead() {
    Site site = new Site(new FakeService().with(new Pairs(() -> source.status)));
    HaStatus pairs = FakePairs.pairs();
    source.status =
        Optional.of(
            new HaStatus(
                pairs.clusters(),
                pairs.failoverTimeout(),
                Optional.empty(),
                Optional.empty(),
                true,
                pairs.now()));
    assertThat(site.page("/ha").body())
        .contains("Mimir stores the samples", "<bdi>prod</bdi>")
        .doesNotContain("Forget", "Elect <bdi>");
    assertThat(site.form("/ha", "cluster", "t/prod", "elect", "b").status()).isEqualTo(409);
  }
}
