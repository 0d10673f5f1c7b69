package io.ringdaemon.daemon.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CredentialTest {
  @TempDir Path dir;

  private Credential of(String url, String... files) {
    return Credential.byDefault(DaemonUrl.parse(url), dir, List.of(files));
  }

  @Test
  void theFirstTokenThatCanBeReadGoesOnlyToThisHostsDaemon() throws IOException {
    Files.writeString(dir.resolve("worker.token"), "w\n");
    assertThat(of("", "operator.token", "worker.token").authorization()).isEqualTo("Bearer w");

    Files.writeString(dir.resolve("operator.token"), "o\n");
    for (String url : List.of("", "https://127.0.0.1:7980/", "localhost:7980")) {
      assertThat(of(url, "operator.token", "worker.token").authorization()).isEqualTo("Bearer o");
    }
    for (String url :
        List.of(
            "10.0.0.5:7980", "127.0.0.1:7981", "localhost:7980/x", "localhost:7980@example.org")) {
      assertThat(of(url, "operator.token").authorization()).isEmpty();
    }
  }

  @Test
  void aNewTokenIsUsedAfterARefusalOrOnceTheDaemonCanKnowIt() throws IOException {
    Path file = Files.writeString(dir.resolve("worker.token"), "first");
    Credential credential = Credential.given(file);
    assertThat(credential.hasReplaced("Bearer first")).isFalse();

    Files.setLastModifiedTime(
        Files.writeString(file, "second"), FileTime.from(100_000, TimeUnit.DAYS));
    assertThat(credential.authorization()).isEqualTo("Bearer first");
    assertThat(credential.hasReplaced("Bearer first")).isTrue();
    assertThat(credential.authorization()).isEqualTo("Bearer second");

    Files.setLastModifiedTime(Files.writeString(file, "third"), FileTime.fromMillis(0));
    assertThat(credential.authorization()).isEqualTo("Bearer third");

    Files.writeString(file, "");
    assertThat(credential.hasReplaced("Bearer third")).isFalse();
  }

  @Test
  void aUserWithoutATokenIsToldTheGroupIfThereIsOne() throws IOException {
    assertThat(of("", "operator.token").advice(401)).contains("--token-file");

    Files.writeString(dir.resolve("worker.token"), "w\n");

    assertThat(of("", "operator.token").advice(401)).contains("usermod -aG ring-daemon-workers");
    assertThat(of("", "worker.token").advice(403)).isEqualTo("Run this as root.");
  }
}
