package io.ringdaemon.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRun;
import java.util.List;
import java.util.stream.LongStream;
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

  private static long waitOfC(Contests contests, String lastHost, long epoch, long every) {
    JobRequest request =
        JobRequest.newBuilder().setEvery(every).setRun(JobRun.newBuilder().setNode("c")).build();
    return LongStream.range(0, 5_000)
        .filter(now ->
            contests.enter(cronJob(lastHost, epoch), request, List.of("a", "b"), now).isPresent())
        .findFirst()
        .orElseThrow();
  }

  private static Job cronJob(String lastHost, long epoch) {
    return Job.newBuilder()
        .setName("poll")
        .setIndex(epoch)
        .setEvery(1)
        .addRuns(JobRun.newBuilder().setNode(lastHost).setEpoch(epoch))
        .build();
  }

  @Test
  void theFirstRunOfACronJobWaitsForNobody() {
    Job none = JobTable.EMPTY.job("poll");
    JobRequest.Builder request = JobRequest.newBuilder().setRun(JobRun.newBuilder().setNode("c"));
    List<String> owners = List.of("a", "b");

    assertThat(new Contests().enter(none, request.build(), owners, 0)).as("a service").isEmpty();
    assertThat(new Contests().enter(none, request.setEvery(60_000).build(), owners, 0)).isPresent();
  }

  @Test
  void aCronJobWaitsOnlyForAHostThatAskedInItsLastTurn() {
    Contests contests = new Contests();
    assertThat(waitOfC(contests, "a", 1, 60_000)).isEqualTo(2_300);
    assertThat(waitOfC(contests, "c", 2, 60_000)).isZero();
    contests.onAsked(cronJob("c", 3), "a", List.of("a", "b"));
    assertThat(waitOfC(contests, "c", 3, 1_800)).isEqualTo(300);
    assertThat(waitOfC(contests, "c", 4, 60_000)).isZero();
  }
}
