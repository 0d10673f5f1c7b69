package io.ringdaemon.daemon.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PublicWebhooksTest {
  @ParameterizedTest
  @CsvSource({
    "https://chat.example/hooks/s3cret, rw-r--r--, true",
    "https://chat.example?key=s3cret, rw-r--r--, true",
    "https://chat.example/hooks/s3cret, rw-r-----, false",
    "https://chat.example:8443/, rw-r--r--, false"
  })
  void aPathOrQueryThatEveryUserCanReadIsFound(
      String url, String mode, boolean found, @TempDir Path folder) throws IOException {
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path file = folder.resolve("ring.yaml");
    Files.writeString(file, "jobs: {on_failure: [{webhook: \"%s\"}]}".formatted(url));
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));

    assertThat(PublicWebhooks.notice(file, ConfigSources.of(file).resolve(Map.of())).isPresent())
        .isEqualTo(found);
  }
}
