package io.ringdaemon.feature.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.Build;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Consul finds nodes without regard to case. */
final class NodeNamesTest {
  private final FakeService service =
      new FakeService().with(Views.ring("default", 3, "a:ACTIVE:1"), "a"); // the node ring-1
  private final Site site;

  NodeNamesTest() {
    service.with(new FakeLocks().feature());
    site = new Site(service);
  }

  private void member(String name) {
    service.members.add(
        new MemberStatus(
            name,
            Views.NOW,
            "",
            "alive",
            "",
            Views.NOW,
            Views.NOW,
            "",
            Build.parse("0.1.0"),
            false));
  }

  private TextResponse createSession(String node) {
    return site.ask("PUT", "/v1/session/create", Map.of(), "{\"Node\": \"" + node + "\"}");
  }

  @Test
  void aNodeIsFoundInAnyCase() {
    member("DB2");

    assertThat(createSession("RING-1").status()).isEqualTo(200);
    assertThat(createSession("db2").status()).isEqualTo(200);
    assertThat(createSession("db3").status()).isEqualTo(500);
    assertThat(site.get("/v1/session/node/Ring-1").body()).contains("\"Node\":\"ring-1\"");
    assertThat(site.get("/v1/session/node/Db2").body()).contains("\"Node\":\"DB2\"");
    assertThat(site.get("/v1/health/node/db2").body()).contains("\"Node\":\"DB2\"");
  }

  @Test
  void ofTwoNodesThatDifferOnlyInCaseTheExactOneIsMeant() {
    member("db");
    member("DB");

    createSession("DB");

    assertThat(site.get("/v1/session/list").body()).contains("\"Node\":\"DB\"");
  }
}
