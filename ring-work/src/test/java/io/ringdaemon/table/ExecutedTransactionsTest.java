package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ExecutedTransactionsTest {
  private final ExecutedTransactions executed = new ExecutedTransactions();

  @Test
  void theLatestAreKnown() {
    for (long id = 1; id <= ExecutedTransactions.MAX + 1; id++) {
      executed.add(100 + id, id);
    }
    assertThat(executed.contains(1)).isFalse();
    assertThat(executed.contains(2)).isTrue();
    assertThat(executed.all()).hasSize(ExecutedTransactions.MAX);
  }

  @Test
  void commandsWithoutIdAreNeverTakenForExecuted() {
    executed.add(1, 0);
    assertThat(executed.contains(0)).isFalse();
  }
}
