package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Leadership.Leader;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class JournalTest {
  @Test
  void anInstanceBecomesTheLeaderOnceInEachEpoch() {
    List<String> log = new ArrayList<>();
    Journal journal = new Journal(event -> log.add(event.text()));
    Optional<Leader> before = Optional.empty();
    for (long epoch : new long[] {7, 0, 7, 8, 7}) {
      Optional<Leader> after = Optional.of(new Leader("a", "", epoch)).filter(any -> epoch > 0);
      journal.leader(before, after, Instant.EPOCH);
      before = after;
    }

    assertThat(log)
        .containsExactly(
            "became the leader (epoch 7)",
            "There is no leader",
            "is still the leader (epoch 7)",
            "became the leader (epoch 8)",
            "is still the leader (epoch 7)");
  }
}
