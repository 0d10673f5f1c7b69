package io.ringdaemon.whole;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.process.HttpCall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

/** When the hooks of one daemon call a URL that they share. No request leaves the simulation. */
@Tag("slow")
class ChatRatesTest {
  private static final String SLACK = "https://hooks.slack.com/services/T/B/x";
  private static final String DISCORD = "https://discord.com/api/webhooks/1/x";
  private static final String GOOGLE = "https://chat.googleapis.com/v1/spaces/A/messages";
  private static final String TEAMS = "https://flow.example/powerautomate/automations/direct/x";
  private static final String JSON = "http://192.0.2.99/events";
  private static final HttpCall.Ended OK = new HttpCall.Ended("", 200, false, "", "");
  private static final List<String> JOBS =
      IntStream.range(0, 60).mapToObj("job-%02d"::formatted).toList();

  private record Request(Duration at, String body) {}

  private final WholeCluster cluster = new WholeCluster(1, Layout.ONE_HOST);
  private final SimHost host = cluster.hosts.get(0);
  private final List<Request> requests = new ArrayList<>();
  private HttpCall.Ended answer = OK;

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void start(String url) {
    cluster.poster =
        (any, headers, json, limit) -> {
          requests.add(new Request(Duration.ofNanos(cluster.time.nanoTime()), json));
          return CompletableFuture.completedFuture(answer);
        };
    String hooks = "=[{webhook: \"%s\"}]".formatted(url);
    host.configure("on_problem" + hooks, "jobs.on_failure" + hooks);
    cluster.start();
  }

  private void fail(List<String> jobs, Duration pause) {
    for (String job : jobs) {
      host.change("POST", "/api/v1/jobs/" + job + "/begin?every=24h", "");
      host.change("POST", "/api/v1/jobs/" + job + "/end?exit_code=1", "");
      cluster.runFor(pause);
    }
  }

  private void assertAtMost(int count, Duration within) {
    for (int i = count; i < requests.size(); i++) {
      assertThat(requests.get(i).at.minus(requests.get(i - count).at))
          .as("the time of %d requests", count + 1)
          .isGreaterThanOrEqualTo(within);
    }
  }

  private void assertAllHaveArrived(List<String> jobs) {
    assertThat(requests.toString())
        .contains(jobs.stream().map("Job %s: failing"::formatted).toList());
  }

  @ParameterizedTest
  @CsvSource({SLACK + ", 1", GOOGLE + ", 1", DISCORD + ", 2", TEAMS + ", 2"})
  void aBurstOfFailuresIsJoinedAsFarAsItFits(String url, int messages) {
    start(url);
    fail(JOBS, ofMillis(50));
    cluster.runFor(ofSeconds(20));

    assertThat(requests).hasSizeLessThanOrEqualTo(messages);
    assertAllHaveArrived(JOBS);
    assertAtMost(1, ofSeconds(url.equals(DISCORD) ? 2 : 1));
    assertThat(requests)
        .allMatch(it ->
            JsonMapper.shared().readTree(it.body).path("content").asString("").length() <= 2_000);
  }

  @Test
  void aReceiverOfJsonGetsEachEvent() {
    start(JSON);
    fail(JOBS, ofMillis(50));
    cluster.runFor(ofSeconds(10));

    assertThat(requests)
        .extracting(it -> JsonMapper.shared().readTree(it.body).path("job").asString())
        .containsExactlyInAnyOrderElementsOf(JOBS);
  }

  @Test
  void jobsAndProblemsShareTheRateOfTeams() {
    start(TEAMS);
    fail(JOBS, ofSeconds(6));
    cluster.runFor(ofMinutes(2));

    assertThat(requests).hasSizeGreaterThan(25);
    assertAtMost(25, ofMinutes(5));
    assertAllHaveArrived(JOBS);
    assertThat(requests.toString()).contains("problem_start").doesNotContain("hook_failed");
  }

  @ParameterizedTest
  @CsvSource({SLACK + ", 429, 65", JSON + ", 503, 1337"})
  void noHookCallsBeforeTheEndOfRetryAfter(String url, int status, int seconds) {
    start(url);
    answer = new HttpCall.Ended("status " + status, status, false, Integer.toString(seconds), "");
    fail(JOBS.subList(0, 1), ofSeconds(10));
    answer = OK;
    fail(JOBS.subList(1, 3), ofSeconds(1));
    cluster.runFor(ofSeconds(seconds + 90));

    assertThat(requests.get(1).at.minus(requests.remove(0).at))
        .isGreaterThanOrEqualTo(ofSeconds(seconds));
    assertAllHaveArrived(JOBS.subList(0, 3));
    assertThat(requests.toString()).contains("#job_failing");
  }

  @Test
  void aDeletedWebhookOfDiscordIsLeftAlone() {
    start(DISCORD);
    answer = new HttpCall.Ended("status 404", 404, false, "", "Unknown Webhook");
    fail(JOBS.subList(0, 2), ofMinutes(5));

    assertThat(requests).hasSize(1);
    assertThat(host.problems().toString()).contains("hook_failed", "Unknown Webhook");
  }
}
