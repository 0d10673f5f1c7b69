package io.ringdaemon.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.api.PrometheusMetrics;
import io.ringdaemon.web.api.WebRoutes;
import io.ringdaemon.web.http.Accounts;
import io.ringdaemon.web.http.CsrfGuard;
import io.ringdaemon.web.http.Gate;
import io.ringdaemon.web.http.PlainHttp;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Router;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What callers see who were not admitted: nothing of this node, its rings or its release. */
final class StrangerTest {
  private static final String TOKEN = "reader-token-0123456789";

  private final FakeService service =
      new FakeService().with(Views.ring("payments", 3, "a:ACTIVE:1"), "a");
  private final PrometheusMetrics metrics = new PrometheusMetrics();
  private final Accounts accounts = Accounts.parse("accounts", "reader token alice " + TOKEN);
  private final Router router =
      WebRoutes.of(
          service,
          metrics,
          CsrfGuard.onlyHosts(Set.of("known")),
          new Gate(() -> accounts, Optional.empty(), metrics, PlainHttp.TIMERS),
          PlainHttp.TIMERS);

  private TextResponse ask(String method, String target, String... headers) {
    Map<String, String> all = new HashMap<>(Map.of("host", "known"));
    for (int i = 0; i < headers.length; i += 2) {
      all.put(headers[i], headers[i + 1]);
    }
    Request request = PlainHttp.request(method, target, all, "", "192.0.2.1");
    return TextResponse.of(router.handle(request).toCompletableFuture().join());
  }

  private void assertBare(TextResponse response, int status) {
    assertThat(response.status()).isEqualTo(status);
    assertThat(response.body() + response.headers())
        .doesNotContain("payments", "ring-1", service.snapshot().node().release());
  }

  @ParameterizedTest
  @ValueSource(strings = {"text/html", "application/json"})
  void refusalsShowNothing(String type) {
    assertBare(ask("GET", "/payments/ring", "accept", type), 401);
    assertBare(ask("GET", "/payments/ring", "accept", type, "host", "evil.example"), 421);
    assertBare(ask("POST", "/payments/ring", "accept", type, "origin", "http://evil"), 403);
    assertBare(ask("GET", "/leader?ring=nope", "accept", type), 404);
  }

  @Test
  void readinessIsOnlyAStatus() {
    service.notReady.add("ring payments: looking for peers");
    assertBare(ask("GET", "/ready"), 503);
  }

  @Test
  void whoMayLookSeesTheUsualPage() {
    TextResponse refused =
        ask("POST", "/payments/ring", "accept", "text/html", "authorization", "Bearer " + TOKEN);

    assertThat(refused.status()).isEqualTo(403);
    assertThat(refused.body()).contains("payments");
  }
}
