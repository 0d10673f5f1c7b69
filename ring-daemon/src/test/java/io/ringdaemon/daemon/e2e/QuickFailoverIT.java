package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * {@code work} and {@code job} after SIGKILL, with a daemon as {@code init} sets it up: with tokens
 * and HTTPS. Leases outlast the test's patience, so only proof can move the work.
 */
@Tag("slow")
class QuickFailoverIT {
  private static final Duration SOON = Duration.ofMinutes(2);

  /** Some polls of the daemon. */
  private static final Duration A_WHILE = Duration.ofSeconds(1);

  /**
   * All processes of a child share a lock, so a second child notices any of them. One forks twice,
   * leaves the session and ignores SIGTERM. Another keeps handing over to a new process.
   */
  private static final String CHILD =
      """
      exec 9>>"$1.lock"
      flock -n 9 || echo "$2" >>"$1.twice"
      (setsid sh -c 'trap "" TERM; exec sleep 300' &)
      hop='trap "" TERM; sleep 0.05; [ ! -e child ] || setsid sh -c "$0" "$0" &'
      sh -c "$hop" "$hop"
      trap 'echo "$2" >>"$1.terms"' TERM
      echo "$2" >>"$1.starts"
      while :; do sleep 1 & wait; done
      """;

  @TempDir static Path folder;
  private static Cluster cluster;
  private static Programs programs;
  private static DaemonProcess node;

  @BeforeAll
  static void startDaemon() throws IOException {
    cluster = EmbeddedDaemon.cluster(folder);
    programs = new Programs(cluster, folder);
    Files.writeString(folder.resolve("child"), CHILD);
    int port = FreePorts.one();
    node = Commands.init(cluster, "host", port, "--open-pages --hosts=127.0.0.1:" + port);
    cluster.settled(cluster.nodes, SOON);
  }

  @AfterAll
  static void stop() {
    programs.close();
    cluster.close();
  }

  @Test
  void anItemMovesOnlyWithProofThatAllItsProcessesHaveEnded() throws Exception {
    createPool("doors", "[\"door\"]");
    Process first = work("first", "");
    awaitStarts("doors", "first");
    Process second = work("second", "--stop-time=0s --quick-failover");
    awaitJoined(second);

    signal("STOP", first.pid());
    cluster.always(A_WHILE, "a frozen worker keeps it", () -> lines("doors.terms").isEmpty());
    killByName(first);
    awaitStarts("doors", "first", "second");
    assertThat(lines("doors.terms")).containsExactly("first");

    Process third = work("third", "--stop-time=0s");
    awaitJoined(third);
    assertThat(guards(third)).isEmpty();
    guards(second).get(0).destroyForcibly();
    second.destroyForcibly();
    cluster.until(SOON, "the watchdog acts", () -> lines("doors.terms").size() == 2);
    cluster.always(
        A_WHILE.multipliedBy(2), "the lease decides", () -> lines("doors.starts").size() == 2);
    assertThat(lines("doors.twice")).isEmpty();
    third.destroy();
  }

  @Test
  void aServiceMovesOnceAllItsProcessesHaveEnded() throws Exception {
    String job = "job web --lease=10m -- sh child web ";
    Process first = start(job + "first");
    awaitStarts("web", "first");
    Process second = start(job + "second");
    cluster.until(SOON, "it has a guard", () -> !guards(second).isEmpty());

    killByName(first);

    awaitStarts("web", "first", "second");
    assertThat(lines("web.twice")).isEmpty();
    assertThat(node.json("/api/v1/jobs/web").path("runs").path(1).toString())
        .contains("lost", "has died");
    second.destroyForcibly();
    assertThat(programs.run(node, "flock web.lock true")).startsWith("0 ");
  }

