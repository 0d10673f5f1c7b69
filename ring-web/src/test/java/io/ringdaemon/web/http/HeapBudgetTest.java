package io.ringdaemon.web.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class HeapBudgetTest {
  private long live = 90;
  private long measured = 90;
  private long now;
  private final HeapBudget budget =
      new HeapBudget(100, () -> measured, () -> measured = live, () -> now);

  @Test
  void itRefusesWhatDoesNotFitAndFindsFreedMemoryEveryTenSeconds() {
    assertThat(budget.hasRoom(10)).isTrue();
    assertThat(budget.hasRoom(11)).isFalse();

    live = 50;
    assertThat(budget.hasRoom(11)).isFalse();
    now += Duration.ofSeconds(10).toNanos();
    assertThat(budget.hasRoom(11)).isTrue();
  }

  @Test
  void aRefusalSaysWhenToTryAgain() {
    assertThatThrownBy(() -> HeapBudget.require(Runtime.getRuntime().maxMemory()))
        .isInstanceOfSatisfying(
            HttpProblem.class,
            problem -> {
              assertThat(problem.status()).isEqualTo(503);
              assertThat(problem.headers()).containsKey("Retry-After");
            });
  }
}
