package io.ringdaemon.daemon.harness;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestsTest {
  private static final String COUNTER =
      "ring_daemon_http_requests_total{route=\"%s\",status=\"%d\"} %d.0\n";

  private int runs;

  /**
   * Runs a command that fails twice, while the daemon counts an answer of this route and status
   * each time.
   */
  private String runBeside(String route, int status) throws Exception {
    return Requests.run(
        () -> COUNTER.formatted(route, status, runs), () -> ++runs < 3 ? "1 failed" : "0 done");
  }

  @ParameterizedTest
  @CsvSource({
    "/api/v1/pools/{pool}, 503",
    "/api/v1/pools/{pool}/workers/{id}/evict, 504",
    "/v1/kv/{key...}, 500"
  })
  @Tag("slow")
  void aCommandIsRepeatedAfterAnUndecidedAnswer(String route, int status) throws Exception {
    assertThat(runBeside(route, status)).isEqualTo("0 done");
  }

  @Test
  void overloadIsNotRepeated() throws Exception {
    String overload = "ring_daemon_loop_refused_requests_total{lane=\"operations\"} %d.0\n";
    String result =
        Requests.run(
            () -> COUNTER.formatted("/api/v1/pools/{pool}", 503, runs) + overload.formatted(runs),
            () -> ++runs < 3 ? "1 failed" : "0 done");

    assertThat(result).isEqualTo("1 failed");
  }

  @ParameterizedTest
  @CsvSource({
    "/api/v1/pools, 500",
    "/api/v1/pools, 422",
    "/ready, 503",
    "/api/v1/pools/{pool}/workers/{id}, 503",
    "/api/v1/jobs/{job}/renew, 503"
  })
  void noOtherFailureIsRepeated(String route, int status) throws Exception {
    assertThat(runBeside(route, status)).isEqualTo("1 failed");
  }
}
