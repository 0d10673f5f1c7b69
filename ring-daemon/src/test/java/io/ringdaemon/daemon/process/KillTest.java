package io.ringdaemon.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(OS.LINUX)
class KillTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final String JAVA_HOME = System.getProperty("java.home");

  private final Kill probe = new Kill(Kill.PROBE);
  private Process sleeper;

  @BeforeEach
  void startSleeper() throws IOException {
    sleeper = ProcessGroup.inSession(List.of("sleep", "600"), new ProcessBuilder());
    Awaitility.await()
        .atMost(PATIENCE)
        .until(() -> probe.toGroup(sleeper.pid()) == Kill.Result.SENT);
  }

  @AfterEach
  void stopSleeper() {
    sleeper.destroyForcibly();
  }

  @ParameterizedTest
  @CsvSource({"KILL, 9", "USR1, 10", "ALRM, 14", "TERM, 15"})
  void aSignalIsSentByItsName(String name, int number) throws InterruptedException {
    assertThat(new Kill(name).toProcess(sleeper.pid())).isEqualTo(Kill.Result.SENT);

    assertThat(sleeper.waitFor(PATIENCE)).isTrue();
    assertThat(sleeper.exitValue()).isEqualTo(128 + number);
  }

  @Test
  void aProcessThatHasEndedIsNoSuchProcess() throws InterruptedException {
    assertThat(sleeper.destroyForcibly().waitFor(PATIENCE)).isTrue();

    assertThat(probe.toProcess(sleeper.pid())).isEqualTo(Kill.Result.NO_SUCH_PROCESS);
    assertThat(probe.toGroup(sleeper.pid())).isEqualTo(Kill.Result.NO_SUCH_PROCESS);
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, 0, 1})
  void idsThatCouldMeanManyProcessesAreRefused(long id) {
    assertThatIllegalArgumentException().isThrownBy(() -> Kill.checked(id));
  }

  @Test
  @Tag("slow")
  void aProcessOfAnotherUserIsNotPermitted() throws IOException {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");

    // It keeps the right to read root's files, among them the classes.
    String rights = "-all,+dac_read_search";
    assertThat(
            probeInNewJava(
                "setpriv", "--reuid=nobody", "--inh-caps=" + rights, "--ambient-caps=" + rights))
        .containsExactly("NOT_PERMITTED");
  }

  /** An update may have deleted that folder when the first signal is due. */
  @Test
  @Tag("slow")
  void theFirstSignalLoadsNoLibraryFromJavasFolder() throws IOException {
    assertThat(probeInNewJava()).containsExactly("SENT");
  }

  private List<String> probeInNewJava(String... wrapper) throws IOException {
    List<String> line = new ArrayList<>(List.of(wrapper));
    line.addAll(
        List.of(
            JAVA_HOME + "/bin/java",
            "--enable-native-access=ALL-UNNAMED",
            "-XX:TieredStopAtLevel=1",
            "-XX:-UsePerfData",
            "-cp",
            System.getProperty("java.class.path"),
            Probe.class.getName(),
            Long.toString(sleeper.pid())));
    Process java = new ProcessBuilder(line).redirectErrorStream(true).start();
    return new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
        .lines()
        .toList();
  }

  /** Probes a group. Prints the result, and the files of Java that were mapped for it. */
  static final class Probe {
    private Probe() {}

    static void main(String[] args) throws IOException {
      List<String> before = mappedFilesOfJava();
      System.out.println(new Kill(Kill.PROBE).toGroup(Long.parseLong(args[0])));
      mappedFilesOfJava().stream().filter(it -> !before.contains(it)).forEach(System.out::println);
    }

    private static List<String> mappedFilesOfJava() throws IOException {
      String home = System.getProperty("java.home");
      return Files.readAllLines(Path.of("/proc/self/maps")).stream()
          .filter(line -> line.contains(home))
          .map(line -> line.substring(line.indexOf(home)))
          .toList();
    }
  }
}
