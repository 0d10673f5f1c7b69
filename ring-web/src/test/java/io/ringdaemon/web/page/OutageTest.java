package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.Build;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.Card;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.http.Router;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** What the overview and the health page make of a host that is down. */
final class OutageTest {
  private record Fixed(Optional<Summary> summary) implements Feature {
    @Override
    public void routes(Router router, DaemonState state) {}

    @Override
    public CompletionStage<Void> stop() {
      return CompletableFuture.completedFuture(null);
    }
  }

  private final FakeService service = new FakeService();
  private final Site site = new Site(service);

  /** Each instance is on the host with its name, and c is down. */
  static Ring ring(String name) {
    return Views.ring(
        name,
        1,
        Views.instances("a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3::dead").stream()
            .map(one ->
                new Instance(
                    one.desc().withOrigin(new InstanceDesc.Origin(new NodeLife(one.id(), 1), "")),
                    one.owned(),
                    one.health(),
                    one.stateSince(),
                    false))
            .toList());
  }

  private void member(String name, String state) {
    service.members.add(
        new MemberStatus(
            name, Views.NOW, "", state, "", Views.NOW, Views.NOW, "", Build.parse(""), false));
  }

  private void feature(List<Finding> problems, Card.Takeover... takeovers) {
    Card card = new Card("All is well.", List.of(), List.of(takeovers));
    service.with(
        new Fixed(
            Optional.of(new Feature.Summary("Things", "/things", problems).withCard(() -> card))));
  }

  private static Finding warning(String what, String... hosts) {
    return new Finding(ProblemCode.POOL_UNASSIGNED, Finding.Level.WARNING, "bad", what, "", "")
        .about(List.of(hosts));
  }

  private static Card.Takeover takeover(String text, String host, Duration age) {
    return new Card.Takeover("Thing", "/things/x", host, Views.NOW.minus(age), text);
  }

  /** The consequences are the first list that ends. */
  private String consequences(String path) {
    String page = site.page(path).body();
    return page.substring(page.indexOf("<main"), page.indexOf("</ul>"));
  }

  @Test
  void aDeadHostIsOneProblem() {
    member("c", "dead");
    service.ringProblems =
        List.of(
            new Finding(ProblemCode.VOTER_MISSING, Finding.Level.ALARM, "alert", "No vote.", "", "")
                .about(List.of("c")));
    service.put(ring("default"), Optional.empty(), List.of(), "The store of c is full");
    service.with(ring("web"));
    feature(
        List.of(warning("Lost on c.", "c"), warning("Lost on b and c.", "b", "c")),
        takeover("just moved", "c", Duration.ZERO),
        takeover("moved last week", "c", Duration.ofDays(7)),
        takeover("moved from b", "b", Duration.ZERO));

    for (String path : List.of("/", "/health")) {
      assertThat(consequences(path))
          .contains("c is down.", "Ring default", "Ring web", "No vote", "Lost on c.", "just moved")
          .doesNotContain("is full", "b and c");
      assertThat(site.page(path).body())
          .contains("3 problems", "is full", "b and c")
          .doesNotContain("last week", "from b");
    }
    assertThat(site.get("/api/v1/health").body()).contains("Lost on c.").doesNotContain("moved");
  }

  @Test
  void aHostThatIsUpExplainsNothing() {
    member("c", "alive");
    service.with(ring("default"));
    feature(List.of(warning("Lost on c.", "c")), takeover("just moved", "c", Duration.ZERO));

    assertThat(site.page("/").body()).contains("2 problems").doesNotContain("just moved");
  }

  @Test
  void twentyRingsHideNeitherOtherConsequencesNorTheMenu() {
    member("c", "dead");
    for (int i = 0; i < 20; i++) {
      service.with(ring("ring-" + i));
    }
    feature(List.of(), takeover("just moved", "c", Duration.ZERO));

    String page = site.page("/").body();
    assertThat(page).contains("1 problem<", "16 more, and what to do", "All is well.");
    assertThat(consequences("/")).contains("just moved");
    assertThat(consequences("/health")).contains("Ring ring-19");
    assertThat(page.substring(0, page.indexOf("</nav>")))
        .contains("Rings", "20 affected", "Things")
        .doesNotContain("ring-19");
  }
}
