package io.ringdaemon.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.Job;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class JobTableTest {
  @Test
  void eachVersionHasTheHashesOfItsOwnEntriesInAnyOrderOfAsking() {
    Random random = new Random(1);
    List<JobTable> versions = new ArrayList<>(List.of(JobTable.EMPTY));
    for (int i = 1; i <= 500; i++) {
      JobTable last = versions.get(i - 1);
      Job job = Job.newBuilder().setName("job-" + random.nextInt(40)).setTimestamp(i).build();
      versions.add(i % 10 == 0 ? last.without(job.getName()) : last.withJobs(List.of(job)));

      JobTable asked = versions.get(Math.max(0, i - random.nextInt(5)));
      List<Long> hashes = new ArrayList<>();
      asked.eachEntry((id, timestamp, hash) -> hashes.add(hash));
      assertThat(hashes).isEqualTo(asked.entries().stream().map(JobEntry::hash).toList());
    }
  }
}
