package io.ringdaemon.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.job.JobCodec;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobList;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CheckpointTest {
  private static final long T = 1_800_000_000;
  private static final Instant NOW = Instant.ofEpochSecond(T + 100);
  private static final Checkpoint SEEN = new Checkpoint(50, T, Map.of("a", T));

  private static JobTable table(Map<String, Long> timestamps) {
    JobList.Builder list = JobList.newBuilder();
    timestamps.forEach((name, at) ->
        list.addJobs(Job.newBuilder().setName(name).setTimestamp(at).setRemoved(true)));
    return JobCodec.INSTANCE.decode(list.build().toByteArray());
  }

  @Test
  void aKeyThatIsGoneOrHasALowerRevisionWentBack() {
    assertThat(SEEN.isAheadOf(JobTable.EMPTY, 0, NOW)).isTrue();
    assertThat(SEEN.isAheadOf(table(Map.of("a", T)), 49, NOW)).isTrue();
    assertThat(SEEN.withoutRevision().isAheadOf(table(Map.of("a", T)), 49, NOW)).isFalse();
  }

  @Test
  void anOlderEntryWentBackEvenIfOthersHaveWrittenSince() {
    assertThat(SEEN.isAheadOf(table(Map.of("a", T - 6, "b", T + 90)), 900, NOW)).isTrue();
  }

  @Test
  void changesAndRemovalsAreNoRestore() {
    assertThat(SEEN.isAheadOf(table(Map.of("a", T)), 50, NOW)).isFalse();
    assertThat(SEEN.isAheadOf(table(Map.of("a", T + 1)), 51, NOW)).isFalse();
    assertThat(SEEN.isAheadOf(JobTable.EMPTY, 51, NOW)).isFalse();
  }

  @Test
  void timestampsThatFallForOtherReasonsAreNoRestore() {
    Checkpoint aheadOfTheClock = new Checkpoint(50, T, Map.of("a", T + 60));
    assertThat(aheadOfTheClock.isAheadOf(table(Map.of("a", T + 1)), 52, NOW)).isFalse();
    long wrong = T + 10_000_000;
    Checkpoint wrongClock = new Checkpoint(50, wrong, Map.of("a", wrong));
    assertThat(wrongClock.isAheadOf(table(Map.of("a", T)), 51, NOW)).isFalse();
    RingDesc foreign = RingDesc.of(List.of(InstanceDesc.of("a", "", "").withTimestamp(T - 60, 1)));
    assertThat(SEEN.isAheadOf(foreign, 51, NOW)).isFalse();
  }

  @Test
  void theLatestEntriesAreKeptAndTheOwnOneEvenIfItIsRemoved() {
    Map<String, Long> many = new java.util.HashMap<>();
    IntStream.range(0, 1000).forEach(i -> many.put("job-" + i, T + i));
    assertThat(SEEN.next(table(many), 51, "a", NOW).timestamps())
        .hasSize(33)
        .containsKeys("a", "job-999", "job-968");
  }
}
