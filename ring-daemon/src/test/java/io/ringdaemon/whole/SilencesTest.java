package io.ringdaemon.whole;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Messages, alerts, {@code status} and pages agree on a problem, and on its silence. */
@Tag("slow")
class SilencesTest {
  private static final String SILENCES = "/api/v1/silences";

  private final WholeCluster cluster = new WholeCluster(1, Layout.THREE_VOTERS).start();
  private final SimHost leader = cluster.leader();
  private final SimHost other = cluster.others(leader).get(0);
  private final SimHost dead = cluster.others(leader).get(1);
  private final String ofDead = SILENCES + "/host_down?subject=" + dead;

  @AfterEach
  void stop() {
    cluster.close();
  }

  private List<String> chat() {
    return cluster.messages.stream()
        .map(it ->
            String.join(
                " ",
                it.path("code").asString(),
                it.path("subject").asString(),
                it.path("reason").asString(it.path("level").asString())))
        .toList();
  }

  private static List<String> alerts(SimHost host) {
    return host.ask("GET", "/metrics", "")
        .body()
        .lines()
        .filter(it -> it.startsWith("ring_daemon_problem_active"))
        .map(it ->
            it.replaceFirst(".*code=\"(\\w+)\".*level=\"(\\w+)\",subject=\"(.*)\".*", "$1 $3 $2"))
        .toList();
  }

  private static String status(SimHost host) {
    return host.get("/api/v1/health").required("status").asString();
  }

  @Test
  void aDeadVoterIsOneWarningEverywhere() {
    dead.powerOff();
    cluster.runFor(ofMinutes(1));

    assertThat(chat()).containsExactly("host_down " + dead + " warning");
    for (SimHost host : List.of(leader, other)) {
      assertThat(alerts(host)).isEqualTo(chat());
      assertThat(status(host)).isEqualTo("warning");
      for (String page : List.of("/", "/health", "/ring", "/memberlist")) {
        assertThat(host.ask("GET", page, "").body())
            .as(page)
            .contains("verdict warning")
            .doesNotContain("Critical");
      }
    }
  }

  @Test
  void aCriticalProblemStandsAboveADeadHost() {
    leader.change("PUT", "/api/v1/pools/cameras", "{'items': ['door']}");
    dead.powerOff();
    cluster.runFor(ofMinutes(2));

    assertThat(chat()).contains("pool_unassigned cameras critical");
    assertThat(status(leader)).isEqualTo("critical");
    for (String page : List.of("/", "/health")) {
      assertThat(leader.ask("GET", page, "").body()).as(page).contains("verdict alarm");
    }
  }

  @Test
  void aNightOfRebootsGivesNoAlertAndNoMessage() {
    Workload work = new Workload(cluster);
    work.begin();
    cluster.runFor(ofSeconds(70)); // each host has asked for the cron job
    List<SimHost> waiting = new ArrayList<>(cluster.hosts);
    while (!waiting.isEmpty()) {
      SimHost host = Day.nextInTurn(cluster, waiting);
      waiting.remove(host);
      assertThat(host.awaitDrain()).isTrue();
      Day.turnOff(host);
      assertNoProblemLasts();
      assertThat(cluster.leader().ask("GET", "/metrics", "").body())
          .containsPattern("ring_daemon_host_absent.*host=\"" + host);
      host.start();
      work.startPrograms(host);
      assertNoProblemLasts();
      host.undoDrain();
    }
    assertNoProblemLasts();
    assertThat(chat()).isEmpty();
  }

  /** An alert fires after 30 s. */
  private void assertNoProblemLasts() {
    cluster.runFor(ofSeconds(20));
    assertThat(cluster.hosts.stream().filter(SimHost::runs).flatMap(it -> alerts(it).stream()))
        .isEmpty();
  }

  @Test
  void aSilenceMutesAHostAndItsVoteUntilItEndsAndResolvesNothing() {
    dead.powerOff();
    cluster.runFor(ofMinutes(1));
    other.change("PUT", ofDead, "{'for': '5m', 'reason': 'new <fan>'}");
    cluster.runFor(ofMinutes(4));

    for (SimHost host : List.of(leader, other)) {
      assertThat(status(host)).isEqualTo("healthy");
      assertThat(alerts(host)).isEmpty();
      assertThat(host.ask("GET", "/health", "").body()).contains("Silenced by", "new &lt;fan&gt;");
      assertThat(host.ask("GET", "/metrics", "").body())
          .contains("ring_daemon_silence_end_timestamp_seconds{code=\"host_down\"");
    }
    assertThat(chat()).hasSize(1);
    assertThat(other.get("/api/v1/drain/check").toString()).contains("voter");

    cluster.runFor(ofMinutes(2));
    assertThat(chat()).hasSize(2).containsOnly("host_down " + dead + " warning");
    assertThat(status(other)).isEqualTo("warning");
  }

  @Test
  void aProblemThatComesAndGoesDuringItsSilenceIsNeverReported() {
    other.change("PUT", ofDead, "{}");
    dead.powerOff();
    cluster.runFor(ofMinutes(2));
    dead.start();
    cluster.runFor(ofMinutes(2));

    assertThat(chat()).isEmpty();
  }

  @Test
  void aSilenceDoesNotCoverALevelThatHasRisen() {
    dead.powerOff();
    cluster.runFor(ofSeconds(20));
    leader.change("PUT", ofDead, "{}");
    other.powerOff();
    cluster.runFor(ofMinutes(2));

    assertThat(chat()).contains("host_down " + dead + " critical");
    assertThat(alerts(leader)).containsExactlyInAnyOrderElementsOf(chat());

    leader.change("PUT", ofDead, "{}");
    assertThat(alerts(leader)).isNotEmpty().noneMatch(it -> it.contains(dead.toString()));
  }

  @Test
  void silencesAndTheirEndsSurviveARestartOfAllAndAnOldCopy() {
    leader.change("PUT", ofDead, "{}");
    leader.change("PUT", SILENCES + "/job_failing", "{}");
    cluster.runFor(ofSeconds(5));
    dead.powerOff();
    other.change("DELETE", ofDead, "");
    List.of(leader, other).forEach(SimHost::powerOff);

    cluster.hosts.forEach(SimHost::start);
    cluster.runFor(ofSeconds(30));
    for (SimHost host : cluster.hosts) {
      assertThat(host.get(SILENCES).findValuesAsString("code")).containsExactly("job_failing");
    }
  }

  @Test
  void whatIsWrongOrTooMuchIsRefused() {
    assertThat(
            List.of(
                leader.ask("PUT", SILENCES + "/host_dwon", "{}"),
                leader.ask("PUT", SILENCES + "/paused", "{}"),
                leader.ask("PUT", ofDead, "{'for': '721h'}"),
                leader.ask("PUT", ofDead, "{'reason': 'two\\nlines'}")))
        .allMatch(it -> it.status() == 400);
    for (int i = 0; i < 100; i++) {
      leader.change("PUT", SILENCES + "/job_failing?subject=job-" + i, "{}");
    }
    assertThat(leader.ask("PUT", ofDead, "{}").status()).isEqualTo(409);
  }
}
