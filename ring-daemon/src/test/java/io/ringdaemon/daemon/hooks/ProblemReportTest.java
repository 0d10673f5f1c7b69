package io.ringdaemon.daemon.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.hooks.ProblemTracker.Message;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.health.Judge;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The node is "ring-1", and the first instance is its own. */
class ProblemReportTest {
  private final FakeService service = new FakeService();

  /** Of daemons, of which only those in {@code withoutHooks} lack on_problem. */
  private static Ring ring(String line, String... withoutHooks) {
    List<Instance> daemons = new ArrayList<>();
    for (Instance one : Views.instances(line)) {
      Map<Long, Long> versions = new HashMap<>(one.desc().versions());
      if (!List.of(withoutHooks).contains(one.id())) {
        versions.put(InstanceDesc.PROBLEM_HOOKS, 1L);
      }
      daemons.add(
          new Instance(
              one.desc()
                  .withVersions(versions)
                  .withOrigin(new InstanceDesc.Origin(new NodeLife(one.id(), 1), "")),
              one.desc().tokens(),
              one.health(),
              Views.NOW,
              false));
    }
    return Views.ring("default", 1, daemons);
  }

  private List<ProblemReport> ours() {
    Snapshot now = service.snapshot();
    return ProblemReport.of(now, new Judge(now, Optional.empty())).stream()
        .filter(ProblemReport::isOurs)
        .toList();
  }

  private List<String> reported() {
    return ours().stream().map(it -> it.finding().code().word() + " " + it.subject()).toList();
  }

  @Test
  void theLeaderReportsEachDeadHostButNotWhatThatCosts() {
    service.ringProblems =
        List.of(
            new Finding(ProblemCode.VOTER_MISSING, Level.ALARM, "", "No vote.", "", "")
                .about(List.of("y")));
    service.with(ring("ring-1:ACTIVE:1 x:ACTIVE:2::dead y:ACTIVE:3::dead z:ACTIVE:4"), "ring-1");

    assertThat(reported()).containsExactly("host_down x", "host_down y");
    assertThat(ours())
        .extracting(it -> it.text().what())
        .containsExactly("x is down.", "y is down.");
  }

  @Test
  void eachFailingJobIsAProblemOfItsOwn() {
    var failing = new Finding(ProblemCode.JOB_FAILING, Level.WARNING, "", "It fails.", "", "");
    service.ringProblems =
        List.of(
            failing.listing(List.of(failing.withSubject("backup"), failing.withSubject("report"))));
    service.with(ring("ring-1:ACTIVE:1"), "ring-1");

    assertThat(reported()).containsExactly("job_failing backup", "job_failing report");
  }

  @Test
  void aFollowerReportsOnlyItsOwnProblems() {
    service.alerts.add("the disk is full");
    service.with(ring("ring-1:ACTIVE:1 x:ACTIVE:2::dead z:ACTIVE:4"), "z");

    assertThat(reported()).containsExactly("disk_failing ring-1");
  }

  @Test
  void aFollowerStandsInForALeaderWithoutHooks() {
    service.with(ring("ring-1:ACTIVE:1 x:ACTIVE:2::dead z:ACTIVE:4", "z"), "z");

    assertThat(reported()).containsExactly("host_down x");
  }

  @Test
  void withoutALeaderTheFirstThreeRunningDaemonsWithHooksReport() {
    String line = "ring-1:ACTIVE:1 a:ACTIVE:2 b:ACTIVE:3 c:ACTIVE:4";
    service.with(ring(line), "nobody");
    assertThat(reported()).isEmpty();

    service.with(ring(line, "b"), "nobody");
    assertThat(reported()).containsExactly("no_leader default");

    service.with(ring(line + "::dead"), "nobody");
    assertThat(reported()).containsExactly("no_leader default", "host_down c");
  }

  @Test
  void theLinkSurvivesLongTextsAndTheEscapesOfDiscord() {
    service.alerts.add("a_b ".repeat(2_000));
    service.with(ring("ring-1:ACTIVE:1"), "ring-1");
    var message = new Message(false, ours(), 1, false);
    ProblemEvent event = ProblemEvent.of(message, service.snapshot(), "", "http://10.0.0.5:7980");
    var discord =
        new HookConfig(
            "", List.of(), "http://chat/", HookConfig.Format.DISCORD, Duration.ofSeconds(1), 0);

    String link = "http://10.0.0.5:7980/docs/runbooks.md#disk_failing";
    assertThat(Webhook.of(discord, List.of(event.body())).body())
        .contains("Runbook: " + link + "\"");
    assertThat(event.environment())
        .containsEntry("PROBLEM_RUNBOOK", link)
        .containsEntry("PROBLEM_EVENT", "problem_start");
  }
}
