package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.FakeDaemon;
import io.ringdaemon.daemon.console.ManualTicker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real commands, and a daemon that is away at times. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class JobCommandTest {
  private static final String JOB = "POST /api/v1/jobs/j/";
  private static final String AWAY = "{'detail':'No leader.'}";
  private static final String GRANTED = "{'epoch':7,'leaseMillis':60000}";

  private final FakeDaemon daemon = new FakeDaemon().answer(JOB + "begin", 503, AWAY);
  private final ManualTicker ticker = new ManualTicker();

  @AfterEach
  void close() {
    daemon.close();
  }

  private Outcome job(String option, String script) {
    return Outcome.of(
        ticker, "job", "--url=" + daemon.url(), option, "j", "--", "sh", "-c", script);
  }

  private List<String> requests(String verb) {
    return daemon.requests().stream().filter(request -> request.startsWith(JOB + verb)).toList();
  }

  @Test
  void aCronJobWaitsForALeaderButGivesUpOnAPermanentFailure() {
    daemon
        .answer(JOB + "begin", 503, AWAY)
        .answer(JOB + "begin", 404, "{'detail':'No jobs here.'}")
        .answer(JOB + "begin", 409, "{'detail':'Asked too often.'}");

    assertThat(job("--every=1h", "true").err()).contains("No jobs here.");
  }

  @Test
  void aJobHasEitherACommandOrAUnit() {
    assertThat(job("--unit=a.service", "true").code()).isEqualTo(ExitCode.USAGE);
    assertThat(Outcome.of("job", "j").code()).isEqualTo(ExitCode.USAGE);
    assertThat(Outcome.of("job", "j", "--unit=../a").err()).contains("such as backup.service");
  }

  @Test
  void aLeaseOutsideItsLimitsIsWrongUsage() {
    assertThat(job("--lease=4s", "true").err()).contains("5s to 10m");
    assertThat(job("--lease=11m", "true").code()).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void maxTimeIsForCronJobsAndAtLeastASecond() {
    assertThat(job("--max-time=1h", "true").err()).contains("add --every");
    assertThat(Outcome.of("job", "j", "--every=1h", "--max-time=0s", "true").err())
        .contains("1s or more");
  }

  @Test
  void aProgramThatCannotBeRunHasTheExitCodeOfAShell(@TempDir Path folder) throws IOException {
    Path text = Files.createFile(folder.resolve("text"));
    for (String verb : List.of("job", "lead")) {
      assertThat(Outcome.of(verb, "j", "--", text.toString()).code()).isEqualTo(126);
      assertThat(Outcome.of(verb, "j", "--", folder.toString()).code()).isEqualTo(126);
      assertThat(Outcome.of(verb, "j", "--", text + "2").code()).isEqualTo(127);
    }
  }

  @Test
  void shellSyntaxInPlaceOfACommandIsNamed() {
    Map.of(
            "KEY=secret", "env KEY=VALUE",
            "KEY=secret /bin/true", "env KEY=VALUE",
            "cd", "a part of the shell",
            "source", "a part of the shell",
            "cd /tmp && pwd", "shell syntax",
            "true|cat", "shell syntax",
            "~/backup", "shell syntax",
            "$HOME/backup", "shell syntax")
        .forEach((word, cause) -> {
          for (String verb : List.of("job", "lead", "work", "register")) {
            Outcome outcome = Outcome.of(ticker, verb, "--url=" + daemon.url(), "j", "--", word);
            assertThat(outcome.code()).as(verb + " " + word).isEqualTo(127);
            assertThat(outcome.err()).contains(cause).doesNotContain("secret");
          }
        });
    assertThat(daemon.requests()).noneMatch(request -> request.contains("secret"));
  }

  @Test
  void aSkippedJobExitsWithTheChosenCode() {
    daemon.forget(JOB + "begin").answer(JOB + "begin", 409, "{'detail':'It has run.'}");
    String line = "job --url=" + daemon.url() + " j --every=1h --skipped-exit=%d -- true";

    assertThat(job("--every=1h", "true").code()).isZero();
    assertThat(Outcome.of(ticker, line.formatted(9).split(" ", -1)).code()).isEqualTo(9);
    assertThat(Outcome.of(ticker, line.formatted(256).split(" ", -1)).err()).contains("0 to 255");
    assertThat(job("--skipped-exit=9", "true").err()).contains("add --every");
  }

  @Test
  @Tag("slow")
  void aRunThatHangsIsStoppedAndFails() {
    daemon.forget(JOB + "begin").answer(JOB + "begin", 200, GRANTED).answer(JOB + "end", 204, "");

    Outcome outcome =
        Outcome.of(
            "job", "--url=" + daemon.url(), "j", "--every=1h", "--max-time=1s", "sleep", "600");

    assertThat(outcome.code()).isEqualTo(124);
    assertThat(requests("end"))
        .singleElement()
        .asString()
        .contains("exit_code=124&reason=exceeded%20--max-time%20of%201s");
  }

  @Test
  @Tag("slow")
  void aCronJobRepeatsEachRequestThatFails(@TempDir Path folder) {
    Path renewed = folder.resolve("renewed");
    daemon
        .answer(JOB + "begin", 409, "{'type':'/job-waiting'}")
        .answer(JOB + "begin", 200, GRANTED)
        .answer(JOB + "renew", 503, AWAY)
        .answer(JOB + "renew", 200, () -> renewed.toFile().mkdir() ? GRANTED : "{}")
        .answer(JOB + "end", 503, AWAY)
        .answer(JOB + "end", 204, "");

    String script = "until test -d '%s' || ! test -d '%s'; do sleep 0.1; done; exit 4";
    assertThat(job("--every=1h", script.formatted(renewed, folder)).code()).isEqualTo(4);

    assertThat(requests("begin").get(2)).as("since it was due").containsPattern("waited=\\d{3,}ms");
    assertThat(requests("end")).hasSize(2).allMatch(end -> end.contains("exit_code=4"));
  }

  @Test
  @Tag("slow") // a service must start within two seconds of real time
  void aServiceThatFailsIsRequestedAgainAfterLongerAndLongerPauses() {
    daemon.forget(JOB + "begin").answer(JOB + "renew", 200, GRANTED).answer(JOB + "end", 204, "");
    daemon
        .answer(JOB + "begin", 200, GRANTED)
        .answer(JOB + "begin", 200, GRANTED)
        .answer(JOB + "begin", 404, "{'detail':'No jobs here.'}");

    Outcome outcome = job("--stop-time=0s", "exit 5");

    assertThat(outcome.err())
        .containsSubsequence("code 5. Asking again in 10 s.", "code 5. Asking again in 20 s.");
    assertThat(ticker.elapsed()).isGreaterThanOrEqualTo(Duration.ofSeconds(30));
  }

  @Test
  @Tag("slow") // a service must start within two seconds of real time
  void aServiceThatIsRefusedIsGivenBackAndRequestedAgain() {
    daemon
        .answer(JOB + "begin", 200, GRANTED)
        .answer(JOB + "renew", 409, "{'detail':'Paused.'}")
        .answer(JOB + "renew", 200, GRANTED)
        .answer(JOB + "renew", 404, "{'detail':'There is no such job.'}")
        .answer(JOB + "end", 204, "")
        .answer(JOB + "end", 204, "")
        .answer(
            JOB + "end",
            204,
            () -> {
              daemon.forget(JOB + "begin").answer(JOB + "begin", 404, "{'detail':'No jobs here.'}");
              return "";
            });

    Outcome outcome = job("--stop-time=0s", "exec sleep 60");

    assertThat(outcome.err())
        .contains("No jobs here.", "Stopping the command: There is no such job.");
    assertThat(requests("begin")).allMatch(begin -> begin.contains("&lease=15000ms"));
    assertThat(requests("end")).allMatch(end -> end.contains("stopped=true"));
    assertThat(requests("end").stream().map(end -> end.replaceAll("&.*", "")))
        .as("each run has its own holder")
        .hasSize(3)
        .doesNotHaveDuplicates();
  }
}
