package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.work.Moment;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ServiceCheckTest {
  /** Takes ten seconds, because the check runs once a second. */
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
      Duration startTime = Duration.ofMillis(2_600);
      var check = new ServiceCheck("http://127.0.0.1:" + service.getAddress().getPort(), startTime);
      var await = Awaitility.await().pollInSameThread().atMost(Duration.ofMinutes(1));
      await.until(check::poll, Optional::isPresent);

      Moment restarted = Moment.now();
      check.restart();
      assertThat(check.failure()).isEmpty();
      await.until(check::poll, Optional::isPresent);
      assertThat(restarted.age()).isGreaterThan(startTime.plusSeconds(1));

      passes.set(Integer.MAX_VALUE);
      await.until(check::poll, Optional::isEmpty);
    } finally {
      service.stop(0);
    }
  }
}
