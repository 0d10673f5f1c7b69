package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class StartFailureTest {
  @Test
  void failuresSpeakForThemselvesInOneLine() {
    assertThat(StartFailure.line(new IllegalStateException("data_dir x is locked\n  by pid 7")))
        .isEqualTo("Can't start: data_dir x is locked by pid 7");
    assertThat(StartFailure.line(new IllegalStateException()))
        .isEqualTo("Can't start: java.lang.IllegalStateException");
  }

  @Test
  void whatOnlyWrapsAnotherFailureIsLeftOut() {
    assertThat(
            StartFailure.line(
                new CompletionException(new UncheckedIOException(new IOException("disk full")))))
        .isEqualTo("Can't start: disk full");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aTakenPortIsNamedWithItsProgram() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String message =
          "cannot listen on [::1]:%d (Address already in use)".formatted(taken.getLocalPort());
      assertThat(StartFailure.line(new IllegalStateException(message)))
          .endsWith("is used by java (process " + ProcessHandle.current().pid() + ")");
    }
  }
}
