package io.ringdaemon.daemon.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.client.internal.DaemonUrl;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DaemonUrlTest {
  @ParameterizedTest
  @CsvSource({
    "ring-1:7980, http://ring-1:7980, ring-1, 7980",
    "http://stack_ring/rings/, http://stack_ring/rings, stack_ring, 80",
    "https://[::1]:7981, https://[::1]:7981, ::1, 7981",
    "http://ring-1/@team, http://ring-1/@team, ring-1, 80",
    "http://office:sesame@ring-1/a, http://ring-1/a, ring-1, 80",
    "office:ses@me#?@stack_ring:1, http://stack_ring:1, stack_ring, 1"
  })
  void aUrlHasAHostAndAPortButNoPassword(String text, String shown, String host, int port) {
    DaemonUrl url = DaemonOptions.find(DaemonOptions.finder(text)).url();

    assertThat(url).hasToString(shown);
    assertThat(url.host()).isEqualTo(host);
    assertThat(url.port()).isEqualTo(port);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ftp://office:sesame@ring-1",
        "http://office:open/sesame@ring-1",
        "http://office:12/sesame@ring-1",
        "office:sesame@ring 1",
        "http://ring-1/?token=sesame",
        "http://ring-1:65536"
      })
  void anInvalidUrlIsRefusedWithoutItsSecrets(String text) {
    assertThatThrownBy(() -> DaemonOptions.finder(text))
        .hasMessageStartingWith("Invalid --url")
        .hasMessageNotContaining("sesame");
  }
}
