package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplacedJavaTest {
  @Test
  void aFileThatWasReplacedIsANoticeEvenIfItHasTheSameDate(@TempDir Path home) throws IOException {
    Path modules = Files.createFile(Files.createDirectory(home.resolve("lib")).resolve("modules"));
    ReplacedJava java = new ReplacedJava(home);
    assertThat(java.notice()).isEmpty();

    Path next = Files.copy(modules, home.resolve("next"), StandardCopyOption.COPY_ATTRIBUTES);
    Files.move(next, modules, StandardCopyOption.REPLACE_EXISTING);
    assertThat(java.notice().orElseThrow().isWarning()).isFalse();
  }
}