  /** Without the right to signal, root is like any user whose command has used {@code sudo}. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theEndOfAServiceIsNotReportedWhileAProcessOfAnotherUserIsLeft(boolean hidden)
      throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "only root can change users");
    String name = hidden ? "hidden" : "visible";
    String hide =
        "unshare --mount sh -c 'mount -t proc -o hidepid=2,gid=1 proc /proc && exec \"$@\"' sh ";
    Process job =
        start(
            (hidden ? hide : "") + "setpriv --bounding-set=-kill,-sys_ptrace",
            "job %1$s --lease=10m -- sh -c 'setpriv --reuid=nobody sleep 300 & echo $! >%1$s.pid; sleep 1'"
                .formatted(name));
    cluster.until(SOON, "it runs", () -> !lines(name + ".pid").isEmpty());
    ProcessHandle left =
        ProcessHandle.of(Long.parseLong(lines(name + ".pid").get(0))).orElseThrow();
    Callable<Boolean> running =
        () ->
            node.json("/api/v1/jobs/" + name)
                .path("runs")
                .path(0)
                .toString()
                .contains("\"running\"");
    try {
      cluster.until(SOON, "it says so", () -> programs.output(job).contains("Can't stop"));
      cluster.always(A_WHILE, "the run goes on", running);
    } finally {
      left.destroyForcibly();
    }
    cluster.until(SOON, "its end is reported", () -> !running.call());
    job.destroy();
  }

  @Test
  void outputAndFailuresNameTheItemWithoutItsPassword() throws Exception {
    createPool("cameras", "[\"rtsp://admin:hunter2@door\"]");
    String script = " -- sh -c 'echo hello; echo \"No route to $POOL_ITEM\" >&2; echo >&2; exit 1'";
    String shown = "rtsp://admin:***@door";
    String failure = "has failed: exit code 1: No route to " + shown + "\n";
    for (String option : List.of("--prefix", "")) {
      Process worker = start("work cameras " + option + script);
      cluster.until(SOON, "it fails", () -> programs.output(worker).contains(failure));
      worker.destroy();
      List<String> lines = programs.result(worker).lines().toList();

      String prefix = option.isEmpty() ? "" : shown + ": ";
      assertThat(lines)
          .contains(prefix + "hello", prefix + "No route to rtsp://admin:hunter2@door")
          .noneMatch(line -> line.contains("ring-daemon: ") && line.contains("hunter2"));
    }
  }

  /** A fake for {@code setsid} sees the whole line that starts a child. */
  @Test
  void dataReachesTheChildAsItIsAndIsInNoCommandLine() throws Exception {
    String data = "s3cret $(exit 1) ${HOME} * #";
    createPool("gates", "[{\"name\": \"gate\", \"data\": \"" + data + "\"}]");
    Path setsid = Files.createDirectory(folder.resolve("bin")).resolve("setsid");
    String noting = "#!/bin/sh\necho \"$*\" >>command-lines\nPATH=${PATH#*:} exec setsid \"$@\"\n";
    Files.writeString(setsid, noting).toFile().setExecutable(true);

    Process worker =
        programs.startAsWorker(
            node,
            "env PATH=\"$PWD/bin:$PATH\" ring-daemon work gates -- sh -c 'echo \"$POOL_DATA\" >>gates.starts; sleep 300'");

    awaitStarts("gates", data);
    worker.destroy();
    assertThat(programs.result(worker)).doesNotContain("s3cret");
    assertThat(folder.resolve("command-lines"))
        .content()
        .contains("POOL_DATA=${POOL_DATA}")
        .doesNotContain("s3cret");
  }

  private static void createPool(String name, String items) throws Exception {
    String line =
        "curl -sS --fail-with-body --oauth2-bearer \"$(cat host/worker.token)\" -H 'Content-Type: application/json' -d '{\"items\":%s}' \"$RING_DAEMON_URL/api/v1/pools/%s\""
            .formatted(items, name);
    assertThat(Requests.run(node, () -> programs.run(node, line))).startsWith("0 ");
  }

  private static Process work(String id, String options) throws IOException {
    return start(
        "work doors --lease=10m --id=%1$s %2$s -- sh child doors %1$s".formatted(id, options));
  }

  private static Process start(String words) throws IOException {
    return start("", words);
  }

  private static Process start(String launcher, String words) throws IOException {
    return programs.startAsWorker(
        node,
        "env RING_DAEMON_URL=https://127.0.0.1:%d RING_DAEMON_CA_FILE=host/http.pem %s ring-daemon %s"
            .formatted(node.httpPort, launcher, words));
  }

  private static void awaitJoined(Process worker) {
    cluster.until(SOON, "it has joined", () -> programs.output(worker).contains("is a worker"));
  }

  private static void awaitStarts(String name, String... holders) {
    cluster.until(
        SOON,
        "it has run on " + List.of(holders),
        () -> lines(name + ".starts").equals(List.of(holders)));
  }

  private static List<String> lines(String name) throws IOException {
    Path file = folder.resolve(name);
    return Files.exists(file) ? Files.readAllLines(file) : List.of();
  }

  private static List<ProcessHandle> guards(Process program) {
    return program.children().filter(it -> commandLine(it).contains("GUARD_SCRIPT")).toList();
  }

  /** Like {@code pkill -9 -f ring-daemon}, but only among the program and its descendants. */
  private static void killByName(Process program) {
    List<ProcessHandle> named =
        program.descendants().filter(it -> commandLine(it).contains("ring-daemon")).toList();
    named.forEach(ProcessHandle::destroyForcibly);
    program.destroyForcibly();
  }

  private static String commandLine(ProcessHandle process) {
    return process.info().commandLine().orElse("");
  }

  private static void signal(String name, long pid) throws IOException {
    assertThat(programs.run(node, "kill -s " + name + " " + pid)).startsWith("0 ");
  }
}
