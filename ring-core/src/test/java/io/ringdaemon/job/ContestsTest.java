package io.ringdaemon.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRun;
import java.util.List;
import org.junit.jupiter.api.Test;

class ContestsTest {
  private static final JobRun ON_OWNER = JobRun.newBuilder().setNode("a").build();

  private static boolean beginsAtOnce(JobRun last, String node) {
    Job job = Job.newBuilder().setName("web").addRuns(last).build();
    JobRequest request = JobRequest.newBuilder().setRun(JobRun.newBuilder().setNode(node)).build();
    return new Contests().enter(job, request, List.of("a", "b"), 0).isPresent();
  }

  @Test
  void afterACrashOtherHostsDoNotWaitForTheOwner() {
    JobRun lost = ON_OWNER.toBuilder().setState(JobRun.State.LOST).build();
    assertThat(beginsAtOnce(lost, "c")).isFalse();
    assertThat(beginsAtOnce(JobRules.crashed(ON_OWNER), "c")).isTrue();
    assertThat(beginsAtOnce(JobRules.crashed(ON_OWNER), "a")).isFalse();
  }
}
