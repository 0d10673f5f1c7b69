package io.ringdaemon.daemon.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.client.internal.AccessToken;
import io.ringdaemon.client.internal.ClientKind;
import io.ringdaemon.client.internal.DaemonFinder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CredentialTest {
  @TempDir Path dir;

  private AccessToken of(String url) throws IOException {
    var finder = new DaemonFinder(ClientKind.COMMAND, Map.of("RING_DAEMON_URL", url), dir);
    finder.preferOperatorToken();
    return finder.find().get(0).token();
  }

  @Test
  void theFirstTokenThatCanBeReadGoesOnlyToThisHostsDaemon() throws IOException {
    Files.writeString(dir.resolve("worker.token"), "w\n");
    assertThat(of("").header()).isEqualTo("Bearer w");

    Files.writeString(dir.resolve("operator.token"), "o\n");
    for (String url : List.of("", "https://127.0.0.1:7980/", "localhost:7980")) {
      assertThat(of(url).header()).isEqualTo("Bearer o");
    }
    for (String url :
        List.of(
            "10.0.0.5:7980", "127.0.0.1:7981", "localhost:7980/x", "localhost:7980@example.org")) {
      assertThat(of(url).header()).isEmpty();
    }
  }

  @Test
  void aNewTokenIsUsedAfterARefusalOrOnceTheDaemonCanKnowIt() throws IOException {
    Path file = Files.writeString(dir.resolve("worker.token"), "first");
    AccessToken credential = AccessToken.from(file);
    assertThat(credential.hasReplaced("Bearer first")).isFalse();

    Files.setLastModifiedTime(
        Files.writeString(file, "second"), FileTime.from(100_000, TimeUnit.DAYS));
    assertThat(credential.header()).isEqualTo("Bearer first");
    assertThat(credential.hasReplaced("Bearer first")).isTrue();
    assertThat(credential.header()).isEqualTo("Bearer second");

    Files.setLastModifiedTime(Files.writeString(file, "third"), FileTime.fromMillis(0));
    assertThat(credential.header()).isEqualTo("Bearer third");

    Files.writeString(file, "");
    assertThat(credential.hasReplaced("Bearer third")).isFalse();
  }

  @Test
  void aUserWithoutATokenIsToldTheGroupIfThereIsOne() throws IOException {
    AccessToken token = of("");
    assertThat(Credential.advice(401, token, dir)).contains("--token-file");

    // Root can read every file, so the worker's token is in a directory that the finder doesn't
    // use.
    Path withGroup = Files.createDirectory(dir.resolve("other"));
    Files.writeString(withGroup.resolve("worker.token"), "w\n");
    assertThat(Credential.advice(401, token, withGroup))
        .contains("usermod -aG ring-daemon-workers");

    Files.writeString(dir.resolve("worker.token"), "w\n");
    assertThat(Credential.advice(403, of(""), dir)).isEqualTo("Run this as root.");
  }
}
