package io.ringdaemon.job;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class KeptErrorsTest {
  @Test
  void keepsTheEndInWholeCharactersThatAreSafeToShow() {
    assertThat(KeptErrors.tail("a\tb\r\n\u001b[2Jc\n")).isEqualTo("a b\n?[2Jc");
    assertThat(KeptErrors.tail("ä".repeat(9_000) + "!")).isEqualTo("ä".repeat(2_047) + "!");
  }

  @Test
  void aJobThatKeepsFailingDisplacesOnlyItsOwnRuns() {
    KeptErrors kept = KeptErrors.EMPTY.with("backup", "h", "disk full");
    for (int i = 0; i < KeptErrors.MAX_RUNS; i++) {
      kept = kept.with("web", "h" + i, "x".repeat(KeptErrors.MAX_BYTES));
    }
    kept = KeptErrors.decode(kept.encode());
    assertThat(kept.of("backup", "h")).isEqualTo("disk full");
    assertThat(kept.of("web", "h0")).isEmpty();
    assertThat(kept.of("web", "h1")).hasSize(KeptErrors.MAX_BYTES);
  }
}
