package io.ringdaemon.web.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.change.Change;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ResignTest {
  @Test
  void aRetryDoesNotAskTheNextLeaderToResign() {
    Ring ring = Views.ring("a:ACTIVE:1 b:ACTIVE:2");
    Site site = new Site(new FakeService().with(ring, "a"));
    for (String key : List.of("first", "first", "second")) {
      site.ask("POST", "/api/v1/rings/default/leader/resign", Map.of("idempotency-key", key), "");
      site.service.with(ring, "b");
    }
    assertThat(site.service.changes)
        .containsExactly(
            new Change.Resign("a", 7), new Change.Resign("a", 7), new Change.Resign("b", 7));
  }
}
