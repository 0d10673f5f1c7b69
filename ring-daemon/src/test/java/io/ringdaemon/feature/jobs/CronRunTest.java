package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.DaemonOptions;
import io.ringdaemon.daemon.work.LeasedCommand;
import io.ringdaemon.daemon.work.LeasedWork;
import io.ringdaemon.daemon.work.Moment;
import io.ringdaemon.daemon.work.Renewal;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import picocli.CommandLine;

/** When a cron job gives up and with which exit code, and from when a lease counts. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CronRunTest {
  private static final Duration PATIENCE = Duration.ofSeconds(1);
  private static final InetSocketAddress FREE_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  private static final String NO_LEADER = "{\"detail\":\"No leader.\"}";
  private static final String WAITING = "{\"type\":\"/problems/job-waiting\"}";

  @Test
  void withoutADaemonItGivesUpWithExitCode3() throws IOException {
    try (Socket notListening = new Socket()) {
      notListening.bind(FREE_PORT);

      assertGivesUp(notListening.getLocalPort(), 3, "Can't reach");
    }
  }

  @Test
  void withoutALeaderItGivesUpWithExitCode1() throws IOException {
    assertGivesUpWithoutALeader(exchange -> respond(exchange, 503, NO_LEADER));
  }

  @Test
  @Tag("slow")
  void anAnswerToWaitRestartsThePatience() throws IOException {
    AtomicReference<Moment> toldToWait = new AtomicReference<>();

    assertGivesUpWithoutALeader(
        exchange -> {
          if (toldToWait.get() == null) {
            Moment asked = Moment.now();
            Awaitility.await().until(() -> asked.age().compareTo(PATIENCE) > 0);
            toldToWait.set(Moment.now());
            respond(exchange, 409, WAITING);
          } else {
            respond(exchange, 503, NO_LEADER);
          }
        });

    assertThat(toldToWait.get().age()).isGreaterThanOrEqualTo(PATIENCE);
  }

  @Test
  void aLeaseCountsFromBeforeItsRequest() throws IOException {
    AtomicReference<Moment> arrived = new AtomicReference<>();
    HttpServer server = HttpServer.create(FREE_PORT, 0);
    server.createContext(
        "/",
        exchange -> {
          arrived.set(Moment.now());
          respond(exchange, 200, "{\"leaseMillis\":15000}");
        });
    server.start();
    try {
      var job = new JobClient(daemon(server.getAddress().getPort()), "j", "");
      // On a busy machine a request may time out.
      Renewal renewal = Awaitility.await().ignoreExceptions().until(job::renew, Objects::nonNull);

      assertThat(((Renewal.Granted) renewal).asked().nanos()).isLessThan(arrived.get().nanos());
    } finally {
      server.stop(0);
    }
  }

  private static DaemonClient daemon(int port) {
    return CommandLine.populateCommand(new DaemonOptions(), "--url=http://127.0.0.1:" + port)
        .client();
  }

  private static void assertGivesUpWithoutALeader(HttpHandler daemon) throws IOException {
    HttpServer server = HttpServer.create(FREE_PORT, 0);
    server.createContext("/", daemon);
    server.start();
    try {
      assertGivesUp(server.getAddress().getPort(), 1, "No leader.");
    } finally {
      server.stop(0);
    }
  }

  private static void assertGivesUp(int port, int exitCode, String message) {
    var work =
        new LeasedWork(
            LeasedCommand.Kind.CRON,
            List.of("true"),
            LeasedCommand.Grace.CRON,
            new PrintWriter(new StringWriter()));
    var run =
        new CronRun(new JobClient(daemon(port), "j", ""), work, false, CronRun.UNLIMITED, PATIENCE);
    Moment began = Moment.now();

    assertThatThrownBy(run::run)
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining(message)
        .hasFieldOrPropertyWithValue("exitCode", exitCode);
    assertThat(began.age()).isGreaterThanOrEqualTo(PATIENCE);
  }

  private static void respond(HttpExchange exchange, int status, String json) throws IOException {
    byte[] body = json.getBytes(StandardCharsets.UTF_8);
    exchange.getResponseHeaders().set("X-Ring-Daemon", "0.1.0");
    exchange.getResponseHeaders().set("Content-Type", "application/problem+json");
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }
}
