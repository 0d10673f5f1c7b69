package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.console.FakeDaemon;
import io.ringdaemon.daemon.console.ManualTicker;
import java.time.Duration;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** When a cron job gives up and with which exit code, and from when a lease counts. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CronRunTest {
  private static final String BEGIN = "POST /api/v1/jobs/j/begin";
  private static final String NO_LEADER = "{'detail':'No leader.'}";

  private final FakeDaemon daemon = new FakeDaemon();
  private final ManualTicker ticker = new ManualTicker();

  @AfterEach
  void close() {
    daemon.close();
  }

  @Test
  void withoutADaemonItGivesUpAfterAMinuteWithExitCode3() {
    Outcome outcome = run("http://127.0.0.1:" + FreePorts.one());

    assertThat(outcome.code()).isEqualTo(3);
    assertThat(outcome.err()).contains("Can't reach");
    assertThat(ticker.elapsed()).hasSeconds(60);
  }

  @Test
  void aTurnThatCannotBeGivenBackIsNamed() {
    daemon.answer(BEGIN, 503, after(Duration.ofMinutes(1), NO_LEADER));
    daemon.answer("POST /api/v1/jobs/j/end", 503, NO_LEADER);

    assertThat(run(daemon.url()).err()).contains("its start may be recorded", "--now");
  }

  @Test
  void withoutALeaderItGivesItsTurnBackAfterAMinuteAndExitsWith1() {
    daemon.answer(BEGIN, 503, after(Duration.ofMillis(9_500), NO_LEADER));

    String message =
        "ring-daemon: No leader. The command hasn't run, and hasn't used up its turn.\n";
    assertThat(run(daemon.url())).isEqualTo(new Outcome(1, "", message));
    assertThat(daemon.requests().getLast()).contains("/j/end?holder=", "&unstarted=true");
    assertThat(ticker.elapsed()).isBetween(Duration.ofSeconds(60), Duration.ofSeconds(70));
  }

  @Test
  void theMinuteBeginsAgainAfterAnAnswerToWait() {
    daemon
        .answer(BEGIN, 409, after(Duration.ofMinutes(5), "{'type':'/problems/job-waiting'}"))
        .answer(BEGIN, 503, after(Duration.ofMillis(9_500), NO_LEADER));

    assertThat(run(daemon.url()).err()).contains("No leader.");
    assertThat(ticker.elapsed()).isBetween(Duration.ofSeconds(360), Duration.ofSeconds(370));
  }

  private Outcome run(String url) {
    return Outcome.of(ticker, "job", "--url=" + url, "j", "--every=1h", "--", "true");
  }

  /** An answer that takes {@code delay} on the command's clock. */
  private Supplier<String> after(Duration delay, String body) {
    return () -> {
      ticker.pause(delay);
      return body;
    };
  }

  @Test
  void aRefusalIsPrintedIfTheDaemonWarns() {
    daemon.answer(
        BEGIN,
        409,
        "{'type':'/problems/job-refused','detail':'Too soon.','warning':'Check the clock.'}");

    assertThat(run(daemon.url()))
        .matches(it -> it.code() == 0 && it.err().contains("Not run: Too soon. Check the clock."));
  }
}
