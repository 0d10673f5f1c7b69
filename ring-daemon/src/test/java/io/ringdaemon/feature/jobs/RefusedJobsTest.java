package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.feature.jobs.RefusedJobs.Limit;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RefusedJobsTest {
  private static final String BEGIN = "/api/v1/jobs/backup/begin";

  private final AtomicLong now = new AtomicLong();
  private final RefusedJobs refused = new RefusedJobs(now::get, "10.0.0.5");

  @Test
  void aRefusalIsReportedUntilTheJobIsLetIn() {
    refused.record(BEGIN, "127.0.0.1", 401, Limit.NONE);
    refused.record("/api/v1/jobs/other/begin", "127.0.0.1", 200, Limit.NONE);
    assertThat(refused.problems().get(0).what()).endsWith(": backup.");

    refused.record(BEGIN, "127.0.0.1", 409, Limit.NONE); // another host's turn
    assertThat(refused.problems()).isEmpty();
  }

  @Test
  void aRefusalIsReportedForADay() {
    refused.record(BEGIN, "10.0.0.5", 403, Limit.NONE);
    now.addAndGet(Duration.ofHours(23).toNanos());
    assertThat(refused.problems()).hasSize(1);
    now.addAndGet(Duration.ofHours(2).toNanos());
    assertThat(refused.problems()).isEmpty();
  }

  @Test
  void otherHostsAndOtherRequestsRaiseNoWarning() {
    refused.record(BEGIN, "10.0.0.6", 401, Limit.NONE);
    refused.record("/api/v1/jobs/backup/pause", "127.0.0.1", 403, Limit.NONE);
    assertThat(refused.problems()).isEmpty();
  }
}
