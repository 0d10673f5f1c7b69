package io.ringdaemon.daemon.local;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.Safety;
import io.ringdaemon.daemon.harness.DaemonLog;
import io.ringdaemon.metrics.Metrics;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JvmLogTest {
  private static void failOnALoop() {
    NettyLoop loop = new NettyLoop(Metrics.noop());
    loop.execute(() -> {
      throw new IllegalStateException("a \"planted\"\nbug");
    });
    CompletableFuture.runAsync(loop::stop, loop).join();
  }

  @Test
  void aFailedTaskOfALoopFailsTheTest() {
    failOnALoop();

    assertThatThrownBy(JvmLog::assertNoException).hasMessageContaining("planted");
  }

  @Test
  void itIsFoundInTheFileOfItsDaemon(@TempDir Path folder) throws Exception {
    Path log = Files.createFile(folder.resolve("one.log"));
    Thread daemon =
        new Thread(() -> {
          JvmLog.redirectTo(log);
          failOnALoop();
        });
    daemon.start();
    daemon.join();

    assertThatThrownBy(() -> DaemonLog.assertNoExceptionBelow(folder))
        .isInstanceOf(Safety.Violation.class)
        .hasMessageContainingAll("one.log", "planted");
  }
}
