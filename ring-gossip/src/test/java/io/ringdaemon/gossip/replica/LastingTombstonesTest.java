package io.ringdaemon.gossip.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.job.JobCodec;
import io.ringdaemon.job.JobEntry;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.Quota;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobList;
import io.ringdaemon.proto.JobRun;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LastingTombstonesTest {
  private static final Key<JobTable> JOBS = new Key<>("ring/jobs", JobCodec.INSTANCE);
  private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");
  private static final long LAST_YEAR = NOW.minus(Duration.ofDays(365)).getEpochSecond();

  private final Slots slots =
      new Slots(new Replica.Retention(Duration.ofDays(2), Capacity.MAX_TOMBSTONES));

  /** A peer sends jobs with these numbers, which were changed one a second. */
  private JobTable receive(int from, int to, Job.Builder like) {
    JobList.Builder list = JobList.newBuilder();
    IntStream.range(from, to)
        .forEach(i -> list.addJobs(like.setName("job-" + i).setTimestamp(LAST_YEAR + i)));
    slots.merge(new Update<>(JOBS, 0, JobCodec.INSTANCE.decode(list.build().toByteArray())), NOW);
    return table();
  }

  private JobTable table() {
    return slots.of(JOBS).orElseThrow().value();
  }

  private static Job.Builder removed() {
    return Job.newBuilder().setRemoved(true);
  }

  @Test
  void theLatestStayForFourHundredDaysAndOlderOnesDoNotComeBack() {
    receive(0, 10_000, removed());
    receive(10_000, 10_500, removed());
    slots.purge(NOW);

    assertThat(receive(0, 500, removed()).content())
        .hasSize(10_000)
        .contains("job-500", "job-10499");
    slots.purge(NOW.plus(Duration.ofDays(35)));
    assertThat(table().tombstones()).isEqualTo(10_000);
    slots.purge(NOW.plus(Duration.ofDays(37)));
    assertThat(slots.of(JOBS)).isEmpty();
  }

  @Test
  void theyYieldToLiveEntries() {
    receive(0, 4_000, removed());
    // Entries that share their runs count for far more memory than they take.
    Job.Builder live =
        Job.newBuilder()
            .setTimestamp(LAST_YEAR)
            .addAllRuns(Collections.nCopies(100_000, JobRun.getDefaultInstance()));
    for (int i = 0; table().memory() < Quota.TABLES.maxBytes(); i++) {
      slots
          .of(JOBS)
          .orElseThrow()
          .set(table().with(new JobEntry(live.setName("live-" + i).build())), NOW);
    }
    IntStream.range(0, 5).forEach(i -> slots.purge(NOW));

    assertThat(table().tombstones()).isBetween(500, 1_000);
    assertThat(table().entry("job-3999")).isPresent();
  }
}
