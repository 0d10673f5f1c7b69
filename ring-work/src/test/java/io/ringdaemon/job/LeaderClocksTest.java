package io.ringdaemon.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A turn stays where it was in true time, whichever clock jumps. This node is "self". */
class LeaderClocksTest {
  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final Map<String, Long> ahead = new HashMap<>(); // of true time, in seconds
  private final long turn = time.now().toEpochMilli();

  private LeaderClocks clocks(String self) {
    return new LeaderClocks(
        node.world(),
        other -> OptionalLong.of(ahead.get(other) - ahead.get(self)),
        () -> ahead.keySet().stream().filter(other -> !other.equals(self)));
  }

  private void set(String name, long seconds) {
    ahead.put(name, seconds);
    node.skew(Duration.ofSeconds(ahead.get("self")));
  }

  private Job datedBy(String leader) {
    JobRun.Builder run = JobRun.newBuilder().setEpoch(1);
    clocks(leader).sign(run, leader);
    return Job.newBuilder()
        .setName("j")
        .setTurn(turn + ahead.get(leader) * 1_000)
        .addRuns(run)
        .build();
  }

  @Test
  void aJumpAheadAndBackLeavesTheTurnWhereItWas() {
    set("self", 0);
    set("old", 0);
    Job job = datedBy("old");
    LeaderClocks clocks = clocks("self");
    for (long seconds : List.of(0L, 600L, 0L)) {
      set("self", seconds);
      clocks.see(JobTable.EMPTY.with(new JobEntry(job.toBuilder().setTimestamp(1).build())));
    }
    set("old", 900); // the clocks differ, so only what this node has seen counts
    assertThat(clocks.local(job).getTurn()).isEqualTo(turn);
  }

  @ParameterizedTest
  @CsvSource({
    // nodes, who dates it, its offset then, who jumps, to which offset, whether self saw the run
    "3, old, 0, old, 600, true",
    "3, old, 0, old, -300, false",
    "3, old, 600, old, 0, false",
    "3, old, 0, self, 600, true",
    "3, self, 600, self, 0, true",
    "3, self, 0, self, -300, false",
    "2, old, 0, old, 600, true",
    "2, old, 600, old, 0, true",
    "2, old, 0, self, 600, true",
    "2, self, 0, self, -300, true",
    "1, self, 600, self, 0, true",
    "2, old, -300, old, -300, false"
  })
  void theTurnIsByThisNodesPresentClock(
      int nodes, String leader, long then, String jumps, long to, boolean seen) {
    Stream.of("self", "old", "third").limit(nodes).forEach(name -> set(name, 0));
    set(leader, then);
    Job job = datedBy(leader);
    LeaderClocks clocks = clocks("self");
    if (seen) {
      clocks.see(JobTable.EMPTY.with(new JobEntry(job.toBuilder().setTimestamp(1).build())));
    }

    set(jumps, to);
    clocks.see(JobTable.EMPTY.with(new JobEntry(job.toBuilder().setTimestamp(1).build())));

    assertThat(clocks.local(job).getTurn()).isEqualTo(turn + ahead.get("self") * 1_000);
  }
}
