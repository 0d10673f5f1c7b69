package io.ringdaemon.feature.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Leadership;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LocksPageTest {
  private final FakeService service = new FakeService();
  private final FakeLocks locks = new FakeLocks();

  private Site site() {
    service.with(locks.feature());
    return new Site(service);
  }

  @Test
  void showsHoldersAndDestroysSessions() {
    Site site = site();
    String created =
        site.ask("PUT", "/v1/session/create", Map.of(), "{\"Name\": \"<b>worker\"}").body();
    String session = created.split("\"", -1)[3];
    assertThat(site.ask("PUT", "/v1/kv/job/leader?acquire=" + session, Map.of(), "me").body())
        .isEqualTo("true");

    assertThat(site.page("/locks").body())
        .contains(
            "job/leader", "&lt;b&gt;worker", "aria-current", "1 lock is held.", "it has no TTL");
    assertThat(site.page("/locks?q=" + session).body())
        .containsSubsequence("id=\"keys\"", "job/leader", "id=\"sessions\"");
    assertThat(site.page("/locks?q=job/leader").body())
        .containsSubsequence("id=\"sessions\"", session);
    assertThat(site.page("/locks?ask=" + session).body())
        .contains("This releases job/leader.", "value=\"" + session + "\"");
    locks.silentNode = Optional.of("ring-3");
    TextResponse unanswered = site.form("/locks", "session", session);
    assertThat(unanswered.status()).isEqualTo(504);
    assertThat(unanswered.body()).contains("may or may not be made");
    locks.silentNode = Optional.empty();
    assertThat(site.form("/locks", "session", session).status()).isEqualTo(302);
    assertThat(site.page("/locks").body())
        .contains("job/leader", "Lock-delay")
        .doesNotContain(session);
    assertThat(site.form("/locks", "session", session).status()).isEqualTo(404);
  }

  @Test
  void errorsOfTheLockApiAreTextAsInConsul() {
    Site site = site();
    assertThat(site.get("/v1/none").body())
        .isEqualTo("Invalid URL path: not a recognized HTTP API endpoint");
    assertThat(site.get("/v1/kv/").body()).isEqualTo("Missing key name");
    assertThat(site.get("/api/v1/none").body()).startsWith("{");
    String value = "x".repeat((512 << 10) + 1);
    assertThat(site.ask("PUT", "/v1/kv/large", Map.of(), value).status()).isEqualTo(413);
  }

  @Test
  void aProblemIsOnThePagesInTheApiAndInTheMetrics() {
    Site site = site();
    locks.saveFailure = Optional.of("the disk is full");
    for (String path : List.of("/locks", "/health", "/api/v1/health")) {
      assertThat(site.page(path).body()).contains("the disk is full", "Fix data_dir");
    }
    assertThat(site.page("/").body()).containsPattern("(?s)class=\"verdict .*the disk is full");
    assertThat(site.get("/metrics").body()).contains("ring_daemon_node_alerts 1.0");
  }

  @Test
  void withVotersOnlyOneSideOfAPartitionGrants() {
    Site site = site();
    assertThat(site.page("/locks").body()).contains("each side can grant");

    var voted = Leadership.nobody(new Leadership.Rules("lowest_token", "strong"), "a", Views.NOW);
    service.put(Views.ring(locks.ring(), 1, "a:ACTIVE:1"), Optional.of(voted), List.of());
    assertThat(site.page("/locks").body()).contains("only the side with a majority");
  }
}
