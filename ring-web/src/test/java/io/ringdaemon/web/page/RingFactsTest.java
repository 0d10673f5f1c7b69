package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import org.junit.jupiter.api.Test;

/** The ring's page says only what this daemon can know, and agrees with its lookups. */
class RingFactsTest {
  private static String page(String instances) {
    return new Site(new FakeService().with(Views.ring("default", 3, instances), "a"))
        .page("/ring")
        .body();
  }

  @Test
  void onlyTheOwnObservePeriodIsKnown() {
    assertThat(page("a:ACTIVE:1 b:JOINING:2"))
        .contains("serving once ACTIVE")
        .doesNotContain("in about");
    assertThat(page("a:JOINING:1 b:ACTIVE:2")).contains("It starts serving in about");
  }

  @Test
  void theHealthPageDoesNotRepeatItsBanner() {
    var service = new FakeService().with(Views.ring("a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3"), "nobody");

    assertThat(new Site(service).page("/health").body())
        .containsOnlyOnce("Jobs, pools, elections and the leader")
        .contains("See the top of this page.");
  }

  @Test
  void theTileOfReplicasCountsTheOwnersOfLookups() {
    assertThat(page("a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3 d:ACTIVE:4::dead"))
        .contains(">each key has 3 healthy owners<");
    assertThat(page("a:ACTIVE:1 b:ACTIVE:2::dead c:ACTIVE:3::dead d:ACTIVE:4::dead"))
        .contains("each key has only 1 healthy owner; replicated writes fail for 100.0% of keys");
  }
}
