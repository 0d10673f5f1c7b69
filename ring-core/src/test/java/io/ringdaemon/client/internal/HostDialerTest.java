package io.ringdaemon.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostDialerTest {
  /** Each turn is the number of an address, and its share in seconds or the rest of the time. */
  @ParameterizedTest
  @CsvSource({
    "1, 10, true, 1:rest",
    "2, 2, false, 1:1 2:rest",
    "2, 2, true, 1:1 2:1 1:rest",
    "3, 60, true, 1:3 2:3 3:3 1:rest"
  })
  void theAddressesShareTheTimeAndTheFirstSlowOneGetsTheRest(
      int count, int seconds, boolean areSlow, String expected) throws UnknownHostException {
    List<InetAddress> addresses = new ArrayList<>();
    for (byte last = 1; last <= count; last++) {
      addresses.add(InetAddress.getByAddress(new byte[] {127, 0, 0, last}));
    }
    var dialer = new HostDialer(addresses, Duration.ofSeconds(seconds));
    List<String> turns = new ArrayList<>();
    do {
      String time = dialer.share().map(it -> Long.toString(it.toSeconds())).orElse("rest");
      turns.add(dialer.address().getAddress()[3] + ":" + time);
    } while (dialer.moveOn(areSlow));

    assertThat(String.join(" ", turns)).isEqualTo(expected);
  }
}
