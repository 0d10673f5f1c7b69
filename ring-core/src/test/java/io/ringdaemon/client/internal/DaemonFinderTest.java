package io.ringdaemon.client.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Which daemon gets which token. Nothing here connects. */
class DaemonFinderTest {
  private final Map<String, String> variables = new HashMap<>();

  @TempDir Path folder;

  private DaemonAddress find(String... urls) throws IOException {
    DaemonFinder finder = new DaemonFinder(ClientKind.APPLICATION, variables, folder);
    List.of(urls).forEach(finder::daemon);
    return finder.find().get(0);
  }

  private String file(String name, String text) throws IOException {
    return Files.writeString(folder.resolve(name), text).toString();
  }

  @ParameterizedTest
  @CsvSource({
    "'', http://127.0.0.1:7980",
    "ring.example:81, http://ring.example:81",
    "HTTPS://[::1]:81, https://[::1]:81"
  })
  void theUrlComesFromTheEnvironment(String value, String url) throws IOException {
    variables.put("RING_DAEMON_URL", value);
    assertThat(find()).hasToString(url);
    assertThat(find("http://other.example")).hasToString("http://other.example");
  }

  static Stream<String> urls() throws IOException {
    try (InputStream in = DaemonFinderTest.class.getResourceAsStream("/client/urls.txt")) {
      String text = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
      return text.lines().filter(line -> !line.isBlank() && !line.startsWith("#"));
    }
  }

  @ParameterizedTest
  @MethodSource("urls")
  void aUrlMeansTheSameInAllLanguages(String line) throws IOException {
    int end = line.lastIndexOf("\" = ");
    String expected = line.substring(end + 4);
    variables.put("RING_DAEMON_URL", line.substring(1, end).translateEscapes());
    if (expected.equals("refused")) {
      assertThatThrownBy(this::find)
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageNotContaining("sesame")
          .hasNoCause();
      return;
    }
    DaemonUrl url = find().url();
    assertThat(
            String.join(
                " ",
                url.secured() ? "https" : "http",
                url.host().toLowerCase(Locale.ROOT),
                Integer.toString(url.port()),
                url.path().isEmpty() ? "-" : url.path()))
        .isEqualTo(expected);
    assertThat(url.toString()).doesNotContain("sesame");
  }

  @Test
  void theWorkersTokenIsPreferredAndMayAppearLater() throws IOException {
    AccessToken token = find().token();
    assertThat(token.header()).isEmpty();
    file("operator.token", "boss\n");
    assertThat(find().token().header()).isEqualTo("Bearer boss");
    file("worker.token", "worker\n");
    assertThat(token.hasReplaced("")).isTrue();
    assertThat(token.header()).isEqualTo("Bearer worker");
  }

  @ParameterizedTest
  @CsvSource({
    "http://127.0.0.1:7980, default, env",
    "https://LOCALHOST:7980/, default, env",
    "http://127.0.0.1:7981, '', env",
    "http://[::1]:7980, '', env",
    "https://ring.example:443/, '', env",
    "http://ring.example:443, '', ''",
    "https://ring.example:7980, '', ''",
    "http://127.0.0.1.example:7980, '', ''",
    "http://[2001:db8::1]:7980, '', ''"
  })
  void aTokenGoesOnlyToTheDaemonsThatItIsMeantFor(String url, String byDefault, String byVariable)
      throws IOException {
    file("worker.token", "default");
    variables.put("RING_DAEMON_URL", "https://ring.example");
    assertThat(find(url).token().header().replace("Bearer ", "")).isEqualTo(byDefault);
    variables.put("RING_DAEMON_TOKEN_FILE", file("token", "env"));
    assertThat(find(url).token().header().replace("Bearer ", "")).isEqualTo(byVariable);
  }

  @Test
  void theProgramsTokenWins() throws IOException {
    variables.put("RING_DAEMON_TOKEN_FILE", folder.resolve("missing").toString());
    DaemonFinder finder = new DaemonFinder(ClientKind.APPLICATION, variables, folder);
    finder.token("own");
    assertThat(finder.find().get(0).token().header()).isEqualTo("Bearer own");
    assertThatThrownBy(() -> finder.token("two\nlines")).hasMessageContaining("one line");
  }

  @ParameterizedTest
  @CsvSource({"http://127.0.0.2:1, true", "http://[::1]:1, true", "http://ring.example:1, false"})
  void onlyADaemonOnLoopbackCanDemandTls(String url, boolean can) throws IOException {
    assertThat(find(url).upgrade()).isEqualTo(can);
  }

  @ParameterizedTest
  @CsvSource({"RING_DAEMON_TOKEN_FILE", "RING_DAEMON_CA_FILE"})
  void aFileThatCanNotBeUsedIsNamed(String variable) throws IOException {
    for (String file :
        List.of(folder + "/missing", folder.toString(), file("empty", ""), file("odd", "a\nb"))) {
      variables.put(variable, file);
      assertThatThrownBy(this::find).isInstanceOf(IOException.class).hasMessageContaining(file);
    }
  }

  @Test
  void invalidVariablesAreNamed() {
    variables.put("RING_DAEMON_URL", "ftp://ring.example");
    assertThatThrownBy(this::find).hasMessageContaining("RING_DAEMON_URL");
    variables.put("RING_DAEMON_CERT_FILE", "cert.pem");
    assertThatThrownBy(this::find).hasMessageContaining("RING_DAEMON_KEY_FILE together");
  }
}
