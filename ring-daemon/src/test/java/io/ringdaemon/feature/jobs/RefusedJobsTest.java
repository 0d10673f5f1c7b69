package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.Finding;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RefusedJobsTest {
  private static final String BEGIN = "/api/v1/jobs/backup/begin";

  private final AtomicLong now = new AtomicLong();
  private final RefusedJobs refused = new RefusedJobs(now::get, "10.0.0.5");

  @Test
  void aRefusalIsReportedUntilTheJobIsLetIn() {
    refused.record(BEGIN, "127.0.0.1", 401);
    refused.record("/api/v1/jobs/other/begin", "127.0.0.1", 200);
    assertThat(refused.problem().map(Finding::what).orElseThrow()).endsWith(": backup.");

    refused.record(BEGIN, "127.0.0.1", 409); // another host's turn
    assertThat(refused.problem()).isEmpty();
  }

  @Test
  void aRefusalIsReportedForADay() {
    refused.record(BEGIN, "10.0.0.5", 403);
    now.addAndGet(Duration.ofHours(23).toNanos());
    assertThat(refused.problem()).isPresent();
    now.addAndGet(Duration.ofHours(2).toNanos());
    assertThat(refused.problem()).isEmpty();
  }

  @Test
  void otherHostsAndOtherRequestsRaiseNoWarning() {
    refused.record(BEGIN, "10.0.0.6", 401);
    refused.record("/api/v1/jobs/backup/pause", "127.0.0.1", 403);
    assertThat(refused.problem()).isEmpty();
  }
}
