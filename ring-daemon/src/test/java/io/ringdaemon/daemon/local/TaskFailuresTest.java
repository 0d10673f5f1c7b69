package io.ringdaemon.daemon.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.metrics.Metrics;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TaskFailuresTest {
  private long now;

  @BeforeEach
  void allowIt() {
    JvmLog.allow(new IllegalAccessError("another loader"));
  }

  private static void fail() {
    throw new IllegalAccessError("another loader");
  }

  @Test
  void anErrorDoesNotEndARepeatedTaskAndIsShownForAWhile() {
    TaskFailures failures = new TaskFailures(() -> now);

    failures.guarded("the check", TaskFailuresTest::fail).run();
    now += TaskFailures.SHOWN.toNanos() - 1;
    assertThat(failures.recent())
        .contains("the check failed with java.lang.IllegalAccessError: another loader");

    now++;
    assertThat(failures.recent()).isEmpty();
  }

  @Test
  void theLoopShowsATimerThatHasFailed() {
    NettyLoop loop = new NettyLoop(Metrics.noop());
    try {
      loop.after(Duration.ZERO, TaskFailuresTest::fail);
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> loop.recentFailure().isPresent());
    } finally {
      loop.stop();
    }
  }
}
