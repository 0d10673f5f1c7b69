package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.Build;
import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Health, configuration, a key, an instance, and rings too large to be drawn. */
final class MorePagesTest {
  private final FakeService service =
      new FakeService()
          .with(
              Views.ring("a:ACTIVE:1000000000 b:ACTIVE:2000000000:z c:ACTIVE:4000000000::dead"),
              "a");
  private final Site site = new Site(service);

  @Test
  void healthNamesWhatIsWrongItsEffectAndWhatToDo() {
    service.notReady.add("ring default: instance a is JOINING");
    service.alerts.add("the disk is full");

    assertThat(site.page("/health").body())
        .contains("<title>(3 problems) Health")
        .contains("c is down.", "Every key still has", "Restart c")
        .contains("Not ready: ring default: instance a is JOINING.")
        .contains("the disk is full");
  }

  @Test
  void healthyNodeSaysWhatWasLookedAt() {
    FakeService well = new FakeService().with(Views.ring("a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3"), "a");
    well.gossip = Optional.of(new GossipStatus(9, 0.01, 0.02, 0, "", List.of()));

    assertThat(new Site(well).page("/health").body())
        .contains("No problems found.", "a is the leader", "20 ms (99th percentile)");
  }

  @Test
  void slowGossipAndDisagreementsAreWrong() {
    service.gossip = Optional.of(new GossipStatus(9, 0.5, 7.5, 0, "", List.of()));
    service.members.add(
        new MemberStatus(
            "m", Views.NOW, "", "dead", "", Views.NOW, Views.NOW, "", Build.parse(""), false));

    assertThat(site.page("/health").body()).contains("more than 7.5 s", "m is down.");
  }

  @Test
  void aPeerBehindABrokenPathShowsItsRelay() {
    service.members.add(
        new MemberStatus(
            "m",
            Views.NOW,
            "",
            "alive",
            "",
            Views.NOW,
            Views.NOW,
            "",
            Build.parse(""),
            false,
            Optional.empty(),
            Optional.of("<hub>"),
            false));

    assertThat(site.page("/memberlist").body()).contains("reached through <bdi>&lt;hub&gt;</bdi>");
    assertThat(site.get("/api/v1/members").body()).containsPattern("\"reachedThrough\": ?\".+hub");
  }

  @Test
  void configurationIsAPageForBrowsersAndYamlForPrograms() {
    assertThat(site.page("/config").body())
        .contains("Changed from defaults")
        .contains("node_name: ring-1");
    assertThat(site.get("/config").body()).isEqualTo("node_name: ring-1\n");
    service.configuration = "{}\n";
    assertThat(site.page("/config").body()).contains("All options have their defaults");
  }

  @Test
  void keyShowsItsValueAndWhoChangedIt() {
    service.keys.add(Views.key("collectors/default"));
    service.gossip =
        Optional.of(
            new GossipStatus(
                1,
                0.1,
                0.1,
                0,
                "",
                List.of(
                    Views.message(1, "ring-2", "collectors/default"),
                    Views.message(2, "ring-3", "else"))));

    assertThat(site.page("/memberlist?viewKey=collectors/default").body())
        .contains("Local version</dt><dd><bdi>12")
        .contains("from <b><bdi>ring-2</bdi></b>")
        .doesNotContain("ring-3")
        .contains("a ACTIVE")
        .contains("/default/ring#events-title");
    assertThat(site.get("/memberlist?viewKey=collectors/default").body()).isEqualTo("a ACTIVE\n");
    assertThat(site.page("/memberlist?viewKey=collectors/default&format=text").body())
        .isEqualTo("a ACTIVE\n");
  }

  @Test
  void instanceShowsItsRangesAndWhatItSaysOfItself() {
    assertThat(site.page("/ring?instance=b").body())
        .contains("Registered</dt><dd><bdi>2026-11-21 06:00:00 UTC (3 h ago)")
        .contains("Protocol version</dt><dd><bdi>%d<".formatted(ProtocolLevel.latest().number()))
        .contains("1 range<")
        .contains("1,000,000,000")
        .contains("1,999,999,999")
        .contains("Read-only</dt><dd><bdi>no");
    assertThat(site.page("/ring?instance=nobody").status()).isEqualTo(404);
  }

  @Test
  void circleHasAnArcForEachInstanceAndTokensOnRequest() {
    String page = site.page("/ring").body();
    String tokens = site.page("/ring?circle=tokens&key=x").body();

    assertThat(page.split("<title>", -1)).hasSize(1 + 1 + 3);
    assertThat(page).contains("<title>b: 23.3%</title>", "?circle=tokens");
    assertThat(tokens.split("<title>", -1)).hasSizeGreaterThan(1 + 1 + 3 + 2);
    assertThat(tokens).contains("class=\"pointer\"", "Hide tokens");
  }

  @Test
  void largeRingHasATableOfZonesAndOneArcForAllHealthyInstancesOfAZone() {
    List<Instance> many = new ArrayList<>(Views.many("pod", 300, 16, "z1", "z2", "z3"));
    for (int i = 0; i < 30; i++) {
      Instance one = many.get(i * 3);
      many.set(
          i * 3, Views.instance(one.id(), InstanceState.ACTIVE, one.owned(), one.zone(), "dead"));
    }
    String page =
        new Site(new FakeService().with(Views.ring("default", 3, many), "pod-0002"))
            .page("/ring")
            .body();

    assertThat(page)
        .contains("30 of 300 instances are down, all in zone z2.")
        .contains("?zone=z2&amp;status=problems")
        .contains("Largest share")
        .contains("70 instances in zone z2: ")
        .contains("Forget 30 instances…");
  }
}
