package io.ringdaemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A daemon takes its clock, threads and random numbers from its {@code Machine}. One direct call
 * would escape the simulation, and a seed would no longer repeat its run.
 */
class DirectCallsTest {
  private static final String DIRECT_CALL =
      String.join(
          "|",
          "System(\\.|::)(nanoTime|currentTimeMillis)",
          "(Instant|DateTime|LocalDate)(\\.now\\(\\)|::now)",
          "(Clock|InstantSource)\\.system",
          "new Thread\\(|Executors\\.|ThreadPoolExecutor\\(|Background\\.thread|RealThreads",
          "\\.(orTimeout|completeOnTimeout|delayedExecutor)\\(",
          "(Thread|SECONDS)\\.sleep|LockSupport",
          "new (Secure|Splittable)?Random\\(\\)|ThreadLocalRandom|Math\\.random|randomUUID",
          "\\.toFile\\(\\)");

  /** Code that no simulation runs, as patterns for its paths. */
  private static final List<String> NOT_SIMULATED =
      List.of(
          // The real machine.
          "daemon/local/.*",
          "daemon/assembly/RealMachine",
          "daemon/disk/SuspendedTime",
          "web/http/(HttpServer|HeapBudget)",
          // Commands, and the processes that they and the hooks start.
          "daemon/(cli|console|setup|work|process|proof|config)/.*",
          ".*(Command|/commands/.*)",
          "feature/lead/.*",
          "feature/jobs/(JobClient|ServiceCheck)",
          "feature/registrations/(RegisteredProgram|PublishedPort)",
          "feature/snapshots/SnapshotClient",
          "daemon/assembly/Migration",
          // They also serve commands, with real threads.
          "daemon/disk/DataDir",
          "daemon/runtime/Stores",
          // Sockets of their own.
          "store/(etcd/.*|consul/.*|StoreLock)",
          "feature/(dns|pairs|targets)/.*",
          "daemon/checks/Probes",
          // A limit of the log, scrapes of 5,000 series, a page that waits for a first ring, and
          // the dump of threads.
          "web/api/(KeyHashGuard|Scrapes|NodeApi)",
          "web/page/PageStream");

  /** Without an executor, such a call runs in a thread of the JDK. */
  private static final Pattern ASYNC =
      Pattern.compile("\\.(supply|run|then\\w+|handle|whenComplete|exceptionally\\w*)Async\\(");

  @ParameterizedTest
  @ValueSource(strings = {"ring-daemon", "ring-web"})
  void onlyCodeOutsideTheSimulationCallsTheJdkDirectly(String module) throws IOException {
    Path top = Path.of(System.getProperty("project.root"), module, "src/main/java/io/ringdaemon");
    List<String> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(top)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String name = top.relativize(file).toString().replace(".java", "");
        if (NOT_SIMULATED.stream().noneMatch(name::matches)) {
          directCalls(Files.readString(file)).forEach(call -> found.add(name + ": " + call));
        }
      }
    }
    assertThat(found).as("Use World on the loop, and Threads beside it").isEmpty();
  }

  @Test
  void anAsynchronousStepNeedsItsExecutor() {
    assertThat(
            directCalls("a.thenRunAsync(() -> f(1, \",\")); // System.nanoTime()\n a.orTimeout(1)"))
        .containsOnly(".thenRunAsync(", ".orTimeout(");
    assertThat(directCalls("a.thenRunAsync(() -> { f(); }, loop)")).isEmpty();
  }

  private static List<String> directCalls(String source) {
    String code =
        source.replaceAll(
            "(?s)/\\*.*?\\*/|//[^\n]*|'[\",()]'|\"[^\"\\\\\n]*+(\\\\.[^\"\\\\\n]*+)*+\"", "");
    return Stream.concat(
            Pattern.compile(DIRECT_CALL).matcher(code).results(),
            ASYNC.matcher(code).results().filter(it -> !hasSecondArgument(code, it.end())))
        .map(MatchResult::group)
        .toList();
  }

  private static boolean hasSecondArgument(String code, int start) {
    int depth = 0;
    for (int i = start; depth >= 0; i++) {
      char next = code.charAt(i);
      if (next == ',' && depth == 0) {
        return true;
      }
      depth += "({".indexOf(next) >= 0 ? 1 : ")}".indexOf(next) >= 0 ? -1 : 0;
    }
    return false;
  }
}
