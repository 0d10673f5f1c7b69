package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.job.JobEntry;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.proto.Job;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EventSearchTest {
  private final EventSearch search = new EventSearch();
  private final List<String> checked = new ArrayList<>();
  private JobTable table = JobTable.EMPTY;

  @BeforeEach
  void fill() {
    for (int number = 0; number < 2_000; number++) {
      table = table.with(new JobEntry(job(number, 1)));
    }
  }

  private static Job job(int number, long index) {
    return Job.newBuilder()
        .setName("%04d".formatted(number))
        .setIndex(index)
        .setTimestamp(1)
        .build();
  }

  private List<String> next(String withEvent) {
    checked.clear();
    return search.next(
        table,
        name -> {
          checked.add(name);
          return Optional.of(name).filter(withEvent::equals);
        });
  }

  @Test
  void aChangedJobIsCheckedAtOnceAndUntilItHasNoEvent() {
    assertThat(next("none")).isEmpty();
    table = table.with(new JobEntry(job(1_999, 2)));

    assertThat(next("1999")).containsExactly("1999");
    assertThat(next("1999")).containsExactly("1999");
    assertThat(checked).hasSize(501);
  }

  @Test
  void eachOtherJobIsCheckedInTurn() {
    assertThat(next("none")).isEmpty();
    for (int round = 1; round < 4; round++) {
      assertThat(next("0000")).isEmpty();
    }
    assertThat(next("0000")).containsExactly("0000");
  }
}
