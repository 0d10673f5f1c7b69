package io.ringdaemon.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.http.Accounts;
import io.ringdaemon.web.http.Identity;
import io.ringdaemon.web.http.LocalRights;
import io.ringdaemon.web.http.Role;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A daemon without accounts, whose connections all belong to root. */
final class WithoutAccountsTest implements LocalRights {
  private static final String DOWN = "/api/v1/rings/default/instances/b";

  private final List<Identity> refused = new ArrayList<>();
  private final Site site =
      new Site(
          new FakeService().with(Views.ring("a:ACTIVE:1 b:ACTIVE:2::dead"), "a"),
          Accounts.NOT_NEEDED,
          Optional.of(this));

  @Override
  public CompletionStage<Identity> identify(InetSocketAddress server, InetSocketAddress client) {
    return CompletableFuture.completedStage(Identity.ofUser("root", Role.OPERATOR, ""));
  }

  @Override
  public void onRefusedWork(Identity user) {
    refused.add(user);
  }

  @ParameterizedTest
  @ValueSource(strings = {"forwarded", "x-forwarded-for", "via", "x-real-ip"})
  void aForwardedRequestMayOnlyRead(String header) {
    Map<String, String> proxied = Map.of(header, "");

    assertThat(site.ask("GET", DOWN, proxied, "").status()).isEqualTo(200);
    assertThat(site.ask("DELETE", DOWN, proxied, "").body())
        .contains("\"status\":403", "through a proxy", "ring-daemon init");
    assertThat(
            site.ask("POST", "/api/v1/rings/default/leader/lease?holder=a", proxied, "").status())
        .isEqualTo(403);
    assertThat(refused).as("a proxy's visitors raise no warning").isEmpty();
    assertThat(site.delete(DOWN).status()).isLessThan(300);
  }

  @Test
  void aPageOffersAReaderNoSignInButTheCommands() {
    assertThat(site.ask("GET", "/ring", Map.of("accept", "text/html", "via", "1.1 a"), "").body())
        .contains("the commands</a> as root", "ring-daemon init")
        .doesNotContain("Sign in", "token as the password");
  }
}
