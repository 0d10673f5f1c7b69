package io.ringdaemon.web.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.metrics.Metrics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who is let in, without a server; over real connections: {@link GateTest}. */
final class LoginTest {
  private static final String READ = "reads-and-changes-nothing";
  private static final String CHANGE = "may-change-everything";
  private static final String LINES =
      "reader token looker %s\nworker token cron 0123456789abcdef\noperator token doer %s\noperator certificate admin\n"
          .formatted(READ, CHANGE);

  private Accounts accounts = Accounts.parse("accounts", LINES);
  private final Gate gate =
      new Gate(() -> accounts, Optional.empty(), Metrics.noop(), PlainHttp.TIMERS);

  private static Request request(String authorization, String... certificate) {
    return Request.of(
        "GET",
        "/",
        authorization.isEmpty() ? Map.of() : Map.of("authorization", authorization),
        new Caller("10.0.0.7", List.of(certificate), false, ClientSocket.UNKNOWN, Identity.UNKNOWN),
        () -> CompletableFuture.completedStage(Body.Bytes.NONE));
  }

  /** Name and role of whoever asks, or the status of the refusal. */
  private String ask(Request request, Access access) {
    try {
      Identity identity = gate.identify(request, access, true).toCompletableFuture().join();
      gate.check(request.withIdentity(identity), access);
      return identity.name() + " " + identity.role().word();
    } catch (HttpProblem refused) {
      return Integer.toString(refused.status());
    } catch (CompletionException refused) {
      assertThat(refused).hasCauseInstanceOf(HttpProblem.class);
      return Integer.toString(((HttpProblem) refused.getCause()).status());
    }
  }

  @Test
  void readersLookAndOnlyOperatorsChangeOrWork() {
    assertThat(ask(request("Bearer " + READ), Access.READ)).isEqualTo("looker reader");
    assertThat(ask(request("Bearer " + READ), Access.CHANGE)).isEqualTo("403");
    assertThat(ask(request("Bearer " + READ), Access.WORK)).isEqualTo("403");
    assertThat(ask(request("Bearer 0123456789abcdef"), Access.WORK)).isEqualTo("cron worker");
    assertThat(ask(request("Bearer 0123456789abcdef"), Access.READ)).isEqualTo("cron worker");
    assertThat(ask(request("Bearer 0123456789abcdef"), Access.CHANGE)).isEqualTo("403");
    assertThat(ask(request("Bearer " + CHANGE), Access.CHANGE)).isEqualTo("doer operator");
  }

  @Test
  void whoShowsNothingOrSomethingUnknownIsNotLetIn() {
    assertThat(ask(request(""), Access.READ)).isEqualTo("401");
    assertThat(ask(request("Bearer " + READ + "x"), Access.READ)).isEqualTo("401");
    assertThat(ask(request("", "stranger"), Access.READ)).isEqualTo("401");
    assertThat(ask(request("", "stranger", "admin"), Access.CHANGE)).isEqualTo("admin operator");
  }

  private static Request plain(String address, String target, Map<String, String> headers) {
    return Request.of(
        "GET",
        target,
        headers,
        new Caller(address, List.of(), true, ClientSocket.UNKNOWN, Identity.UNKNOWN),
        () -> CompletableFuture.completedStage(Body.Bytes.NONE));
  }

  @Test
  void plainHttpOnThisHostReadsWithoutAnAccountAndChangesOnlyWithOne() {
    for (String address : List.of("127.0.0.1", "0:0:0:0:0:0:0:1")) {
      Request anonymous = plain(address, "/", Map.of());
      assertThat(ask(anonymous, Access.READ)).isEqualTo("anonymous reader");
      assertThat(ask(anonymous, Access.WORK)).isEqualTo("401");
      assertThat(ask(anonymous, Access.CHANGE)).isEqualTo("401");
      Request operator = plain(address, "/", Map.of("authorization", "Bearer " + CHANGE));
      assertThat(ask(operator, Access.CHANGE)).isEqualTo("doer operator");
    }
  }

  @Test
  void plainHttpFromOtherHostsGetsOnlyOpenRoutesWhateverTheAccounts() {
    Request request = plain("10.0.0.7", "/", Map.of("authorization", "Bearer " + CHANGE));
    assertThat(ask(request, Access.OPEN)).isEqualTo("unknown reader");
    for (Accounts each : List.of(accounts, Accounts.NOT_NEEDED)) {
      accounts = each;
      assertThat(List.of(Access.READ, Access.WORK, Access.CHANGE))
          .allMatch(access -> ask(request, access).equals("400"));
    }
  }

