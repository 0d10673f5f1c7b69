package io.ringdaemon.daemon.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.daemon.process.ProcessMark;
import io.ringdaemon.daemon.work.Guard.Mode;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The real script with the daemon's watch. QuickFailoverIT has whole workers. */
class GuardTest {
  private static final String NAME = "0123abcd";

  @TempDir Path folder;
  private final Queue<Runnable> due = new ArrayDeque<>();
  private final List<String> reports = new ArrayList<>();
  private final List<ProcessHandle> started = new ArrayList<>();
  private final GuardWatch watch = new GuardWatch(true, (pause, task) -> due.add(task));

  @AfterEach
  void stop() {
    started.forEach(ProcessHandle::destroyForcibly);
  }

  /** Its program is dead already, so closing its input is like a crash. */
  private Process startScript(String lines, String elsewhere) throws IOException {
    String dead = Long.toString(new ProcessBuilder("true").start().onExit().join().pid());
    var settings = new ProcessBuilder("sh", "-c", Guard.SCRIPT, "guard", dead, NAME, "10");
    settings.directory(folder.toFile()).environment().put("GUARD_ELSEWHERE", elsewhere);
    Process guard = settings.start();
    started.add(guard.toHandle());
    assertThat(guard.getInputStream().read()).isPositive();
    guard.getOutputStream().write(lines.getBytes(StandardCharsets.UTF_8));
    return guard;
  }

  private static String query(Process guard) {
    String began = ProcessMark.of(guard.pid()).orElseThrow().started();
    return "guard=" + new GuardWatch.Id(guard.pid(), began, NAME).text();
  }

  /** The leader decides at the second attempt. */
  private void renew(GuardWatch at, String query, String incarnation) {
    at.watch(
        Params.parse(query),
        "a test",
        () -> {
          reports.add(incarnation);
          return CompletableFuture.completedStage(reports.size() > 1);
        });
  }

  private void pollUntil(Callable<Boolean> condition) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(20))
        .until(() -> {
          Optional.ofNullable(due.poll()).ifPresent(Runnable::run);
          return condition.call();
        });
  }

  @Test
  void theLatestIncarnationIsReportedWhenWorkElsewhereHasEndedToo() throws IOException {
    Process guard =
        startScript("elsewhere 1\n", "touch asked; until [ -e ended ]; do sleep 0.05; done");
    renew(watch, query(guard), "old");
    renew(watch, query(guard), "new");

    guard.getOutputStream().close();
    pollUntil(() -> Files.exists(folder.resolve("asked")));
    due.remove().run();
    assertThat(ProcessMark.of(guard.pid()).orElseThrow().name()).startsWith("guard-");
    Files.createFile(folder.resolve("ended"));

    pollUntil(due::isEmpty);
    assertThat(reports).containsExactly("new", "new");
  }

  @ParameterizedTest
  @CsvSource({"unknown 3, true", "elsewhere 1, false", "nonsense, true"})
  void inDoubtThereIsNoProof(String line, String elsewhere) throws IOException {
    Process guard = startScript(line + "\n", elsewhere);
    renew(watch, query(guard), "one");

    guard.getOutputStream().close();

    pollUntil(due::isEmpty);
    assertThat(reports).isEmpty();
  }

  @Test
  void aGuardIsWatchedOnlyIfItIsThatVeryProcessAndTheOptionIsOnOrAskedFor() throws IOException {
    String query = query(startScript("", ":"));
    var off = new GuardWatch(false, (pause, task) -> due.add(task));

    renew(watch, query.replaceFirst("-\\d+-", "-1-"), "another start");
    renew(watch, query.replace(NAME, "ffffffff"), "another name");
    renew(off, query, "not asked for");
    assertThat(due).isEmpty();
    assertThatThrownBy(() -> renew(watch, "guard=../1", "")).isInstanceOf(HttpProblem.class);

    renew(off, query + "&quick=true", "asked for");
    assertThat(due).hasSize(1);
  }

  @Test
  void aFrozenGuardIsKilledWhenItMissesACommand() throws Exception {
    List<String> said = new ArrayList<>();
    try (Guard guard =
        Guard.start(Mode.ON, LeasedCommand.Grace.LEADER, Guard.Elsewhere.NOWHERE, said::add)) {
      long pid = GuardWatch.Id.parse(Params.parse(guard.parameters()).text("guard")).pid();
      new ProcessBuilder("sh", "-c", "kill -s STOP " + pid).start().waitFor();
      pollUntil(() -> ProcessMark.of(pid).orElseThrow().frozen());

      guard.onStarting();

      pollUntil(() -> ProcessMark.of(pid).isEmpty());
      assertThat(guard.parameters()).isEmpty();
      assertThat(said).singleElement().asString().contains("only when its lease has ended");
    }
  }

  @Test
  void aStopTimeTurnsItOffUnlessItIsAskedFor() {
    assertThat(Mode.of(Optional.empty(), false)).isEqualTo(Mode.AS_CONFIGURED);
    assertThat(Mode.of(Optional.empty(), true)).isEqualTo(Mode.OFF);
    assertThat(Mode.of(Optional.of(true), true)).isEqualTo(Mode.ON);
    assertThat(Mode.of(Optional.of(false), false)).isEqualTo(Mode.OFF);
  }
}
