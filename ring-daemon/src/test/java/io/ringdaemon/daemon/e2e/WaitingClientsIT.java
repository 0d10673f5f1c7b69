package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ten thousand clients of Consul's API wait for a key, and half of them vanish. */
@Tag("slow")
class WaitingClientsIT {
  private static final int CLIENTS = 10_000;
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final byte[] WAIT =
      "GET /v1/kv/leader?index=1 HTTP/1.1\r\nHost: localhost\r\n\r\n"
          .getBytes(StandardCharsets.US_ASCII);

  @TempDir Path folder;

  private static int waiting(DaemonProcess daemon) throws InterruptedException {
    return (int) daemon.metric("ring_daemon_lock_waiting_requests ");
  }

  @Test
  void theyTakeLittleMemoryAndAreAnsweredAndTheVanishedAreForgotten() throws Exception {
    List<Socket> clients = new ArrayList<>();
    try (Cluster cluster = Cluster.of(1, folder, "--set=locks.enabled=true")) {
      cluster.settled(cluster.nodes, SOON);
      DaemonProcess daemon = cluster.nodes.get(0);
      for (int i = 0; i < CLIENTS; i++) {
        Socket client = new Socket(InetAddress.getLoopbackAddress(), daemon.httpPort);
        clients.add(client);
        client.getOutputStream().write(WAIT);
      }
      cluster.until(SOON, "all wait", () -> waiting(daemon) == CLIENTS);
      assertThat(daemon.residentMegabytes()).isLessThan(300);

      List<Socket> vanished = clients.subList(0, CLIENTS / 2);
      for (Socket client : vanished) {
        client.close();
      }
      cluster.until(SOON, "half of them wait", () -> waiting(daemon) == CLIENTS / 2);

      daemon.change("PUT", "/v1/kv/leader", "new");
      for (Socket client : clients.subList(CLIENTS / 2, CLIENTS)) {
        client.setSoTimeout((int) SOON.toMillis());
        assertThat(new String(client.getInputStream().readNBytes(12), StandardCharsets.US_ASCII))
            .isEqualTo("HTTP/1.1 200");
      }
    } finally {
      for (Socket client : clients) {
        client.close();
      }
    }
  }
}
