package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class VersionNumbersTest {
  private final VersionNumbers versions = new VersionNumbers(10);

  @Test
  void aNumberThatWasNeverCommittedIsNotUsedAgain() {
    long byAClockThatWasAhead = 9_000;

    assertThat(versions.next("a", byAClockThatWasAhead, 5_000)).isEqualTo(9_001);
    assertThat(versions.next("a", byAClockThatWasAhead, 5_001)).isEqualTo(9_002);
    assertThat(versions.next("b", 0, 5_002)).isEqualTo(5_002);
  }
}