  @Test
  void aBrowserOnAnotherHostIsSentToHttps() {
    Request request =
        plain("10.0.0.7", "/ring?q=a%26b", Map.of("accept", "text/html", "host", "ring-1:7980"));
    assertThatThrownBy(() -> gate.identify(request, Access.READ, true))
        .isInstanceOfSatisfying(
            HttpProblem.class,
            moved ->
                assertThat(moved.status() + " " + moved.headers().get("Location"))
                    .isEqualTo("307 https://ring-1:7980/ring?q=a%26b"));
  }

  @Test
  void whoReadsWithoutAnAccountMustUseAKnownHostName() {
    CsrfGuard guard = CsrfGuard.onlyHostsWithoutCredentials(Set.of("ring-1"));
    assertThat(guard.check(plain("127.0.0.1", "/", Map.of("host", "ring-1:7980")))).isEmpty();
    assertThat(guard.check(plain("127.0.0.1", "/", Map.of("host", "other.test")))).isPresent();
    assertThat(guard.check(plain("10.0.0.7", "/", Map.of("host", "other.test")))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "user-agent=Mozilla/5.0 (X11) Gecko/20100101 Firefox/140.0 | true",
        "user-agent=set by the page,accept-language=               | true",
        "sec-fetch-site=same-origin,sec-fetch-mode=cors            | true",
        "origin=http://other.test                                  | true",
        "user-agent=node,accept-language=*,sec-fetch-mode=cors     | false",
        "user-agent=Mozilla/5.0 (compatible; a monitor)            | false",
        "user-agent=Prometheus/3.5.0                               | false"
      })
  void aBrowserOnAnotherHostMustUseAKnownNameOrSignIn(String sent, boolean isBrowser) {
    accounts = Accounts.parse("accounts", "reader anonymous\nreader token r " + "t".repeat(16));
    var guard = CsrfGuard.onlyHostsWithoutCredentials(Set.of("ring-1"));
    var router = new Router(guard, gate, PlainHttp.ERRORS, Metrics.noop(), PlainHttp.TIMERS);
    router.get("/ring", any -> Response.empty(200).now());
    router.on("GET", "/leader", Access.OPEN, any -> Response.empty(200).now());
    Map<String, String> headers = new HashMap<>(Map.of("host", "ring-1:7980"));
    Stream.of(sent.split(",")).map(it -> it.split("=", 2)).forEach(it -> headers.put(it[0], it[1]));
    ToIntFunction<String> status =
        path ->
            router
                .handle(PlainHttp.request("GET", path, headers, "", "10.0.0.7"))
                .toCompletableFuture()
                .join()
                .status();

    assertThat(status.applyAsInt("/ring")).isEqualTo(200);
    headers.put("host", "other.test:7980");
    assertThat(status.applyAsInt("/ring")).isEqualTo(isBrowser ? 421 : 200);
    headers.put("authorization", "Bearer ignored on open routes");
    assertThat(status.applyAsInt("/leader")).isEqualTo(isBrowser ? 421 : 200);
    headers.put("authorization", "Bearer " + "t".repeat(16));
    assertThat(status.applyAsInt("/ring")).isEqualTo(200);
  }

  @Test
  void otherHostsScrapeWithoutTlsOnlyIfThatNeedsNoToken() {
    assertThat(ask(plain("10.0.0.7", "/metrics", Map.of()), Access.READ)).isEqualTo("400");
    accounts = Accounts.parse("accounts", LINES + "reader anonymous\n");
    assertThat(ask(plain("10.0.0.7", "/metrics", Map.of()), Access.READ)).endsWith(" reader");
    assertThat(ask(plain("10.0.0.7", "/metrics", Map.of("authorization", "Bearer x")), Access.READ))
        .isEqualTo("400");
    assertThat(ask(plain("10.0.0.7", "/config", Map.of()), Access.READ)).isEqualTo("400");
  }

  @Test
  void anonymousCallersLookButChangeNothing() {
    accounts = Accounts.parse("accounts", LINES + "reader anonymous\n");
    assertThat(ask(request(""), Access.READ)).endsWith(" reader");
    assertThat(ask(request(""), Access.CHANGE)).isEqualTo("401");
  }

  @Test
  void clientsOfConsulSendTheirTokenInItsHeader() {
    accounts = Accounts.parse("accounts", LINES + "reader anonymous\n");
    assertThat(ask(consul(CHANGE), Access.CHANGE)).isEqualTo("doer operator");
    assertThat(ask(consul(READ + "x"), Access.READ)).isEqualTo("401");
    assertThat(ask(consul(""), Access.READ)).isEqualTo("anonymous reader");
  }

  private static Request consul(String token) {
    return PlainHttp.request("GET", "/", Map.of("x-consul-token", token), "", "10.0.0.7");
  }
}
