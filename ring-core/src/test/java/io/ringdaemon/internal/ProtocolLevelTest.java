package io.ringdaemon.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ProtocolLevelTest {
  @Test
  void theLevelsAreNumberedInOrderAndReleasedOnesKeepTheirNumbers() {
    assertThat(ProtocolLevel.values())
        .extracting(ProtocolLevel::number)
        .isEqualTo(LongStream.rangeClosed(1, ProtocolLevel.latest().number()).boxed().toList());
    assertThat(ProtocolLevel.values())
        .startsWith(
            ProtocolLevel.FIRST,
            ProtocolLevel.RESTARTS,
            ProtocolLevel.ABRIDGED_ENTRIES,
            ProtocolLevel.CARETAKERS,
            ProtocolLevel.POOLS,
            ProtocolLevel.STAMPED_VOTERS,
            ProtocolLevel.ELECTIONS_AND_LARGE_POOLS);
  }
}
