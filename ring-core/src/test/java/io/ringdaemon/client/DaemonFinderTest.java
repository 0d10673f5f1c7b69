package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which daemon gets which token. Nothing here connects. */
class DaemonFinderTest {
  private final Map<String, String> variables = new HashMap<>();

  @TempDir Path folder;

  private DaemonAddress find(String... urls) throws IOException {
    DaemonFinder finder = new DaemonFinder(variables, folder);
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

  @Test
  void theWorkersTokenIsPreferredAndMayAppearLater() throws IOException {
    AccessToken token = find().token();
    assertThat(token.value()).isEmpty();
    file("operator.token", "boss\n");
    assertThat(find().token().value()).isEqualTo("boss");
    file("worker.token", "worker\n");
    token.readAgain();
    assertThat(token.value()).isEqualTo("worker");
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
    assertThat(find(url).token().value()).isEqualTo(byDefault);
    variables.put("RING_DAEMON_TOKEN_FILE", file("token", "env"));
    assertThat(find(url).token().value()).isEqualTo(byVariable);
  }

  @Test
  void theProgramsTokenWins() throws IOException {
    variables.put("RING_DAEMON_TOKEN_FILE", folder.resolve("missing").toString());
    DaemonFinder finder = new DaemonFinder(variables, folder);
    finder.token("own");
    assertThat(finder.find().get(0).token().value()).isEqualTo("own");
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
