package io.ringdaemon.feature.registrations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.registration.RegistrationRequest;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The address of a registration has other rules than that of a worker: see RenewalBodyTest. */
class RegistrationBodyTest {
  private static RegistrationRequest read(String fields) {
    String json = ("{'incarnation': 'i', " + fields + "}").replace('\'', '"');
    return RegistrationBody.read(
        "app", "a", json, new RegistrationBody.Defaults("192.0.2.1", ""), Instant.EPOCH);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'port': 9000                       | 192.0.2.1:9000
          'port': '9000'                     | 192.0.2.1:9000
          'port': null, 'address': ''        | 192.0.2.1
          'address': 'web'                   | web
          'address': 'web:80'                | web:80
          'address': 'web:80', 'port': 80    | web:80
          'address': '[::1]', 'port': 80     | [::1]:80
          """)
  void anAddressIsAccepted(String fields, String address) {
    assertThat(read(fields).address()).isEqualTo(address);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'address': '0.0.0.0'               | at which other hosts reach
          'address': '::'                    | at which other hosts reach
          'address': 'web:80', 'port': 81    | a host without a port
          'port': 0                          | from 1 to 65535
          'port': '65536'                    | from 1 to 65535
          'port': 80.5                       | from 1 to 65535
          'ttl': [5]                         | from 1s to 10m
          'zone': 1                          | use a text
          'lease': 5                         | Unknown field
          """)
  void aRefusalSaysWhatToUse(String fields, String message) {
    assertThatThrownBy(() -> read(fields)).hasMessageContaining(message);
  }

  @Test
  void numbersMayBeInQuotesAndDurationsWithoutAUnit() {
    assertThat(read("'weight': '3', 'replicas': '2', 'ttl': 1.5"))
        .isEqualTo(read("'weight': 3, 'replicas': 2, 'ttl': '1500ms'"))
        .isNotEqualTo(read("'ttl': 1.5"));
  }
}
