package io.ringdaemon.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.http.Accounts;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class SignInTest {
  private static final String OPERATOR = "operator-0123456789";
  private static final String WORKER = "worker-0123456789";

  private final Ring ring = Views.ring("a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3::dead");
  private final Site site =
      new Site(
          new FakeService()
              .with(ring, "a")
              .with(Views.partitions("parts", "0:ACTIVE:a"), ring)
              .with(new ExampleFeature()),
          Accounts.parse(
              "accounts",
              "reader anonymous\noperator token admin %s\nworker token cron %s"
                  .formatted(OPERATOR, WORKER)));

  private TextResponse page(String target, String token, String from) {
    return site.ask(
        "GET",
        target,
        Map.of(
            "accept",
            "text/html",
            "host",
            "ours",
            "referer",
            from,
            "authorization",
            "Bearer " + token),
        "");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/ring",
        "/ring?instance=c",
        "/partition-ring",
        "/example",
        "/example?thing=first"
      })
  void whereOperatorsHaveButtonsOthersAreToldHowToGetThem(String target) {
    assertThat(site.page(target).body())
        .contains(">Sign in</a>", ">Sign in to ", "token as the password")
        .doesNotContainPattern("<button class=\"danger|name=\"(readOnly|action)\"")
        .doesNotContain("Signed in");
    assertThat(page(target, WORKER, "").body()).contains(">Sign in to ", "cron (worker)");
    assertThat(page(target, OPERATOR, "").body())
        .contains("admin (operator)")
        .doesNotContain("sign-in");
    assertThat(new Site(site.service).page(target).body()).doesNotContain("sign-in", "Signed in");
  }

  @Test
  void theBrowserIsAskedUntilItSendsAnOperatorsToken() {
    for (TextResponse refused :
        new TextResponse[] {site.page("/sign-in"), page("/sign-in", WORKER, "")}) {
      assertThat(refused.status()).isEqualTo(401);
      assertThat(refused.headers().get("WWW-Authenticate")).startsWith("Basic ");
      assertThat(refused.body()).contains("enter the token as the password");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "https://ours/prefix/default/ring?instance=c, //ours/prefix/default/ring?instance=c",
    "https://ours/prefix/sign-in, ./",
    "https://theirs/ring, ./",
    "https://ours@theirs/ring, ./",
    "not an address, ./",
    "'', ./"
  })
  void anOperatorIsLedBackButNeverToAnotherSite(String from, String to) {
    TextResponse answer = page("/sign-in", OPERATOR, from);

    assertThat(answer.status()).isEqualTo(302);
    assertThat(answer.headers()).containsEntry("Location", to);
  }
}
