package io.ringdaemon.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.URI;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HttpCallTest {
  @ParameterizedTest
  @CsvSource({
    "12, 12",
    "'Sun, 27 Dec 2026 12:01:00 GMT', 60",
    "'Sun, 27 Dec 2026 11:00:00 GMT', 0",
    "-1, 0",
    "soon, 0",
    "'', 0"
  })
  void retryAfterHasSecondsOrADate(String header, long seconds) {
    assertThat(RetryAfter.parse(header, Instant.parse("2026-12-27T12:00:00Z"))).hasSeconds(seconds);
  }

  @ParameterizedTest
  @CsvSource({"http://a_b/x, a_b, -1", "http://a_b.c:81, a_b.c, 81", "https://a-b:82/, a-b, 82"})
  void aUrlHasAHostAndAPort(URI url, String host, int port) {
    assertThat(HttpUrl.of(url)).isEqualTo(new HttpUrl(url, host, port));
  }

  @ParameterizedTest
  @CsvSource({"https://a_b", "http://u:p@a_b", "http://a_b:x", "http://a..b", "ftp://a", "/a_b"})
  void otherUrlsAreRefused(URI url) {
    assertThatIllegalArgumentException().isThrownBy(() -> HttpUrl.of(url));
  }

  /** The JDK's client wraps each failure to connect in a ConnectException. */
  @Test
  void aFailureToConnectIsNamedByItsCause() {
    assertThat(
            Stream.of(
                    new UnresolvedAddressException(),
                    new NoRouteToHostException("No route to host"),
                    new ConnectException("Connection refused"))
                .map(cause ->
                    HttpCall.describe(new ConnectException().initCause(cause), Duration.ZERO)))
        .containsExactly("no such host", "no route to host", "connection refused");
  }
}
