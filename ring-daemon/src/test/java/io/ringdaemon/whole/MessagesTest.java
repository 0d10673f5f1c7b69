package io.ringdaemon.whole;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.hooks.Poster;
import io.ringdaemon.daemon.process.HttpCall;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the webhook of {@code on_problem} gets. */
@Tag("slow")
class MessagesTest {
  private final WholeCluster cluster =
      new WholeCluster(1, Layout.FIVE_HOSTS, "rings.default.auto_forget.after=2m").start();
  private final SimHost leader = cluster.leader();
  private final SimHost other = cluster.others(leader).get(0);

  @AfterEach
  void stop() {
    cluster.close();
  }

  private List<String> chat() {
    return cluster.messages.stream()
        .map(it ->
            (it.path("code").asString()
                + " "
                + it.path("reason").asString("start")
                + (it.has("missed") ? " missed" : "")))
        .toList();
  }

  @Test
  void aHostThatIsForgottenIsNotCalledResolved() {
    other.powerOff();
    cluster.runFor(ofMinutes(4));
    assertThat(chat()).containsExactly("host_down start", "host_down forgotten");
    assertThat(cluster.messages.get(1).path("text").asString())
        .contains(other + " is still down", "stopped waiting")
        .doesNotContain("Resolved");
  }

  @Test
  void aHostThatAnOperatorHasForgottenNeedsNoRepair() {
    other.powerOff();
    cluster.until("the message", () -> !cluster.messages.isEmpty());
    leader.change("DELETE", "/api/v1/rings/default/instances/" + other, "");
    cluster.runFor(ofMinutes(1));
    assertThat(chat()).containsExactly("host_down start", "host_down forgotten");
    assertThat(cluster.messages.get(1).path("text").asString())
        .startsWith("No longer reported: " + other + " was forgotten by")
        .doesNotContain("Start or replace");
  }

  @Test
  void aReporterThatRestartsSendsTheEnd() {
    other.powerOff();
    cluster.until("the message", () -> !cluster.messages.isEmpty());
    cluster.runFor(ofSeconds(1));
    leader.kill();
    other.start();
    leader.start();
    cluster.runFor(ofMinutes(2));
    assertThat(chat()).containsExactly("host_down start", "host_down repaired");
  }

  @Test
  void anOutageThatAFailingHookHasMissedIsToldOnce() {
    Poster working = cluster.poster;
    boolean[] fails = {true};
    cluster.poster =
        (url, headers, json, limit) ->
            fails[0]
                ? CompletableFuture.completedFuture(
                    new HttpCall.Ended("status 503", 503, false, "", ""))
                : working.post(url, headers, json, limit);
    leader.stopForRestart();
    leader.start();
    cluster.runFor(ofSeconds(30));
    other.powerOff();
    cluster.runFor(ofSeconds(80));
    other.start();
    cluster.runFor(ofSeconds(60));
    fails[0] = false;
    cluster.runFor(ofMinutes(3));
    assertThat(chat()).containsExactly("host_down repaired missed");
  }

  @Test
  void threeDeathsAreAProblemForFiveMinutesAndRestartsAreNone() {
    for (Runnable end : List.<Runnable>of(other::stopForRestart, other::kill)) {
      assertThat(chat()).isEmpty();
      for (int i = 0; i < 6; i++) {
        end.run();
        cluster.runFor(ofSeconds(2));
        other.start();
        cluster.runFor(ofSeconds(18));
      }
    }
    cluster.runFor(ofMinutes(4));
    assertThat(chat()).containsExactly("daemon_crashing start");
    cluster.runFor(ofMinutes(2));
    assertThat(chat()).containsExactly("daemon_crashing start", "daemon_crashing repaired");
  }

  @Test
  void aTestMessageIsMarked() {
    assertThat(other.change("POST", "/api/v1/problem-hooks/test", "").body())
        .contains("\"ok\":true");
    assertThat(cluster.messages)
        .singleElement()
        .satisfies(it -> assertThat(it.path("event").asString()).isEqualTo("problem_test"));
  }
}
