package io.ringdaemon.feature.registrations;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.checks.Probe;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PublishedPortTest {
  private static final Probe PASSES = limit -> CompletableFuture.completedStage("");

  private static String ask(Probe probe) {
    return probe.ask(Duration.ofSeconds(10)).toCompletableFuture().join();
  }

  @Test
  void aProgramOnLoopbackPassesOnlyIfTheRingShowsThatAddress() throws IOException {
    PublishedPort elsewhere;
    try (var program = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      int port = program.getLocalPort();
      var local = new PublishedPort(() -> "127.0.0.1:" + port);
      assertThat(ask(local.isOpen())).isEmpty();
      assertThat(ask(local.besides(PASSES))).isEmpty();
      assertThat(ask(local.besides(limit -> CompletableFuture.completedStage("status 500"))))
          .isEqualTo("status 500");

      elsewhere = new PublishedPort(() -> "[::1]:" + port);
      assertThat(ask(elsewhere.isOpen()))
          .contains("only on loopback", "[::1]:" + port, "--address=127.0.0.1");
      assertThat(ask(elsewhere.besides(PASSES))).contains("only on loopback");
    }
    assertThat(ask(elsewhere.isOpen())).isNotEmpty().doesNotContain("loopback");
    assertThat(ask(elsewhere.besides(PASSES))).as("it may use UDP").isEmpty();
  }
}
