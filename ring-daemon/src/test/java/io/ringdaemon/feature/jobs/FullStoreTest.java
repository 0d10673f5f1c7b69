package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.LoneMember;
import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.store.MemoryBackend;
import io.ringdaemon.store.RemoteKvStore;
import io.ringdaemon.table.NoDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.table.internal.Seal;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Jobs in a store whose values have at most 16 KiB. */
class FullStoreTest {
  private static final int LIMIT = 16 << 10;

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final MemoryBackend backend = new MemoryBackend(time);
  private final Random chance = new Random(1);
  private JobMember member;

  FullStoreTest() {
    node.enter(() -> {
      World world = node.world();
      var store =
          new RemoteKvStore(world, backend, RemoteKvStore.Settings.DEFAULTS, Metrics.noop());
      member =
          new JobMember(
              world,
              new TableStore.Values(store, store),
              LoneMember.NODE,
              LoneMember.start(world, store),
              new NoDisk<>(JobTable.EMPTY));
    });
    time.runFor(Duration.ofSeconds(30));
  }

  private String noise(int length) {
    byte[] bytes = new byte[length / 2];
    chance.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  private JobResult ask(JobRequest.Builder request) {
    var answer = new CompletableFuture<JobResult>();
    node.enter(() -> member.submit(request.build(), Duration.ofSeconds(5), answer));
    time.runUntil(Duration.ofSeconds(10), answer::isDone);
    return answer.join();
  }

  private Decision run(int job, String reason) {
    var request =
        JobRequest.newBuilder()
            .setName("job-" + job)
            .setEvery(3_600_000)
            .setNow(true)
            .setRun(JobRun.newBuilder().setHolder(noise(32)));
    Decision begun = ask(request.setVerb(JobRequest.Verb.BEGIN)).getDecision();
    request.getRunBuilder().setState(JobRun.State.FAILED).setReason(reason);
    return begun == Decision.GRANTED
        ? ask(request.setVerb(JobRequest.Verb.END)).getDecision()
        : begun;
  }

  private void runAll(int jobs, int rounds, int reasonLength) {
    for (int i = 0; i < jobs * rounds; i++) {
      assertThat(run(i % jobs, noise(reasonLength))).isEqualTo(Decision.GRANTED);
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oldRunsGoBeforeThereIsAWarning(boolean limitIsKnown) {
    backend.configuredLimit = LIMIT;
    backend.largestValue = limitIsKnown ? LIMIT : 1 << 20;
    runAll(10, 10, 0);
    assertThat(member.table().jobs()).map(Job::getRunsCount).containsOnly(10);

    runAll(50, 8, 0);
    assertThat(member.table().jobs())
        .hasSize(50)
        .allMatch(job -> job.getRunsCount() >= 2 && job.getRunsCount() <= 5);
    assertThat(member.fullness()).isBetween(0.3, 0.79);
  }

  @Test
  @Tag("slow")
  void newNamesAreRefusedWhileTheExistingJobsCanStillRunAndFail() {
    backend.largestValue = LIMIT;
    int jobs = 0;
    while (run(jobs, "") == Decision.GRANTED) {
      jobs++;
    }
    assertThat(jobs).isGreaterThan(70);
    assertThat(run(jobs, "")).isEqualTo(Decision.FULL);
    assertThat(member.fullness()).isBetween(1.0, 1.05);

    runAll(jobs, 2, 0);
    runAll(jobs, 2, 200);
    for (int i = 0; i < 20; i++) {
      ask(JobRequest.newBuilder().setName("job-" + i).setVerb(JobRequest.Verb.REMOVE));
    }
    assertThat(run(jobs, "")).isEqualTo(Decision.GRANTED);
  }

  @Test
  void aDaemonThatKnowsOnlyTheValueNamesItselfBesideASeal() {
    var _ = backend.write(LoneMember.KEY + "/jobs", SnappyBlock.compress(Seal.bytes()), 0);
    time.runFor(Duration.ofSeconds(1));

    assertThat(member.leftOut()).containsExactly("self");
    assertThatThrownBy(() -> run(0, "")).hasMessageContaining("is sealed");
    assertThatThrownBy(() -> ask(JobRequest.newBuilder().setVerb(JobRequest.Verb.FOLD)))
        .hasMessageContaining("join_through_store");
  }
}
