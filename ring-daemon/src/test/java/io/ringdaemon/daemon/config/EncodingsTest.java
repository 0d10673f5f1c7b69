package io.ringdaemon.daemon.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.client.internal.AccessToken;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Configurations and secrets are read as UTF-8, or as their byte order mark says. */
class EncodingsTest {
  @TempDir Path folder;

  private Path file(String text, String charset) throws IOException {
    return Files.writeString(folder.resolve("file"), text, Charset.forName(charset));
  }

  private static String dataDir(Path config) {
    return ConfigFile.read(config, false, Map.of()).options().path("data_dir").asString();
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void aByteOrderMarkCounts(String charset) throws IOException {
    assertThat(Secret.read(file("\uFEFFhasło-Łódź", charset))).isEqualTo("hasło-Łódź");
    assertThat(dataDir(file("\uFEFFdata_dir: Łódź\r\n", charset))).isEqualTo("Łódź");
    assertThat(AccessToken.from(file("\uFEFFtoken\r\n", charset)).header())
        .isEqualTo("Bearer token");
  }

  @ParameterizedTest
  @ValueSource(strings = {"windows-1250", "IBM852", "UTF-16LE", "UTF-16BE"})
  void otherFilesAreRefusedWithTheWayToSaveThem(String charset) throws IOException {
    Path file = file("data_dir: Łąka\n", charset);

    assertThatThrownBy(() -> Secret.read(file))
        .hasMessageContainingAll(file.toString(), "save it as UTF-8");
    assertThatThrownBy(() -> dataDir(file))
        .hasMessageContainingAll(file.toString(), "save it as UTF-8");
    assertThatThrownBy(() -> AccessToken.from(file)).hasMessageContaining("saved as UTF-8");
  }

  @Test
  void charactersThatCameWithACopyAreStillLeftOut() throws IOException {
    assertThat(Secret.read(file("\uFEFF\u00A0pä\u00A0ss\u200B", "UTF-8"))).isEqualTo("pä\u00A0ss");
    assertThat(dataDir(file("data_dir:\u00A0x\t# a tab\n", "UTF-8"))).isEqualTo("x");
    assertThat(Secret.read(file("", "UTF-8"))).isEmpty();
  }
}
