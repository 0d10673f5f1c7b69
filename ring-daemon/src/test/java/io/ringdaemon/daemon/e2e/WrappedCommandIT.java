package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.console.FakeDaemon;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command of a cron job, started through the launcher. */
@Tag("slow")
class WrappedCommandIT {
  private static final String JOB = "POST /api/v1/jobs/j/";

  private final FakeDaemon daemon =
      new FakeDaemon().answer(JOB + "begin", 200, "{'epoch':7}").answer(JOB + "end", 204, "");
  private final List<Process> started = new ArrayList<>();

  @TempDir Path folder;

  @AfterEach
  void close() {
    started.forEach(Process::destroyForcibly);
    daemon.close();
  }

  /** Starts a shell script, in which {@code "$@"} is the line of {@code job} up to its command. */
  private Process start(String script) throws IOException {
    String launcher = Programs.ROOT.resolve("scripts/ring-daemon").toString();
    Process process =
        new ProcessBuilder(
                "sh",
                "-c",
                script,
                "sh",
                launcher,
                "job",
                "j",
                "--every=1h",
                "--url=" + daemon.url(),
                "--")
            .directory(folder.toFile())
            .redirectOutput(folder.resolve("out").toFile())
            .redirectError(folder.resolve("err").toFile())
            .start();
    started.add(process);
    return process;
  }

  private static int exitCode(Process process) throws InterruptedException {
    assertThat(process.waitFor(3, TimeUnit.MINUTES)).isTrue();
    return process.exitValue();
  }

  private String read(String file) throws IOException {
    return Files.readString(folder.resolve(file), StandardCharsets.ISO_8859_1);
  }

  private void awaitText(String file, String text) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(3))
        .ignoreExceptions()
        .until(() -> read(file).contains(text));
  }

  @Test
  void itHasTheEnvironmentArgumentsSignalsAndLimitsThatItWouldHaveAlone() throws Exception {
    String script =
        """
        bytes=$(printf "$(printf '\\\\%o' $(seq 255))")
        echo "$bytes" >"$(printf 'k\\366ln\\\\n')"
        cp "$(command -v cat)" ./a=b
        ulimit -S -n 999
        show() {
          env -i --ignore-signal=PIPE,HUP --block-signal=URG "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" \\
            home=1 archive=2 IFS=x a.b=3 'BASH_FUNC_f%%=() { :; }' \\
            LC_ALL=POSIX JAVA_OPTS=-Xms9g JAVA_TOOL_OPTIONS=-XX:+Nonsense empty= "bytes=$bytes" \\
            nice -n 0 "$@" ./a=b /proc/self/environ /proc/self/status /proc/self/limits k*ln*
        }
        show >alone && show "$@"
        """;

    assertThat(exitCode(start(script))).as(read("err")).isZero();

    assertThat(inherited(read("out").replaceAll("JOB_(NAME=j|EPOCH=7)\0", "")))
        .contains("a.b=3", "SigBlk", "Max open files", "\u00fe\u00ff")
        .isEqualTo(inherited(read("alone")));
  }

  /** Without the lines that differ for each process, the tag, and signals above 28. */
  private static String inherited(String shown) {
    return shown
        .replaceAll("(?s)Name:\ta=b.*?\n(SigBlk.*?)SigCgt.*?\n(Limit )", "$1$2")
        .replaceAll(
            "(?<=SigIgn:\t)\\w{9}", "") // posix_spawn of this test's Java ignores libc's own
        .replaceAll("Max file locks.*", "");
  }

  @Test
  void signalsReachItAndItsErrorsArePassedOnAndReported() throws Exception {
    String command =
        "trap 'echo USR1' USR1; trap 'seq 5000 >&2; exit 3' USR2; echo ready; while sleep 0.1; do :; done";
    Process job = start("exec \"$@\" sh -c \"" + command + "\"");
    awaitText("out", "ready");

    exitCode(new ProcessBuilder("kill", "-USR1", "" + job.pid()).start());
    awaitText("out", "USR1");
    exitCode(new ProcessBuilder("kill", "-USR2", "" + job.pid()).start());

    assertThat(exitCode(job)).isEqualTo(3);
    assertThat(read("out")).isEqualTo("ready\nUSR1\n");
    assertThat(read("err")).contains("1\n2\n3\n").endsWith("\n5000\n");
    assertThat(daemon.requests())
        .anyMatch(it -> it.matches(".*/end.*&stderr=%0A4182%0A.*%0A5000%0A"));
  }

  @Test
  void itIsStoppedIfJobIsKilledAndCanStillWriteErrors() throws Exception {
    String command =
        "trap 'echo stopping >&2; echo stopped >&2; exit' TERM; echo ready; sleep 600 & wait";
    Process job = start("exec \"$@\" sh -c \"" + command + "\"");
    awaitText("out", "ready");

    job.destroyForcibly();

    awaitText("err", "stopping\nstopped\n");
  }

  @Test
  void whatItLeavesBehindIsNamedAndGoesOn() throws Exception {
    String later = "while [ -e out ] && [ ! -e go ]; do sleep 0.1; done; echo alive >&2";

    assertThat(exitCode(start("\"$@\" setsid -f sh -c '" + later + "'"))).isZero();

    assertThat(read("err")).contains("left processes behind: ");
    assertThat(daemon.requests()).anyMatch(it -> it.endsWith("exit_code=0&reason="));
    Files.createFile(folder.resolve("go"));
    awaitText("err", "alive");
  }

  @Test
  void aRefusalIsExplainedOnlyOnATerminal() throws Exception {
    daemon.forget(JOB + "begin").answer(JOB + "begin", 409, "{'detail':'It ran on b.'}");

    assertThat(exitCode(start("\"$@\" true; script -qec \"$* true\" terminal >/dev/null")))
        .isZero();

    assertThat(read("out") + read("err")).doesNotContain("It ran");
    assertThat(read("terminal")).contains("Not run: It ran on b.");
  }
}
