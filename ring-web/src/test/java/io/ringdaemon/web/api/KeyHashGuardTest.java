package io.ringdaemon.web.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.http.Response;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client never gets the tokens of a ring whose hash of keys it doesn't know. */
final class KeyHashGuardTest {
  private static final String PATH = "/api/v1/rings/default";
  private final Ring ring = Views.ring("a:ACTIVE:2000000000 b:ACTIVE:4294967295");
  private final Site site = new Site(new FakeService().with(Views.mixed(ring)));

  @ParameterizedTest
  @CsvSource({
    "?tokens=true, text/event-stream",
    "?, text/event-stream",
    "?tokens=true, */*",
    "?tokens=true&index=10, */*",
    "/instances?tokens=true, */*",
    "/instances/a?tokens=true, */*"
  })
  void everyWayToTheTokensNeedsTheHash(String target, String accept) {
    for (String known : new String[] {"", "&keyHashes=fnv1a,mixed2"}) {
      TextResponse refused = site.ask("GET", PATH + target + known, Map.of("accept", accept), "");
      assertThat(refused.status()).isEqualTo(406);
      assertThat(refused.body()).contains("/problems/unknown-key-hash", "key_hash mixed");
    }
    var answer =
        site.begin("GET", PATH + target + "&keyHashes=fnv1a,mixed", Map.of("accept", accept), "");
    site.service.with(Views.mixed(ring));
    assertThat(answer.join().status()).isEqualTo(200);
  }

  @Test
  void aLongPollIsRefusedIfTheHashChangesMeanwhile() {
    site.service.with(ring);
    CompletableFuture<Response> poll =
        site.begin("GET", PATH + "?tokens=true&index=11", Map.of(), "");
    assertThat(poll).isNotDone();
    site.service.with(Views.mixed(ring));
    assertThat(poll.join().status()).isEqualTo(406);
  }

  @Test
  void whatTheDaemonLooksUpItselfIsForEveryClient() {
    assertThat(site.get(PATH).body()).contains("\"keyHash\":\"mixed\"");
    assertThat(site.get(PATH + "/owners?key=hello").body()).contains("\"token\":4256313924");
    assertThat(site.get("/owner?key=hello").status()).isEqualTo(503);
    assertThat(site.page("/default/ring?key=hello").body()).contains("Hash 4256313924");
  }
}
