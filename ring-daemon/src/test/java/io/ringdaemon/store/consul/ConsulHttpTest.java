package io.ringdaemon.store.consul;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.TwoAddresses;
import io.ringdaemon.store.Tls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConsulHttpTest {
  @Test
  @Tag("slow")
  void aHostThatHasMovedIsFoundAfterAFailedRequest(@TempDir Path folder) throws IOException {
    assertThat(TwoAddresses.run(ConsulHttpTest.class, folder, "")).endsWith("found");
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain", "tls"})
  @Tag("slow")
  void theNextAddressOfANameIsUsedAfterAFailedRequest(String kind, @TempDir Path folder)
      throws IOException {
    assertThat(TwoAddresses.run(ConsulHttpTest.class, folder, kind)).endsWith("found");
  }

  /** Neither server answers. With an argument, the name keeps both addresses. */
  public static void main(String[] args) throws IOException {
    try (var moved = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var old = new ServerSocket(moved.getLocalPort(), 1, InetAddress.getByName("127.0.0.2"));
        var http = new ConsulHttp(config(TwoAddresses.HOST + ":" + old.getLocalPort(), args[0]))) {
      if (args[0].isEmpty()) {
        TwoAddresses.moveTo("127.0.0.1");
      }
      keepAsking(http);
      moved.setSoTimeout(30_000);
      moved.accept().close();
      System.out.println("found");
    }
    Runtime.getRuntime().halt(0);
  }

  private static void keepAsking(ConsulHttp http) {
    var _ = http.get("/").whenCompleteAsync((answer, failure) -> keepAsking(http));
  }

  private static ConsulConfig config(String host, String kind) {
    Duration limit = Duration.ofMillis(100);
    Tls tls = new Tls("", "", "", kind.isEmpty() ? "consul.test" : "", true, List.of(), "");
    return new ConsulConfig(
        host,
        "",
        limit,
        limit,
        false,
        ConsulConfig.WatchRate.DEFAULT,
        Optional.of(tls).filter(any -> !kind.equals("plain")));
  }
}
