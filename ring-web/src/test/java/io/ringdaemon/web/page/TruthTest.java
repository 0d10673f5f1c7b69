package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.internal.Build;
import io.ringdaemon.web.ExampleFeature;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.health.When;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Green means known, a plan reads as a plan, and a time says whether it has come. */
class TruthTest {
  private final FakeService service = new FakeService().with(new ExampleFeature());
  private final Site site = new Site(service);

  @ParameterizedTest
  @CsvSource({
    "a:ACTIVE:1 b:ACTIVE:2, a, true, has just started",
    "a:ACTIVE:1 b:ACTIVE:2, nobody, false, hears no leader",
    "a:ACTIVE:1 b:ACTIVE:2::dead c:ACTIVE:3::dead, a, false, hears only 1 of 3 hosts"
  })
  void aDaemonThatCannotKnowShowsNoWorkInGreen(
      String ring, String leader, boolean starts, String why) {
    service.with(OutageTest.ring("default"), "a");
    assertThat(site.page("/example").body()).contains("health well");

    service.with(Views.ring(ring), leader);
    service.loading = starts;

    assertThat(site.page("/example").body()).contains(why).doesNotContain("health well");
    assertThat(site.page("/").body()).contains(why).doesNotContain("card well");
    assertThat(site.page("/ring").body()).doesNotContain("verdict well");
    assertThat(site.page("/health").body()).doesNotContain("verdict well");
  }

  @Test
  void aDeadVoterHasARowThatSaysWhatForgettingLeavesToDo() {
    service.voters = List.of(new VoterStatus("192.0.2.9:7946", "c", "doesn't answer"));
    service.with(OutageTest.ring("default"), "a");
    member("c", "dead");

    assertThat(site.page("/memberlist").body())
        .contains("<tr data-key=\"c\" class=\"alarm\">", "Voter.", "#host_down", "?forget=c")
        .doesNotContain("verdict well");
    assertThat(site.page("/memberlist?forget=c").body())
        .contains("loses c.", "ring-daemon voters --remove=192.0.2.9:7946");
    assertThat(site.page("/ring?confirm=c").body()).contains("c stays a voter");
  }

  private void member(String name, String state) {
    service.members.add(
        new MemberStatus(
            name,
            Views.NOW,
            "",
            state,
            "",
            Views.NOW,
            Views.NOW,
            "",
            Build.parse(""),
            name.equals("a")));
  }

  @Test
  void aPlannedAbsenceAsksForNoRepairUntilItIsOverdue() {
    String alert = "Voter c doesn't answer. Start or repair it.";
    service.ringProblems =
        List.of(
            new Finding(ProblemCode.VOTER_MISSING, Finding.Level.ALARM, "voter", alert, "", "")
                .about(List.of("c")));
    service.with(OutageTest.ring("default"), "a");
    member("a", "alive");
    member("b", "alive");
    member("c", "dead");
    service.maintenance.put("c", Views.NOW.plus(Duration.ofMinutes(58)));

    for (String path : List.of("/", "/ring", "/health", "/memberlist", "/api/v1/health")) {
      assertThat(site.page(path).body())
          .as(path)
          .contains("away for planned maintenance", "(in 58 min)")
          .doesNotContain("Start or repair", "Restart it", "verdict alarm", "name=\"forget\"");
    }
    assertThat(site.page("/memberlist").body()).contains("drain --undo");
    assertThat(site.page("/health").body())
        .contains("runbooks.md#maintenance\"")
        .doesNotContain("#voter_missing", "#host_down");

    service.maintenance.put("c", Views.NOW.minus(Duration.ofMinutes(3)));
    assertThat(site.page("/ring").body()).contains("c is down.", "Restart c");
    assertThat(site.page("/memberlist").body()).contains("should have ended at", "(3 min ago)");
  }

  @Test
  void aHostWhosePeersAreAllInMaintenanceDoesNotComplainOfItsSeeds() {
    service.alerts.add("can't reach any seed");
    service.with(OutageTest.ring("default"), "a");
    service.maintenance.put("c", Views.NOW.plus(Duration.ofMinutes(58)));

    for (String path : List.of("/", "/ring", "/health")) {
      assertThat(site.page(path).body())
          .as(path)
          .contains("away for planned maintenance")
          .doesNotContain("verdict alarm");
    }
  }

  @Test
  void forgetEndsAMaintenanceAsTheCommandDoes() {
    service.with(OutageTest.ring("default"), "a");
    service.maintenance.put("c", Views.NOW.plus(Duration.ofHours(1)));
    assertThat(site.page("/ring?confirm=c").body()).contains("Forgetting it also ends that.");

    String next = site.form("/ring", "forget", "c", "from", "page").headers().get("Location");

    assertThat(service.maintenance).isEmpty();
    assertThat(site.page("/ring" + next).body()).contains("The maintenance of c has ended.");
    service.with(Views.ring("a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3"), "a");
    assertThat(site.page("/ring" + next).body()).contains("c was forgotten, but is back.");
  }

  @Test
  void aSecondRemovalSaysThatNothingWasLeftToDo() {
    assertThat(site.form("/example", "remove", "first").status()).isEqualTo(302);
    assertThat(site.form("/example", "remove", "first").status()).isEqualTo(404);

    String next =
        site.form("/example?q=a", "remove", "first", "from", "page").headers().get("Location");

    assertThat(next).startsWith("?q=a&done=");
    assertThat(site.page("/example" + next).body()).contains("That no longer exists");
  }

  @ParameterizedTest
  @CsvSource({"-180, 3 min ago", "0, 0 s ago", "45, in 45 s", "172800, in 2 d"})
  void oneFunctionWordsThePastAndTheFuture(long seconds, String relative) {
    assertThat(When.at(Views.NOW.plusSeconds(seconds), Views.NOW))
        .endsWith(" UTC (" + relative + ")")
        .matches(seconds > 86_400 ? "[A-Z][a-z]{2} \\d.*" : "\\d\\d:.*");
  }

  @ParameterizedTest
  @CsvSource({
    "/docs, ./docs/README.md",
    "/docs/, ../docs/README.md",
    "/docs/monitoring, ../docs/monitoring/README.md"
  })
  void aFolderOfTheManualLeadsToItsIndex(String path, String index) {
    assertThat(site.page(path).headers()).containsEntry("Location", index);
  }
}
