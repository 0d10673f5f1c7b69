package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Repeats;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.FakeDaemon;
import io.ringdaemon.daemon.console.ManualTicker;
import io.ringdaemon.daemon.work.Renewal;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class JobClientTest {
  @Test
  void aServicesLeaseCountsFromBeforeTheRequest() throws Exception {
    ManualTicker ticker = new ManualTicker();
    try (FakeDaemon daemon = new FakeDaemon()) {
      daemon.answer(
          "POST /api/v1/jobs/scheduler/renew",
          200,
          () -> {
            ticker.pause(Duration.ofSeconds(14));
            return "{'leaseMillis':15000}";
          });
      JobClient job = new JobClient(daemon.client(ticker), "scheduler", "");

      var lease =
          (Renewal.Granted) Repeats.whileRefused(() -> renew(job), Optional::isEmpty).orElseThrow();

      assertThat(lease.asked().age()).isGreaterThanOrEqualTo(Duration.ofSeconds(14));
      assertThat(lease.overdue()).isTrue();
      assertThat(lease.left()).hasSeconds(15);
    }
  }

  /** Empty if the request has timed out, which it does after 0.6 s of real time. */
  private static Optional<Renewal> renew(JobClient job) {
    try {
      return Optional.of(job.renew(false));
    } catch (CommandFailure failure) {
      assertThat(failure.exitCode()).as("%s", failure).isEqualTo(ExitCode.UNREACHABLE);
      return Optional.empty();
    }
  }
}
