package io.ringdaemon.feature.workers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.feature.elections.Candidates;
import io.ringdaemon.feature.pools.PoolWorkers;
import io.ringdaemon.gossip.mesh.peers.ClusterLabel;
import io.ringdaemon.proto.PoolRenewal;
import java.time.Duration;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The address of a worker has other rules than that of a registration: see RegistrationBodyTest.
 */
class RenewalBodyTest {
  private static PoolRenewal read(WorkerKind kind, String fields) {
    String json = ("{'incarnation': 'i', " + fields + "}").replace('\'', '"');
    return RenewalBody.read(
        kind, "w", json, () -> "192.0.2.1", Duration.ZERO, new ClusterLabel("production", true));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'port': 9000                       | 192.0.2.1:9000
          'port': '9000'                     | 192.0.2.1:9000
          'port': null, 'address': ''        | ``
          'address': 'web'                   | web
          'address': '0.0.0.0', 'port': 80   | 0.0.0.0:80
          'address': '[::1]', 'port': 80     | [::1]:80
          """)
  void anAddressIsAccepted(String fields, String address) {
    assertThat(read(new PoolWorkers(), fields).getWorker().getAddress()).isEqualTo(address);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'address': 'web:80'                | give the port in
          'port': 0                          | from 1 to 65535
          'port': 80.5                       | from 1 to 65535
          'max': '3'                         | a whole number
          'seen': -1                         | isn't negative
          'lease': [5]                       | from 5s to 10m
          'instance': 'a'                    | Unknown field
          'fallback': 'host-1'               | of the last answer
          """)
  void aRefusalSaysWhatToUse(String fields, String message) {
    assertThatThrownBy(() -> read(new PoolWorkers(), fields)).hasMessageContaining(message);
  }

  @Test
  void throughAStandInAWorkerKeepsItsOwnHost() {
    String host = new OwnHost("rack/7", "[fd00::5]:80", true, "production").text();

    PoolRenewal renewal = read(new PoolWorkers(), "'port': 80, 'fallback': '" + host + "'");

    assertThat(WorkerApi.standsIn(renewal)).isTrue();
    assertThat(renewal.getWorker().getNode()).isEqualTo("rack/7");
    assertThat(renewal.getWorker().getAddress()).isEqualTo("[fd00::5]:80");
    assertThat(renewal.getWorker().getDrained()).isTrue();
  }

  @Test
  void zeroAndLargeNumbersAreAcceptedAndACandidateMayNameItsInstance() {
    PoolRenewal renewal =
        read(new Candidates(), "'max': 0, 'seen': 1800000000000, 'stopTime': 0, 'instance': 'a'");
    assertThat(renewal.getSeen()).isEqualTo(1_800_000_000_000L);
    assertThat(renewal.getWorker().hasMax()).isTrue();
    assertThat(renewal.getWorker().getStopTime()).isZero();
    assertThat(renewal.getWorker().getInstance()).isEqualTo("a");
  }

  @ParameterizedTest
  @CsvSource({
    "production, true, true",
    "staging/ü, false, true",
    "staging/ü, true, false",
    "'', true, false"
  })
  void aStandInRefusesOnlyALabelThatDiffersWhileLabelsAreVerified(
      String theirs, boolean verified, boolean accepted) {
    String host = new OwnHost("one", "", false, theirs).text();
    String body = "{\"incarnation\": \"i\", \"fallback\": \"" + host + "\"}";
    Supplier<PoolRenewal> renewal =
        () ->
            RenewalBody.read(
                new Candidates(),
                "w",
                body,
                () -> "",
                Duration.ZERO,
                new ClusterLabel("production", verified));

    if (accepted) {
      assertThat(renewal.get().getWorker().getNode()).isEqualTo("one");
    } else {
      assertThatThrownBy(renewal::get)
          .hasMessageContainingAll(
              "\"production\"", '"' + theirs + '"', "pools.fallback_urls on one");
    }
  }
}
