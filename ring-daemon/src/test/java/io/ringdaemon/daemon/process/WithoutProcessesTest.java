package io.ringdaemon.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A Java that can't start processes any more still signals and stops those that it has. */
@EnabledOnOs(OS.LINUX)
class WithoutProcessesTest {
  private static final String COMMAND =
      "(trap '' TERM; touch stubborn; exec sleep 600) & trap 'touch reloaded' USR1; trap 'touch stopped; exit' TERM; touch began; wait; wait";

  /** Its PATH is one folder, and loses the shell. */
  public static void main(String[] args) throws Exception {
    ProcessBuilder settings = new ProcessBuilder();
    settings.environment().put("PATH", args[0]);
    ProcessGroup group = ProcessGroup.start(List.of("sh", "-c", COMMAND), settings);
    while (!Files.exists(Path.of("began")) || !Files.exists(Path.of("stubborn"))) {
      Thread.sleep(10);
    }
    Files.delete(Path.of("sh"));
    group.signalCommand("USR1");
    while (!Files.exists(Path.of("reloaded"))) {
      Thread.sleep(10);
    }
    group.terminate();
    while (!Files.exists(Path.of("stopped"))) {
      Thread.sleep(10);
    }
    group.signal("KILL");
    System.exit(group.awaitEmpty(Duration.ofSeconds(30)) ? 0 : 1);
  }

  @Test
  void signalsReachTheProcessesOfTheCommand(@TempDir Path folder) throws Exception {
    Files.createSymbolicLink(folder.resolve("sh"), Path.of("/bin/sh"));
    String java = Path.of(System.getProperty("java.home"), "bin/java").toString();
    ProcessBuilder settings =
        new ProcessBuilder(
            java,
            "--enable-native-access=ALL-UNNAMED",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            getClass().getName(),
            System.getenv("PATH"));
    settings.environment().put("PATH", folder.toString());
    Process process = settings.directory(folder.toFile()).start();
    try {
      assertThat(process.waitFor(1, TimeUnit.MINUTES))
          .as("the command has got USR1 and TERM")
          .isTrue();
      assertThat(process.exitValue()).as("nothing is left after KILL").isZero();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
