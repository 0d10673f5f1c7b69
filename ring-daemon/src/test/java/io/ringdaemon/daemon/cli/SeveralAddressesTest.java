package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.TwoAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands connect with the code of the client library. */
@Tag("slow")
class SeveralAddressesTest {
  @Test
  void aCommandTriesAllAddressesOfItsUrl(@TempDir Path folder) throws Exception {
    HttpServer second =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    second.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(502, -1);
          exchange.close();
        });
    second.start();
    try {
      String url = "http://" + TwoAddresses.HOST + ":" + second.getAddress().getPort();

      assertThat(TwoAddresses.run(SeveralAddressesTest.class, folder, url))
          .contains("answered with status 502");
    } finally {
      second.stop(0);
    }
  }

  /** In a process of its own. */
  public static void main(String[] args) {
    Main.main(new String[] {"members", "--url=" + args[0]});
  }
}
