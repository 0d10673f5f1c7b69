package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** In each line, JOB stands for the usual start of the job "backup". */
class CallingLineTest {
  private static final String JOB = "ring-daemon job backup --every=24h --";

  private static List<String> shell(String line) {
    return List.of("/bin/sh", "-c", line.replace("JOB", JOB));
  }

  private static boolean goesOn(List<List<String>> callers) {
    return CallingLine.goesOnWithAnd("backup", callers.stream());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "JOB dump && delete-old",
        "JOB dump&&delete-old",
        "cd /x && JOB dump && delete-old || alert",
        "JOB dump >/var/log/dump 2>&1 && delete-old",
        "JOB dump &>/dev/null && delete-old",
        "JOB dump 2>&1 | logger -t 'a;b' && delete-old",
        "JOB sh -c 'a; b || c' \"it's \\\" ; \" a\\;b x#y && delete-old",
        "JOB dump $(date +%F; true) `a; b` \"$(echo \"a;b\")\" && delete-old",
        "JOB dump \\\n  --all &&\n delete-old",
        "# it's nightly\nJOB dump && delete-old",
        "(cd /x; JOB dump) && delete-old",
        "test -x /x && { JOB dump; } >log && delete-old",
        "if true; then JOB dump; fi && delete-old",
        "out=$(JOB dump) && delete-old",
        "A=1 nice /usr/bin/ring-daemon job --every 24h 'backup' dump && delete-old",
        "ring-daemon job other -- a; JOB dump && delete-old",
        "su app -c 'JOB dump' && delete-old",
        "ring-daemon job \"$NAME\" --every=24h -- dump && delete-old",
        "ring-daemon job back$(echo up) --every=24h -- dump && delete-old",
        "$ONCE backup --every=24h -- dump && delete-old"
      })
  void theLineGoesOn(String line) {
    assertThat(goesOn(List.of(shell(line)))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "JOB dump",
        "cd /x && JOB dump",
        "JOB sh -c 'dump && delete-old'",
        "JOB sh -c \"dump \\\" && delete-old\"",
        "JOB echo \\&\\& a",
        "JOB dump $(a && b) `a && b`",
        "JOB dump # && delete-old",
        "JOB dump; a && b",
        "JOB dump\na && b",
        "JOB dump & a && b",
        "JOB dump || a && b",
        "(JOB dump; a) && b",
        "ring-daemon job other -- run backup && JOB dump",
        "ring-daemon job $OTHER -- a && JOB dump",
        "ring-daemon jobs backup && JOB dump",
        "echo $A $B && script",
        "JOB 'not closed && a",
        "JOB \"not closed && $(a \\",
        ""
      })
  void theLineDoesNotGoOn(String line) {
    assertThat(goesOn(List.of(shell(line)))).isFalse();
  }

  @Test
  void wrappersPassTheExitCodeOnButAScriptHidesItsLines() {
    List<String> flock = Stream.of(("flock /run/x " + JOB + " dump").split(" ", -1)).toList();
    List<String> outer = shell("flock /run/x JOB dump && delete-old");

    assertThat(goesOn(List.of(flock, outer))).isTrue();
    assertThat(goesOn(List.of(shell("JOB dump"), outer))).isTrue();
    assertThat(goesOn(List.of(shell("JOB dump; true"), outer))).isFalse();
    assertThat(goesOn(List.of(List.of("/bin/sh", "nightly.sh"), outer))).isFalse();
    assertThat(goesOn(List.of(flock))).isFalse();
  }
}
