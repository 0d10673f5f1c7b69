package io.ringdaemon.daemon.proof;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.http.HttpProblem;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

class CrashReportTest {
  private int attempts;

  private void send(IntFunction<CompletionStage<Boolean>> leader) {
    new CrashReport("a test", () -> leader.apply(++attempts)).send((pause, task) -> task.run());
  }

  @Test
  void itIsRepeatedUntilALeaderHasDecided() {
    send(attempt ->
        switch (attempt) {
          case 1 -> throw new HttpProblem(503, "This host grants no pools.");
          case 2 -> CompletableFuture.failedStage(new IllegalStateException("no leader"));
          default -> CompletableFuture.completedStage(attempt > 3);
        });
    assertThat(attempts).isEqualTo(4);
  }

  @Test
  void itGivesUp() {
    send(attempt -> CompletableFuture.completedStage(false));
    assertThat(attempts).isEqualTo(20);
  }
}
