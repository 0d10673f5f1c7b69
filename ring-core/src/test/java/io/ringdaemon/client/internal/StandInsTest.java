package io.ringdaemon.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StandInsTest {
  @ParameterizedTest
  @CsvSource({
    "http://own,  http://other,  true",
    "http://own,  https://other, true",
    "https://own, https://other, true",
    "https://own, http://other,  false",
    "https://own, other,         false",
    "http://own,  '',            false",
    "http://own,  ftp://other,   false"
  })
  void aStandInHasTheOwnTokenAndNeverLessEncryption(String own, String other, boolean isUsed) {
    AccessToken token = AccessToken.of("secret");
    var address =
        new DaemonAddress(
            ClientKind.APPLICATION, DaemonUrl.parse(own).orElseThrow(), token, Optional.empty());

    assertThat(address.standIn(other).map(DaemonAddress::token))
        .isEqualTo(isUsed ? Optional.of(token) : Optional.empty());
  }
}
