package io.ringdaemon.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** launcher.sh with another program in place of Java, which prints its environment. */
class LauncherTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  @TempDir Path home;

  @BeforeEach
  void makeJava() throws IOException {
    Path java = Files.createDirectory(home.resolve("bin")).resolve("java");
    Files.writeString(
        java, "#!/bin/sh\necho \"$(locale charmap), was ${RING_DAEMON_LC_ALL-kept}\"");
    assertThat(java.toFile().setExecutable(true)).isTrue();
  }

  private BoundedRun.Outcome start(String locale, String folder) {
    String script =
        ". src/package/launcher.sh; find_java ''; set_class_path '' \"$0\"; archive=; start";
    return BoundedRun.run(
        List.of("env", "LC_ALL=" + locale, "sh", "-euc", script, folder),
        Map.of("JAVA_HOME", home.toString()),
        LIMIT);
  }

  @ParameterizedTest
  @CsvSource({"POSIX, was POSIX", "xx_XX.UTF-8, was xx_XX.UTF-8", "C.UTF-8, was kept"})
  void javaReadsArgumentsAndFileNamesAsUtf8(String locale, String original) {
    assertThat(start(locale, "lib").output()).isEqualTo("UTF-8, " + original);
  }

  @ParameterizedTest
  @CsvSource({"POSIX, POSIX", "'', none"})
  void commandsHaveTheLocaleOfTheUser(String original, String expected) {
    BoundedRun.Outcome command =
        BoundedRun.run(
            List.of("sh", "-c", "echo ${LC_ALL-none}${RING_DAEMON_LC_ALL-}"),
            Map.of("LC_ALL", "C.UTF-8", "RING_DAEMON_LC_ALL", original),
            LIMIT);

    assertThat(command.output()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"1.8.0_402, false", "11.0.2, false", "17.0.1, true", "21, true"})
  void aJavaThatIsTooOldIsSkipped(String version, boolean taken) throws IOException {
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");

    BoundedRun.Outcome found =
        BoundedRun.run(
            List.of("sh", "-euc", ". src/package/launcher.sh; find_java ''; echo $java"),
            Map.of("JAVA_HOME", home.toString()),
            LIMIT);

    assertThat(found.output().startsWith(home.toString())).isEqualTo(taken);
  }

  @Test
  void aFolderWithAColonIsRefused() {
    BoundedRun.Outcome refused = start("C.UTF-8", "/opt/a:b/lib");

    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.output()).contains("/opt/a:b/lib: Java can't load programs from a folder");
  }
}
