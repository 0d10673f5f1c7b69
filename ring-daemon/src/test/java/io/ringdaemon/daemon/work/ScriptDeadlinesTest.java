package io.ringdaemon.daemon.work;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.process.ProcessGroup;
import io.ringdaemon.daemon.process.ProcessMark;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * When watchdog.sh and guard.sh send their signals. The real scripts run on a virtual clock, so the
 * times are exact on any machine. They are hundredths of a second, and begin at 1000.
 */
class ScriptDeadlinesTest {
  // Linux has no process IDs as high as these.
  private static final String GROUP = "9999998";
  private static final String PROGRAM = "9999999";

  /** Only "sleep" moves the clock, and "event" happens during the first. "kill" sends nothing. */
  private static final String VIRTUAL_HOST =
      """
      clock=1000 dead=''
      echo 10.00 >uptime
      sleep() {
        [ "$clock" != 1000 ] || event
        case $1 in
          0.00) clock=$((clock + 1)) ;; # a busy loop takes time too
          0.??) clock=$((clock + 1${1#0.} - 100)) ;;
          *) clock=$((clock + $(LC_ALL=C printf %.0f "$1e2"))) ;;
        esac
        [ "$clock" -lt 9000 ] || exit
        [ ! -e uptime ] || printf '%d.%02d\\n' $((clock / 100)) $((clock % 100)) >|uptime
      }
      kill() {
        case $2 in
          0) [ "$3" != "$dead" ] ;;
          TERM) echo "TERM $clock" >>signals ;;
          KILL) echo "KILL $clock" >>signals && exit ;;
        esac
      }
      tell() { echo "$*" >&0; }
      """;

  @TempDir Path folder;

  /** It reads its lines every 0.99 s. After TERM it reads the clock every 0.1 s. */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          no renewal         | tell until 1120 1180                 | :                    | TERM 1120 KILL 1180
          a long lease       | tell until 2320 2381                 | :                    | TERM 2320 KILL 2390
          a renewal          | tell until 1120 1180                 | tell until 1170 1230 | TERM 1170 KILL 1230
          a shorter lease    | tell until 5000 5060                 | tell until 1120 1180 | TERM 1120 KILL 1180
          renewed after TERM | tell until 1000 1060                 | tell until 5000 5060 | TERM 1000 KILL 1060
          TERM was sent      | tell until 1120 1180                 | true >term           | KILL 1180
          told to stop       | tell grace 60; tell until 5000 5060  | tell gone            | TERM 1099 KILL 1159
          the program dies   | tell grace 60; tell until 5000 5060  | dead=$program        | TERM 1099 KILL 1159
          it dies late       | tell grace 180; tell until 1120 1180 | dead=$program        | TERM 1099 KILL 1189
          it dies at once    | :                                    | dead=$program        | TERM 1010 KILL 1060
          a stall past TERM  | tell grace 60; tell until 1120 1180  | clock=1051           | TERM 1150 KILL 1180
          a stall past KILL  | tell until 1120 1180                 | clock=2000           | KILL 2099
          no /proc           | rm uptime; tell left 120 180         | :                    | TERM 1120 KILL 1180
          """)
  void theWatchdogSignalsInTime(String name, String start, String event, String expected)
      throws Exception {
    String setup = "exec <>/dev/stdin; %s; event() { %s; }".formatted(start, event);

    assertThat(signals(setup, LeasedCommand.WATCHDOG, GROUP, "none", PROGRAM))
        .as(name)
        .isEqualTo(expected);
  }

  @Test
  void theGuardSendsTermAtOnceAndKillAfterTheGrace() throws Exception {
    ProcessGroup command = ProcessGroup.start(List.of("sleep", "600"), new ProcessBuilder());
    try {
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> command.signal("0"));
      long pid = command.process().pid();
      String started = ProcessMark.of(pid).orElseThrow().started();
      Files.writeString(folder.resolve("lines"), "command 0 none " + pid + " " + started + " .\n");

      assertThat(signals("exec <lines; event() { :; }", Guard.SCRIPT, PROGRAM, "0123abcd", "60"))
          .isEqualTo("TERM 1000 KILL 1060");
    } finally {
      command.process().destroyForcibly();
    }
  }

  private String signals(String setup, String script, String... arguments) throws Exception {
    String text = VIRTUAL_HOST + setup + "\n" + script.replace("/proc/uptime", "uptime");
    List<String> line = new ArrayList<>(List.of("sh", "-c", text, "script"));
    line.addAll(List.of(arguments));
    Path signals = Files.createFile(folder.resolve("signals"));
    ProcessBuilder settings = new ProcessBuilder(line).directory(folder.toFile());
    settings.environment().put("LEASE_FOLDER", folder.toString());
    Process shell = settings.start();
    try {
      assertThat(shell.waitFor(1, TimeUnit.MINUTES)).isTrue();
      return String.join(" ", Files.readAllLines(signals));
    } finally {
      shell.destroyForcibly();
    }
  }
}
