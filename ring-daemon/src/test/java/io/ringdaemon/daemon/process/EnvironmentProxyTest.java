package io.ringdaemon.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EnvironmentProxyTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "https://chat.example/x      |                         | true",
        "http://chat.example/x       |                         | false",
        "https://127.0.0.2/x         |                         | false",
        "https://[::1]:8443/x        |                         | false",
        "https://localhost/x         |                         | false",
        "https://chat.example/x      | *                       | false",
        "https://CHAT.example/x      | other, .example         | false",
        "https://chat.example/x      | *.example               | false",
        "https://badexample/x        | example                 | true",
        "https://chat.example:8443/x | chat.example:8443       | false",
        "https://chat.example:8443/x | chat.example:443        | true",
        "https://10.1.2.3/x          | 192.168.0.0/16,10.0.0.0/8 | false",
        "https://11.1.2.3/x          | 10.0.0.0/8              | true"
      })
  void httpsProxyCountsUnlessTheHostIsExempt(URI url, String exempt, boolean proxied) {
    var proxy =
        new EnvironmentProxy(
            Map.of("HTTPS_PROXY", "proxy:3128", "no_proxy", Objects.toString(exempt, "")));

    assertThat(proxy.of(url).isPresent()).isEqualTo(proxied);
  }

  @Test
  void aPasswordIsSentButNeverShown() {
    URI url = URI.create("https://chat.example/");

    assertThat(new EnvironmentProxy(Map.of("https_proxy", "http://a:b%40@proxy:3128/")).of(url))
        .contains(new EnvironmentProxy.Server("proxy", 3128, Optional.of("Basic YTpiQA==")));
    assertThatThrownBy(
            () -> new EnvironmentProxy(Map.of("https_proxy", "socks5://a:hush@p")).of(url))
        .hasMessageContaining("https_proxy")
        .hasMessageNotContaining("hush");
  }
}
