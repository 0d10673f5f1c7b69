package io.ringdaemon.web.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CsrfGuardTest {
  private final CsrfGuard guard = CsrfGuard.anyHost();

  private static Request post(Map<String, String> headers) {
    return PlainHttp.request("POST", "/ring", headers, "", "1.2.3.4");
  }

  private static int status(CsrfGuard guard, Request request) {
    return guard.check(request).map(HttpProblem::status).orElse(200);
  }

  @Test
  void programThatSaysNothingPasses() {
    assertThat(status(guard, post(Map.of("host", "a:7980")))).isEqualTo(200);
  }

  @Test
  void ownPagePasses() {
    var headers =
        Map.of("host", "a:7980", "origin", "http://a:7980", "sec-fetch-site", "same-origin");

    assertThat(status(guard, post(headers))).isEqualTo(200);
  }

  @Test
  void ownPageBehindAProxyThatChangesTheHostPassesUnderAKnownName() {
    CsrfGuard strict = CsrfGuard.onlyHosts(Set.of("ring-1"));

    assertThat(status(strict, changeThroughProxy("https://ring-1"))).isEqualTo(200);
    assertThat(status(strict, changeThroughProxy("http://localhost:81"))).isEqualTo(200);
    assertThat(status(strict, changeThroughProxy("http://rebound.example"))).isEqualTo(421);
    assertThat(status(guard, changeThroughProxy("https://any.example"))).isEqualTo(200);
  }

  private static Request changeThroughProxy(String origin) {
    return post(
        Map.of("host", "127.0.0.1:7980", "origin", origin, "sec-fetch-site", "same-origin"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"http://evil.example", "http://a:7981", "null", "http://a", "::%"})
  void foreignOriginIsRefused(String origin) {
    assertThat(status(guard, post(Map.of("host", "a:7980", "origin", origin)))).isEqualTo(403);
  }

  @ParameterizedTest
  @ValueSource(strings = {"cross-site", "same-site"})
  void foreignSiteIsRefusedWithoutAnOriginToo(String site) {
    assertThat(status(guard, post(Map.of("host", "a:7980", "sec-fetch-site", site))))
        .isEqualTo(403);
  }

  @Test
  void foreignPageMayLook() {
    Request get =
        PlainHttp.request(
            "GET", "/", Map.of("host", "a", "origin", "http://evil.example"), "", "1.2.3.4");

    assertThat(status(guard, get)).isEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"localhost:7980", "127.0.0.1:7980", "[::1]:7980", "[::1]", "Ring-1:80", "RING-1"})
  void knownHostPasses(String host) {
    CsrfGuard strict = CsrfGuard.onlyHosts(Set.of("ring-1"));

    assertThat(status(strict, PlainHttp.request("GET", "/", Map.of("host", host), "", "")))
        .isEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(strings = {"evil.example", "evil.example:7980", "127.0.0.1.evil.example"})
  void nameThatIsNotOursIsRefusedEvenForReading(String host) {
    CsrfGuard strict = CsrfGuard.onlyHosts(Set.of("ring-1"));

    assertThat(status(strict, PlainHttp.request("GET", "/", Map.of("host", host), "", "")))
        .isEqualTo(421);
  }

  @Test
  void namesBelowAKnownOnePass() {
    CsrfGuard strict = CsrfGuard.onlyHosts(Set.of(".svc.local"));

    assertThat(
            status(
                strict, PlainHttp.request("GET", "/", Map.of("host", "a.b.svc.local:80"), "", "")))
        .isEqualTo(200);
    assertThat(status(strict, PlainHttp.request("GET", "/", Map.of("host", "asvc.local"), "", "")))
        .isEqualTo(421);
  }

  @Test
  void hostNamesAreLoggedOnceAndAHundredOfThemAtMost() {
    List<LogRecord> lines = new ArrayList<>();
    Handler listener =
        new Handler() {
          @Override
          public void publish(LogRecord line) {
            lines.add(line);
          }

          @Override
          public void flush() {}

          @Override
          public void close() {}
        };
    CsrfGuard strict = CsrfGuard.onlyHosts(Set.of("ring-1"));
    Logger logger = Logger.getLogger(CsrfGuard.class.getName());
    logger.addHandler(listener);
    logger.setUseParentHandlers(false);
    try {
      for (int i = 0; i < 1_000; i++) {
        Map<String, String> host = Map.of("host", "evil-" + i / 2 + ".example");
        assertThat(status(strict, PlainHttp.request("GET", "/", host, "", "10.0.0.7")))
            .isEqualTo(421);
      }
    } finally {
      logger.removeHandler(listener);
      logger.setUseParentHandlers(true);
    }
    assertThat(lines).hasSize(100);
  }

  @Test
  void aCallerOnAnotherHostLearnsWhatToDo() {
    CsrfGuard strict = CsrfGuard.onlyHosts(Set.of("ring-1"));
    Map<String, String> host = Map.of("host", "ring.example");

    assertThat(
            strict
                .check(PlainHttp.request("GET", "/", host, "", "10.0.0.7"))
                .orElseThrow()
                .detail())
        .contains("ring.example", "server.http_allowed_hosts")
        .doesNotContain("ring-1");
  }
}
