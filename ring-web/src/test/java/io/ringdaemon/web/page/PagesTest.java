package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.internal.Build;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PagesTest {
  private static final String LINE =
      "a:ACTIVE:1000000000 b:ACTIVE:2000000000 c:ACTIVE:4000000000::dead";

  private static Site site(String line) {
    return new Site(new FakeService().with(Views.ring(line), "a"));
  }

  @Test
  void titleCarriesTheAlarm() {
    assertThat(site(LINE).page("/ring").body())
        .contains("<title>(1 down) default · ring-1</title>");
    assertThat(site(LINE).page("/").body()).contains("<title>(1 down) Overview · ring-1</title>");
  }

  @Test
  void nameComesBeforeVerdictWithItsButtonBeforeFiguresBeforeInstancesBeforeKeyBeforeEvents() {
    assertThat(site(LINE).page("/ring").body())
        .containsSubsequence(
            "<h1><bdi>default",
            "A hash ring",
            "c is down.",
            "name=\"forget\" value=\"c\">Forget",
            "Key lookups</dt>",
            "<table",
            "Find who owns a key",
            "id=\"events-title\"",
            "Leader epoch</dt>");
  }

  @Test
  void instanceHasOneStatusAndTheUnhealthyOneComesFirst() {
    String page = site(LINE).page("/ring").body();

    assertThat(page.substring(page.indexOf("<tbody>")))
        .containsSubsequence(">c</a>", "Down", "for 3 min", "61 s ago", ">a</a>", "Healthy");
    assertThat(page).doesNotContain("ACTIVE");
  }

  @Test
  void forgettingIsOfferedOnlyWhereItHelps() {
    String fewLeft = site("a:ACTIVE:1 b:ACTIVE:2::dead c:ACTIVE:3::dead").page("/ring").body();

    assertThat(fewLeft).contains("2 of 3 instances are down").doesNotContain("name=\"forget\"");
    assertThat(site("a:ACTIVE:1 b:ACTIVE:2").page("/ring").body())
        .doesNotContain("name=\"forget\"");
  }

  @Test
  void eachChangeIsOneEventWithItsClockTime() {
    FakeService service = new FakeService();
    service.put(
        Views.ring(LINE),
        Optional.empty(),
        List.of(
            new RingStatus.Event(Views.NOW, "leader", "a", "became the leader (epoch 7)"),
            new RingStatus.Event(Views.NOW, "claim", "a", "took over as leader (epoch 7): c left"),
            new RingStatus.Event(Views.NOW, "leader", "", "There is no leader"),
            new RingStatus.Event(Views.NOW.minusSeconds(60), "leader", "c", "became the leader")));

    assertThat(new Site(service).page("/ring").body())
        .containsSubsequence("09:00:00</time>", "took over", "08:59:00</time>", "became the leader")
        .doesNotContain("There is no leader", "became the leader (epoch 7)");
  }

  @Test
  void columnThatWouldBeEmptyIsLeftOut() {
    assertThat(site(LINE).page("/ring").body()).doesNotContain(">Zone</a></th>");
    assertThat(site("a:ACTIVE:1:z1 b:ACTIVE:2:").page("/ring").body()).contains(">Zone</a></th>");
  }

  @Test
  void keyIsAnsweredOnTheSamePageAndKeepsTheFilter() {
    assertThat(site(LINE).page("/ring?key=hello&operation=read&status=down").body())
        .contains("Both must respond.")
        .contains("Hash 1335831723")
        .contains("href=\"./default/ring?instance=b\"")
        .contains("value=\"hello\"")
        .contains("name=\"status\" value=\"down\"");
  }

  @Test
  void theNextInstanceOfTheSameZoneCanTakeOver() {
    Site site = site("a:ACTIVE:1335831730:z1 b:ACTIVE:1335831740:z1 c:ACTIVE:1335831750:z2");

    assertThat(site.page("/ring?key=hello").body())
        .contains("a handles this key. If it fails, b takes over.");
  }

  /** A browser presses the first button of a form when Enter is pressed on a checkbox. */
  @Test
  void buttonsThatForgetOneInstanceAreNotInTheFormOfTheCheckboxes() {
    assertThat(site(LINE).page("/ring").body())
        .contains("form=\"forget-one\" name=\"forget\" value=\"c\"");
  }

  @Test
  void keyWithoutQuorumSaysWhy() {
    Site site = site("a:ACTIVE:1 b:ACTIVE:2::dead c:ACTIVE:3::dead");

    assertThat(site.page("/ring?key=k&operation=write").body())
        .contains("needs 2 healthy owners, but only 1 is up");
    assertThat(site.page("/ring?key=k").body()).contains("a handles this key.");
  }

  @Test
  void browserWithoutScriptsMayLoadAnIllRingOftenAndNeverWhileSomebodyTypes() {
    assertThat(site(LINE).page("/ring").body()).contains("<a href=\"?refresh=5\">every 5 s</a>");
    assertThat(site("a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3").page("/ring").body())
        .contains("<a href=\"?refresh=20\">every 20 s</a>");
    assertThat(site(LINE).page("/ring?key=x").body()).doesNotContain("refresh=");
    assertThat(site(LINE).page("/ring?confirm=a").body()).doesNotContain("refresh=");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/", "/ring", "/default/ring", "/memberlist", "/health"})
  void pageIsLoadedAgainByItselfOnlyWhereThatWasAskedFor(String path) {
    Site site = site(LINE);

    assertThat(site.page(path + "?refresh=5").headers()).containsEntry("Refresh", "5");
    assertThat(site.page(path).headers()).doesNotContainKey("Refresh");
    for (String wrong : List.of("0", "-1", "3601", "5;url=//x", "")) {
      assertThat(site.page(path + "?refresh=" + wrong).headers()).doesNotContainKey("Refresh");
    }
  }

  @Test
  @Tag("slow")
  void largeRingShowsProblemsFirstAHundredAtATime() {
    List<Instance> many = new ArrayList<>(Views.many("pod", 2000, 16, "z1", "z2"));
    Instance sick = many.get(1500);
    many.set(
        1500, Views.instance(sick.id(), InstanceState.ACTIVE, sick.owned(), sick.zone(), "dead"));
    Site site = new Site(new FakeService().with(Views.ring("default", 3, many), "pod-0001"));
    String page = site.page("/ring").body();

    assertThat(page).contains("1–100 of 2,000").contains("1,999 healthy");
    assertThat(page.length()).isLessThan(100_000);
    assertThat(page.substring(page.indexOf("<tbody>"))).containsSubsequence("pod-1501", "pod-0001");
    assertThat(site.page("/ring?page=20").body()).contains("1,901–2,000 of 2,000");
    assertThat(site.page("/ring?page=999999").body()).contains("1,901–2,000 of 2,000");
    assertThat(site.page("/ring?q=pod-17&zone=z2").body()).contains("pod-1701");
    assertThat(site.page("/ring?status=problems").body()).doesNotContain("pod-0002");
  }

  @Test
  void errorIsAPageForBrowsersAndAProblemForPrograms() {
    TextResponse page = site(LINE).page("/nope/ring");
    TextResponse problem = site(LINE).get("/nope/ring");

    assertThat(page.status()).isEqualTo(404);
    assertThat(page.headers()).containsEntry("Content-Type", "text/html; charset=utf-8");
    assertThat(page.body()).contains("There is no ring nope").contains("/default/ring");
    assertThat(problem.headers()).containsEntry("Content-Type", "application/problem+json");
    assertThat(problem.body()).contains("\"status\":404");
  }

  @Test
  void assetsAreCached() {
    TextResponse style = site(LINE).page("/assets/style.css?v=1");

    assertThat(style.headers()).containsEntry("Content-Type", "text/css; charset=utf-8");
    assertThat(style.headers().get("Cache-Control")).contains("immutable");
    assertThat(site(LINE).page("/assets/nothing").status()).isEqualTo(404);
  }

  @Test
  void memberThatIsDownStaysListed() {
    FakeService service = new FakeService().with(Views.ring(LINE), "a");
    service.members.add(member("ring-2", "dead"));

    assertThat(new Site(service).page("/memberlist").body())
        .contains("(1 down) Members")
        .contains("ring-2 is down.");
  }

  private static MemberStatus member(String name, String state) {
    return new MemberStatus(
        name, Views.NOW, name, state, name, Views.NOW, Views.NOW, name, Build.parse(name), false);
  }

  @Test
  void aDrainedInstanceIsNotCalledFailing() {
    Site site = site("a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3::drained");

    for (String page : List.of("/", "/ring", "/ring?instance=c", "/ring?confirm=c", "/health")) {
      assertThat(site.page(page).body())
          .containsIgnoringCase("drained")
          .doesNotContainIgnoringCase("fail");
    }
  }

  @Test
  void eachVoterIsShownWithItsStatus() {
    FakeService service = new FakeService();
    service.voters =
        List.of(
            new VoterStatus("10.0.0.5:7946", "a", ""),
            new VoterStatus("10.0.0.6:7946", "", ""),
            new VoterStatus("10.0.0.7:7946", "<w>", "has another list of voters"));

    assertThat(new Site(service.with(Views.ring("a:ACTIVE:1"), "a")).page("/ring").body())
        .containsSubsequence(
            "votes of 2 of 3",
            "10.0.0.5",
            "Voting",
            "10.0.0.6",
            "Waiting",
            "&lt;w&gt;",
            "Not voting",
            "another list");
    assertThat(site(LINE).page("/ring").body()).doesNotContain("Voters");
  }

  @Test
  void theOverviewShowsProblemsThatNoRingHas() {
    Site site = site("a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3");
    assertThat(site.page("/").body()).doesNotContain("problem");

    site.service.gossip = Optional.of(new GossipStatus(9, 1, 15, 0, "", List.of()));
    assertThat(site.page("/").body())
        .contains("<title>(1 problem)", "verdict warning", "Gossip is slow");
    site.service.alerts.add("the disk is full");
    assertThat(site.page("/").body())
        .containsSubsequence("verdict warning", "2 problems", "the disk is full", "Gossip is slow");
  }
}
