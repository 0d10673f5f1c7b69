package io.ringdaemon.feature.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.Build;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.http.Response;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Lock clients that wait for a change. */
final class BlockingQueriesTest {
  private final FakeLocks locks = new FakeLocks();
  private final FakeService service =
      new FakeService().with(Views.ring("default", 3, "a:ACTIVE:1"), "a");
  private final Site site = site();

  private Site site() {
    service.with(locks.feature());
    return new Site(service);
  }

  private TextResponse put(String key, String value) {
    return site.ask("PUT", "/v1/kv/" + key, Map.of(), value);
  }

  /** Waits for a change after the key's present state. */
  private CompletableFuture<Response> await(String key) {
    String index = site.get("/v1/kv/" + key).headers().get("X-Consul-Index");
    CompletableFuture<Response> answer =
        site.begin("GET", "/v1/kv/" + key + "?raw&index=" + index, Map.of(), "");
    assertThat(answer).isNotDone();
    return answer;
  }

  @Test
  void aQueryIsAnsweredWhenItsKeyChanges() {
    put("a", "old");
    CompletableFuture<Response> answer = await("a");

    put("a", "new");

    assertThat(answer).isCompleted();
    assertThat(TextResponse.of(answer.join()).body()).isEqualTo("new");
  }

  @Test
  void clientsShareAResponseOnlyIfTheyAskForTheSame() {
    put("a", "old");
    String index = site.get("/v1/kv/a").headers().get("X-Consul-Index");
    List<CompletableFuture<Response>> raw = Stream.generate(() -> await("a")).limit(100).toList();
    CompletableFuture<Response> json = site.begin("GET", "/v1/kv/a?index=" + index, Map.of(), "");
    put("a", "new");
    assertThat(raw).extracting(answer -> TextResponse.of(answer.join()).body()).containsOnly("new");
    assertThat(raw.stream().map(answer -> answer.join().body()).distinct()).hasSizeLessThan(10);
    assertThat(TextResponse.of(json.join()).body()).contains("\"Key\":\"a\"");

    CompletableFuture<Response> next = await("a");
    put("a", "newer");
    assertThat(TextResponse.of(next.join()).body()).isEqualTo("newer");
  }

  @Test
  void aDaemonThatDoesntKnowTheLocksYetNeverSaysThatThereAreNone() {
    put("a", "old");
    locks.loaded = new CompletableFuture<>();
    CompletableFuture<Response> answer = site.begin("GET", "/v1/kv/a?raw", Map.of(), "");
    CompletableFuture<Response> failure = site.begin("GET", "/v1/session/list", Map.of(), "");
    assertThat(answer).isNotDone();
    locks.loaded.complete(null);
    assertThat(TextResponse.of(answer.join()).body()).isEqualTo("old");
    assertThat(failure).isCompleted();

    locks.loaded = CompletableFuture.failedFuture(new TimeoutException());
    TextResponse refused = site.get("/v1/kv/missing");
    assertThat(refused.status()).isEqualTo(500);
    assertThat(refused.body()).contains("No cluster leader");
  }

  @Test
  void aQueryForTheMembersIsAnsweredWhenTheyChange() {
    String index = site.get("/v1/catalog/nodes").headers().get("X-Consul-Index");
    CompletableFuture<Response> answer =
        site.begin("GET", "/v1/catalog/nodes?wait=60s&index=" + index, Map.of(), "");
    CompletableFuture<Response> unwanted =
        site.begin("GET", "/v1/health/service/consul?wait=60s&index=" + index, Map.of(), "");
    assertThat(answer).isNotDone();
    unwanted.cancel(false);
    assertThat(service.waiting()).isEqualTo(1);
    service.with(Views.ring("default", 3, "a:ACTIVE:1 b:ACTIVE:2"), "a");
    assertThat(answer).as("the members are the same").isNotDone();
    service.members.add(
        new MemberStatus(
            "b",
            Views.NOW,
            "b:1",
            "alive",
            "",
            Views.NOW,
            Views.NOW,
            "b:2",
            Build.parse(""),
            false));
    service.with(Views.ring("default", 3, "a:ACTIVE:1 b:ACTIVE:2"), "a");
    assertThat(answer).isCompleted();
    assertThat(answer.join().headers().get("X-Consul-Index")).isNotEqualTo(index);
  }

  @Test
  void aClientThatGoesWaitsNoLonger() {
    put("a", "old");
    CompletableFuture<Response> answer = await("a");
    assertThat(locks.waiting()).isEqualTo(1);

    answer.cancel(false);

    assertThat(locks.waiting()).isZero();
  }

  @Test
  void aClientThatGoesBeforeTheLocksAreKnownDoesNotBeginToWait() {
    locks.loaded = new CompletableFuture<>();
    site.begin("GET", "/v1/kv/a?index=1", Map.of(), "").cancel(false);

    assertThat(locks.loaded.complete(null)).as("others still wait for it").isTrue();

    assertThat(locks.waiting()).isZero();
  }

  @Test
  void changesOfTheRingDoNotExtendTheWaitForTheMembers() {
    String index = site.get("/v1/catalog/nodes").headers().get("X-Consul-Index");
    CompletableFuture<Response> answer =
        site.begin("GET", "/v1/catalog/nodes?wait=60s&index=" + index, Map.of(), "");

    for (int seconds : List.of(30, 60)) {
      assertThat(answer).isNotDone();
      service.now = Views.NOW.plusSeconds(seconds);
      service.with(Views.ring("default", 3, "a:ACTIVE:" + seconds), "a");
    }

    assertThat(answer).isCompleted();
  }
}
