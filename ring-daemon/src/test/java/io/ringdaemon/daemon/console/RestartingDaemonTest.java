package io.ringdaemon.daemon.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.Outcome;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands wait for a daemon that is restarting, and never repeat what may have been applied. */
@Timeout(120)
class RestartingDaemonTest {
  private static final String LEAVE = "POST /api/v1/leave";
  private static final String STARTING = "{'detail':'this daemon is starting'}";
  private static final String LOADING = "{'type':'/problems/starting','detail':'Starting up.'}";

  private final FakeDaemon daemon = new FakeDaemon();
  private final ManualTicker ticker = new ManualTicker();

  @AfterEach
  void stop() {
    daemon.close();
  }

  private Outcome run(String command, String timeout) {
    return Outcome.of(ticker, command, "--url=" + daemon.url(), "--request-timeout=" + timeout);
  }

  private static DaemonClient patient(String url) {
    return new DaemonClient(
        DaemonOptions.find(DaemonOptions.finder(url)),
        Patience.of(Duration.ofHours(1)),
        Ticker.SYSTEM);
  }

  @Test
  void aCommandWaitsUntilTheDaemonListens() throws Exception {
    int port = FreePorts.one();
    var answer = new FutureTask<>(() -> patient("http://127.0.0.1:" + port).get("/any"));
    var command = new Thread(answer);
    command.setDaemon(true);
    command.start();
    Awaitility.await("it pauses after a refusal")
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            command.getState() == Thread.State.TIMED_WAITING
                && LockSupport.getBlocker(command) == null);
    try (var late = new FakeDaemon(port)) {
      assertThat(answer.get().status()).isEqualTo(404);
      assertThat(late.requests()).containsExactly("GET /any");
    }
  }

  @Test
  void aCommandGivesUpOnAClosedPortAfterFiveSeconds() {
    Outcome outcome = Outcome.of(ticker, "rings", "--url=http://127.0.0.1:" + FreePorts.one());

    assertThat(outcome.err()).contains("connection refused");
    assertThat(ticker.elapsed()).hasSeconds(5);
  }

  @Test
  void aChangeIsSentAgainWhileTheDaemonIsStarting() {
    daemon.answer(LEAVE, 503, STARTING).answer(LEAVE, 503, LOADING).answer(LEAVE, 202, "");
    assertThat(run("leave", "1m").code()).isZero();
    assertThat(daemon.requests()).containsExactly("GET /version", LEAVE, LEAVE, LEAVE, "GET /live");
  }

  @Test
  void aDaemonThatKeepsStartingIsReported() {
    daemon.answer("GET /api/v1/rings", 503, LOADING);
    assertThat(run("rings", "300ms")).isEqualTo(new Outcome(1, "", "ring-daemon: Starting up.\n"));
  }

  @Test
  void aChangeThatFailedForAnotherReasonIsNotRepeated() {
    daemon.answer(LEAVE, 503, "{'detail':'The leader did not answer.'}");
    assertThat(run("leave", "1m").code()).isEqualTo(1);
    assertThat(daemon.requests()).containsOnlyOnce(LEAVE);
  }

  @Test
  void aChangeWhoseConnectionEndsIsNotRepeated() {
    daemon.answer(
        LEAVE,
        202,
        () -> {
          throw new IllegalStateException("the server closes the connection");
        });
    Outcome outcome = run("leave", "1m");
    assertThat(outcome.code()).isEqualTo(3);
    assertThat(outcome.err()).contains("The change may have been made");
    assertThat(daemon.requests()).containsOnlyOnce(LEAVE);
  }

  @Test
  void aLongListWhoseConnectionEndsIsNotRepeated() {
    String put = "PUT /api/v1/pools/cameras";
    daemon.answer("GET /api/v1/pools/cameras", 200, "{}");
    daemon.answer(
        put,
        200,
        () -> {
          throw new IllegalStateException("the server closes the connection");
        });
    Outcome outcome =
        Outcome.of(
            ticker,
            "pool",
            "cameras",
            "--count=2000",
            "--yes",
            "--url=" + daemon.url(),
            "--request-timeout=1m");

    assertThat(outcome.err()).contains("The change may have been made");
    assertThat(daemon.requests()).filteredOn(it -> it.startsWith(put)).hasSize(1);
  }

  @Test
  void aChangeWithoutCredentialsIsExplained() {
    daemon.answer(LEAVE, 401, "{'detail':'The token is unknown.'}");
    assertThat(run("leave", "1m").err()).contains("The token is unknown. See --token-file");
  }

  @Test
  void requestsWithDeadlinesOfTheirOwnDoNotWait() {
    Duration limit = Duration.ofHours(1);
    DaemonClient away = patient("http://127.0.0.1:" + FreePorts.one());
    assertThatThrownBy(() -> away.changeWithin("POST", "/x", limit))
        .hasMessageContaining("refused");
    assertThatThrownBy(() -> away.get("/x", limit)).hasMessageContaining("refused");
    daemon.answer("POST /x", 503, STARTING);
    assertThat(patient(daemon.url()).changeWithin("POST", "/x", limit).status()).isEqualTo(503);
  }

  @ParameterizedTest
  @ValueSource(strings = {"soon", "0s", "-1s", "2h"})
  void anInvalidTimeoutIsWrongUsage(String timeout) {
    Outcome outcome = run("rings", timeout);
    assertThat(outcome.code()).isEqualTo(2);
    assertThat(outcome.err()).contains("Invalid --request-timeout");
  }
}
