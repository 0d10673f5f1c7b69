package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.harness.DaemonLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the README tells a newcomer to run. */
@Tag("slow")
class LocalClusterIT {
  @TempDir Path folder;

  private static Process start(String command, Path output) throws IOException {
    return new ProcessBuilder("sh", "-ec", command)
        .directory(Path.of(System.getProperty("project.root")).toFile())
        .redirectErrorStream(true)
        .redirectOutput(output.toFile())
        .start();
  }

  @Test
  void oneCommandShowsAClusterAndStopsItAtTheEnd() throws Exception {
    Path output = folder.resolve("output");
    int ports = FreePorts.run(103);
    Process script = start("exec scripts/local-cluster 3 --port-base " + ports, output);
    try {
      Awaitility.await()
          .atMost(Duration.ofMinutes(4))
          .until(() ->
              !script.isAlive() || Files.readString(output).contains("Ctrl-C stops them all"));
      List<String> lines = Files.readAllLines(output);
      assertThat(lines).anyMatch(line -> line.startsWith("page:") && line.endsWith("/ring"));
      assertThat(lines)
          .anyMatch(line -> line.startsWith("leader:") && line.contains("3 instances ACTIVE"));
      assertThat(lines).anyMatch(line -> line.matches("key: +user-42 is handled by ring-[123]"));
      assertThat(trySuggestions(lines)).contains("user-43").containsOnlyOnce("hello\n");
      List<ProcessHandle> daemons = script.descendants().filter(one -> isDaemon(one)).toList();
      assertThat(daemons).hasSize(3);
      Path refusal = folder.resolve("refusal");
      assertThat(start("scripts/local-cluster --port-base=" + ports, refusal).waitFor())
          .isEqualTo(1);
      assertThat(refusal).content().contains("port " + ports + " is taken", "--port-base=");
      script.destroy(); // as Ctrl-C, which is ignored where tests run in the background
      assertThat(script.waitFor(30, TimeUnit.SECONDS)).isTrue();
      Awaitility.await("the daemons end") // the script doesn't wait for those it had to kill
          .atMost(Duration.ofMinutes(1))
          .pollDelay(Duration.ZERO)
          .until(() -> daemons.stream().noneMatch(ProcessHandle::isAlive));
      DaemonLog.assertNoExceptionBelow(Programs.ROOT.resolve("target/local-cluster-" + ports));
    } finally {
      script.descendants().forEach(ProcessHandle::destroyForcibly);
      script.destroyForcibly();
    }
  }

  /** Runs the commands that the script suggests, and returns what they print. */
  private String trySuggestions(List<String> lines) throws Exception {
    Path output = folder.resolve("tried");
    List<String> commands =
        lines.stream().filter(line -> line.contains("scripts/ring-daemon ")).toList();
    int code = start(String.join("\n", commands), output).waitFor();
    assertThat(code).as(Files.readString(output)).isZero();
    return Files.readString(output);
  }

  private static boolean isDaemon(ProcessHandle process) {
    return process.info().command().orElse("").endsWith("java");
  }
}
