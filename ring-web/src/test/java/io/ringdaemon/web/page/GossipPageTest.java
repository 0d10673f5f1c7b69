package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.KeyStatus;
import io.ringdaemon.web.MessageStatus;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the members page says of gossip, and the deletion of keys. */
class GossipPageTest {
  private final FakeService service = new FakeService();
  private final Site site = new Site(service);

  @Test
  void delayAndMessagesAreShownAndAMessageCanBeRead() {
    service.gossip =
        Optional.of(
            new GossipStatus(
                60,
                0.0124,
                0.31,
                2,
                "zone-a",
                List.of(
                    Views.message(17, "b", "k"),
                    new MessageStatus(
                        16,
                        Views.NOW,
                        true,
                        "b",
                        "root",
                        11,
                        List.of(),
                        List.of(),
                        () -> "updates in words"))));
    assertThat(site.page("/memberlist").body())
        .contains("12 ms (median)", "310 ms (99th percentile)", "60 measurements")
        .contains("2 changes queued")
        .contains("/memberlist?viewMsg=17");
    assertThat(site.page("/memberlist?viewMsg=17").body()).contains("updates in words");
    assertThat(site.page("/memberlist?viewMsg=18").status()).isEqualTo(404);
    assertThat(site.page("/memberlist?viewMsg=x").status()).isEqualTo(400);
  }

  @ParameterizedTest
  @CsvSource({
    "ringDesc, will rejoin immediately",
    "partitionRingDesc, states and locks of its partitions are lost",
    "poolTable, can be lost for good",
    "jobTable, may run twice",
    "unheardOf, can be lost for good"
  })
  void theQuestionSaysWhatIsLostWithAKey(String codec, String effect) {
    service.keys.add(
        new KeyStatus("k", codec, 1, 9, 3, 0, Views.NOW, false, List.of(), Optional::empty));

    assertThat(site.page("/memberlist?deleteKey=k").body())
        .contains(effect)
        .doesNotContain("recreate");
  }

  @Test
  void aKeyIsDeletedOnlyWhenItsNameWasTyped() {
    service.keys.add(Views.key("collectors/old"));
    assertThat(site.page("/memberlist?deleteKey=collectors%2Fold").body())
        .contains("its 3 entries");
    TextResponse wrong =
        site.form("/memberlist", "deleteKey", "collectors/old", "typed", "collectors");
    assertThat(wrong.status()).isEqualTo(400);
    assertThat(service.keys).hasSize(1);
    TextResponse done =
        site.form("/memberlist", "deleteKey", "collectors/old", "typed", "collectors/old");
    assertThat(done.status()).isEqualTo(302);
    assertThat(service.keys).isEmpty();
    assertThat(service.actors).hasSize(1);
    assertThat(site.form("/memberlist", "deleteKey", "collectors/old", "typed", "x").status())
        .isEqualTo(404);
  }
}
