package io.ringdaemon.lock.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ExecutedIdsTest {
  @Test
  void theOldestAreDroppedAndADeltaKeepsTheRest() {
    ExecutedIds full = ExecutedIds.NONE.with(LongStream.rangeClosed(1, 2_048).boxed().toList());

    ExecutedIds next = full.with(List.of(7_000L, 7_001L));

    assertThat(List.of(full.contains(2), next.contains(2), next.contains(3), next.contains(7_001)))
        .containsExactly(true, false, true, true);
    assertThat(full.overlap(next)).isEqualTo(2_046);
    assertThat(full.keeping(2_046, next.after(2_046)).after(0)).isEqualTo(next.after(0));
    assertThat(next.overlap(full)).isZero();
  }
}
