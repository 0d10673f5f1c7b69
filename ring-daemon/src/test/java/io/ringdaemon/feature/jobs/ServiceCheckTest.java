package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.console.ManualTicker;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class ServiceCheckTest {
  private final ManualTicker ticker = new ManualTicker();

  @Test
  void eachRunHasItsStartTimeAndAPassedCheckResetsTheFailures() throws IOException {
    AtomicInteger passes = new AtomicInteger(1);
    HttpServer service =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    service.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(passes.getAndDecrement() > 0 ? 200 : 500, -1);
          exchange.close();
        });
    service.start();
    try {
      Duration startTime = Duration.ofSeconds(20);
      var check =
          new ServiceCheck("http://127.0.0.1:" + service.getAddress().getPort(), startTime, ticker);
      var await =
          Awaitility.await()
              .pollInSameThread()
              .pollInterval(Duration.ofMillis(5))
              .atMost(Duration.ofMinutes(1));
      await.until(() -> pollASecondLater(check), Optional::isPresent);

      long restarted = ticker.nanoTime();
      check.restart();
      assertThat(check.failure()).isEmpty();
      await.until(() -> pollASecondLater(check), Optional::isPresent);
      assertThat(ticker.since(restarted)).isGreaterThan(startTime.plusSeconds(1));

      passes.set(Integer.MAX_VALUE);
      await.until(() -> pollASecondLater(check), Optional::isEmpty);
    } finally {
      service.stop(0);
    }
  }

  private Optional<String> pollASecondLater(ServiceCheck check) {
    ticker.pause(Duration.ofSeconds(1));
    return check.poll();
  }
}
