package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.process.BoundedRun;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StartFailureTest {
  @Test
  void failuresSpeakForThemselvesInOneLine() {
    assertThat(
            StartFailure.line(new IllegalStateException("data_dir x is locked\n  by pid 7"), 7946))
        .isEqualTo("Can't start: data_dir x is locked by pid 7");
    assertThat(StartFailure.line(new IllegalStateException(), 7946))
        .isEqualTo("Can't start: java.lang.IllegalStateException");
  }

  @Test
  void whatOnlyWrapsAnotherFailureIsLeftOut() {
    assertThat(
            StartFailure.line(
                new CompletionException(new UncheckedIOException(new IOException("disk full"))),
                7946))
        .isEqualTo("Can't start: disk full");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--bind=127.0.0.1:%d --http=127.0.0.1:0",
        "--bind=127.0.0.1:0 --http=127.0.0.1:%d",
        "--bind=127.0.0.1:0 --http=127.0.0.1:0 --set=dns.listen_port=%d"
      })
  @EnabledOnOs(OS.LINUX)
  @Tag("slow")
  void aTakenPortIsNamedWithItsProgram(String options, @TempDir Path folder) throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      List<String> command =
          new ArrayList<>(
              List.of(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-XX:TieredStopAtLevel=1",
                  "-cp",
                  System.getProperty("java.class.path"),
                  Main.class.getName(),
                  "run",
                  "--set=data_dir=" + folder));
      command.addAll(List.of(options.formatted(taken.getLocalPort()).split(" ")));

      assertThat(BoundedRun.run(command, Map.of(), Duration.ofMinutes(2)).output())
          .contains(
              "Port %d is used by java (process %d)"
                  .formatted(taken.getLocalPort(), ProcessHandle.current().pid()));
    }
  }
}
