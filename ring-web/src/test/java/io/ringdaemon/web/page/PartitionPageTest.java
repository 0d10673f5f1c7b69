package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.change.PartitionChange;
import io.ringdaemon.partition.PartitionRing;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.token.HashFunction;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The page of a partition ring and its forms. */
final class PartitionPageTest {
  private static final Map<String, String> FORM =
      Map.of("content-type", "application/x-www-form-urlencoded");

  private final FakeService service = new FakeService();
  private final Site site = new Site(service);

  private void partitions(String line) {
    service.with(
        Views.partitions("parts", line), Views.ring("a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3::dead"));
  }

  @Test
  void itNamesTheTrapOfFnv1aWhichMixedDoesNotHave() {
    partitions("0:ACTIVE:a 1:ACTIVE:b");
    assertThat(site.page("/partition-ring").body()).contains("Healthy.", "key_hash: mixed");

    PartitionRingStatus before = service.partitionRing("parts").orElseThrow();
    service.with(
        PartitionRing.of("parts", before.ring().desc(), Views.NOW, HashFunction.MIXED),
        before.instances());
    assertThat(site.page("/partition-ring").body()).doesNotContain("key_hash");
    assertThat(site.get("/api/v1/partition-rings/parts").body()).contains("\"keyHash\":\"mixed\"");
    assertThat(site.get("/api/v1/partition-rings/parts/partition?key=hello").body())
        .contains("\"token\":4256313924");
  }

  @Test
  void itSaysWhatIsWrongFirst() {
    partitions("0:ACTIVE:a 1:ACTIVE:c 2:PENDING:b 9:-:x");

    assertThat(site.page("/partition-ring").body())
        .contains("<title>(1 unowned) parts")
        .containsSubsequence(
            "Partition 1 has no healthy owner.",
            "of all keys are written there, and nobody reads them.",
            "Partition 2 isn't active yet.",
            "x owns a partition that doesn't exist.")
        .contains("/default/ring?instance=c", "down");
    assertThat(site.page("/").body()).contains("2 of 3 partitions active");
    assertThat(site.page("/health").body()).contains("Partition ring parts");
  }

  @Test
  void itShowsTheEffectOfAChangeBeforeItIsMade() {
    partitions("0:ACTIVE:a 1:ACTIVE:b 2:INACTIVE");

    assertThat(site.page("/parts/partition-ring?partition=1&state=inactive").body())
        .contains("Make partition 1 inactive?")
        .containsPattern("(49|50)\\.\\d% of all new keys go to partition 0 instead\\.");
    assertThat(site.page("/parts/partition-ring?partition=2&state=active").body())
        .containsPattern("It gets 3\\d\\.\\d% of all new keys, from partitions 0 and 1\\.")
        .contains("It has no healthy owner");
    partitions("0:ACTIVE:a");
    assertThat(site.page("/parts/partition-ring?partition=0&state=inactive").body())
        .contains("producers can't write any more");
    assertThat(site.page("/parts/partition-ring?partition=0&state=active").body())
        .as("it is active already, as after the browser's Back button")
        .contains("Partitions")
        .doesNotContain("Activate partition");
  }

  @Test
  void temposPathHasThePageItsJsonAndItsForms() {
    partitions("0:ACTIVE:a 1:ACTIVE:b");
    String lock = "action=state_change_lock&partition_id=1&locked=true";

    assertThat(site.page("/partition/ring").body()).contains("<title>parts");
    assertThat(site.page("/partition/ring?partition=1&state=inactive").body())
        .contains("Make partition 1 inactive?");
    assertThat(json("/partition/ring"))
        .contains("\"owner_ids\":[\"b\"]")
        .isEqualTo(json("/partition-ring"));
    assertThat(site.ask("POST", "/partition/ring", FORM, lock).status()).isEqualTo(302);
    assertThat(service.partitionChanges)
        .containsExactly(new PartitionChange.Edit(1, Optional.empty(), Optional.of(true)));
    assertThat(site.page("/parts/ring").status()).isEqualTo(404);
  }

  @Test
  void anOrdinaryRingNamedPartitionKeepsItsPath() {
    assertThat(site.page("/partition/ring").status()).isEqualTo(404);
    partitions("0:ACTIVE:a 1:ACTIVE:b");
    service.with(Views.ring("partition", 1, "x:ACTIVE:1 y:ACTIVE:2::dead"));

    assertThat(site.page("/partition/ring").body()).contains("/partition/ring?instance=x");
    assertThat(json("/partition/ring")).contains("\"shards\"");
    assertThat(site.ask("POST", "/partition/ring", FORM, "forget=y").status()).isEqualTo(302);
    assertThat(service.partitionChanges).isEmpty();
  }

  private String json(String path) {
    return site.ask("GET", path, Map.of("accept", "application/json"), "").body();
  }

  @Test
  void formsOfDskitAreUnderstood() {
    partitions("0:ACTIVE:a 1:ACTIVE:b");
    String change = "partition_id=1&partition_state=PartitionInactive&action=change_state_and_lock";

    TextResponse done = site.ask("POST", "/parts/partition-ring", FORM, change);

    assertThat(done.status()).isEqualTo(302);
    assertThat(done.headers()).containsEntry("Location", "#");
    assertThat(service.partitionChanges)
        .containsExactly(
            new PartitionChange.Edit(1, Optional.of(PartitionState.INACTIVE), Optional.of(true)));
    service.refusing("parts", "partition 1 is locked");
    assertThat(site.ask("POST", "/parts/partition-ring", FORM, change).status()).isEqualTo(409);
  }
}
