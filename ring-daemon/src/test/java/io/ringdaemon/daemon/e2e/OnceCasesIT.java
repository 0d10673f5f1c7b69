package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Drives each library through the cases in client/once.txt, with real processes and a real daemon.
 */
@Tag("slow")
class OnceCasesIT {
  private static final Duration SOON = Duration.ofMinutes(3);

  /** Longer than the programs' timeout, and than a library delays an exit. */
  private static final Duration A_WHILE = Duration.ofSeconds(4);

  private static final Path SOURCES =
      Programs.ROOT.resolve("ring-daemon/src/test/resources/clients/once");
  private static final String CLASS_PATH =
      "'%s/ring-daemon/target/lib/*:.'".formatted(Programs.ROOT);
  private static final Map<String, String> COMMANDS =
      Map.of(
          "java",
          "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp " + CLASS_PATH + " Job",
          "python",
          "env PYTHONPATH='%s/clients/python' python3 -B '%s/once_job.py'"
              .formatted(Programs.ROOT, SOURCES),
          "go",
          "./job",
          "node",
          "node '%s/job.js'".formatted(SOURCES));

  private record Case(String language, String task, String event, String state) {
    String job() {
      return String.join("-", language, task, event);
    }
  }

  @TempDir Path folder;
  private Cluster cluster;
  private Programs programs;
  private DaemonProcess node;

  private static List<Case> cases() throws IOException {
    List<Case> cases = new ArrayList<>();
    for (String line :
        Files.readAllLines(Programs.ROOT.resolve("ring-core/src/test/resources/client/once.txt"))) {
      List<String> words = List.of(line.split(" "));
      if (!line.isEmpty() && !line.startsWith("#")) {
        COMMANDS.keySet().stream()
            .filter(language -> words.size() == 4 || words.contains(language))
            .forEach(language ->
                cases.add(new Case(language, words.get(0), words.get(1), words.get(3))));
      }
    }
    return cases;
  }

  @Test
  void allLibrariesEndTheirRunsAlike() throws Exception {
    try (Cluster daemons = EmbeddedDaemon.cluster(folder);
        Programs started = new Programs(daemons, folder)) {
      cluster = daemons;
      programs = started;
      node = cluster.add("one", FreePorts.one(), List.of());
      assumeTrue(
          programs.run(node, "which python3 go node").startsWith("0 "),
          "needs Python, Go and Node.js");
      String build =
          "go build -C '%1$s' -buildvcs=false -o \"$PWD/job\" && javac -proc:none -d . -cp %2$s '%1$s/Job.java'";
      assertThat(programs.run(node, build.formatted(SOURCES, CLASS_PATH))).startsWith("0 ");
      assertThat(programs.run(node, "ring-daemon job first --every=1h -- true")).startsWith("0 ");
      for (String event : List.of("none", "outage", "sigterm")) {
        drive(event, cases().stream().filter(it -> it.event.equals(event)).toList());
      }
      assertThat(node.page("/api/v1/jobs")).doesNotContain("sesame");
    }
  }

  private void drive(String event, List<Case> cases) throws Exception {
    Path finish = folder.resolve("finish");
    Files.deleteIfExists(finish);
    List<Process> processes = new ArrayList<>();
    for (Case each : cases) {
      Process process =
          programs.start(
              node, String.join(" ", "exec", COMMANDS.get(each.language), each.job(), each.task));
      processes.add(process);
      cluster.until(SOON, each + " has begun", () -> programs.output(process).contains("begun"));
    }
    if (event.equals("sigterm")) {
      processes.forEach(Process::destroy);
      Thread.sleep(A_WHILE.toMillis());
      for (Case each : cases.stream().filter(it -> it.task.matches("returns|fails")).toList()) {
        assertThat(state(each)).as(each.job()).isEqualTo("running");
      }
    } else if (event.equals("outage")) {
      node.terminate();
      node.end();
    }
    Files.createFile(finish);
    if (event.equals("outage")) {
      Thread.sleep(A_WHILE.toMillis());
      node.start();
    }
    for (Process process : processes) {
      programs.result(process);
    }
    for (Case each : cases) {
      cluster.until(SOON, each + " has ended", () -> !state(each).matches("running|"));
      assertThat(state(each)).as(() -> each + cluster.logs()).isEqualTo(each.state);
      assertThat(run(each).path("unstarted").asBoolean()).isFalse();
    }
  }

  private JsonNode run(Case of) throws InterruptedException {
    return node.json("/api/v1/jobs/" + of.job()).at("/runs/0");
  }

  private String state(Case of) throws InterruptedException {
    return run(of).path("state").asString("");
  }
}
