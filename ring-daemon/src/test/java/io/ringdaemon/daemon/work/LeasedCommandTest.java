package io.ringdaemon.daemon.work;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Safety;
import io.ringdaemon.Stalls;
import io.ringdaemon.daemon.console.ManualTicker;
import io.ringdaemon.daemon.console.Ticker;
import io.ringdaemon.daemon.process.ProcessGroup;
import io.ringdaemon.daemon.work.LeasedCommand.Grace;
import io.ringdaemon.time.LeaseTimes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Real processes; deadlines are generous but for the one that is the point. */
@Tag("slow")
class LeasedCommandTest {
  private static final String IGNORES_TERM = "trap '' TERM; echo >$OUT; exec sleep 600";

  @TempDir Path folder;

  private Path out;

  /** Starts on a lease that lasts a minute, unless a renewal shortens it. */
  private LeasedCommand start(String script) throws IOException {
    return start(List.of("sh", "-c", "exec >>\"$OUT\"; " + script), Grace.LEADER);
  }

  private LeasedCommand start(List<String> command, Grace grace) throws IOException {
    return start(command, grace, lease(Moment.now(), Duration.ofMinutes(1)), System.getenv("PATH"));
  }

  /** As an item's command, which has a minute to start. */
  private LeasedCommand start(List<String> command, Grace grace, Renewal.Granted lease, String path)
      throws IOException {
    out = Files.createTempFile(folder, "out", "");
    Map<String, String> environment =
        Map.of("LEADER_EPOCH", "7", "OUT", out.toString(), "PATH", path);
    return LeasedCommand.start(LeasedCommand.Kind.ITEM, command, environment, grace, lease);
  }

  private static Renewal.Granted lease(Moment asked, Duration left) {
    return new Renewal.Granted(asked, left);
  }

  private String out() throws IOException {
    return Files.readString(out);
  }

  private static void until(String what, Callable<Boolean> condition) {
    Awaitility.await(what)
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(20))
        .until(condition);
  }

  private static boolean gone(long pid) {
    try {
      String stat = Files.readString(Path.of("/proc/" + pid + "/stat"));
      return stat.charAt(stat.lastIndexOf(')') + 2) == 'Z'; // dead; whoever should notice doesn't
    } catch (IOException none) {
      return true;
    }
  }

  private long child() {
    until("the child's pid", () -> out().contains("\n"));
    try {
      return Long.parseLong(out().lines().findFirst().orElseThrow());
    } catch (IOException unreadable) {
      throw new AssertionError(unreadable);
    }
  }

  @Test
  void itHasTheEnvironmentAndItsExitCodeComesThrough() throws Exception {
    try (LeasedCommand command = start("echo $LEADER_EPOCH; exit 42")) {
      assertThat(command.process().waitFor(1, TimeUnit.MINUTES)).isTrue();
      assertThat(command.process().exitValue()).isEqualTo(42);
      assertThat(out()).isEqualTo("7\n");
    }
  }

  @Test
  void withoutRenewalItGetsTermFirst() throws Exception {
    String script = "trap 'exit 5' TERM; echo >$OUT; while :; do sleep 0.1; done";
    try (LeasedCommand command =
        start(List.of("sh", "-c", script), Grace.ofService(Duration.ofMinutes(1)))) {
      until("it runs", () -> out().contains("\n"));

      command.renewed(lease(Moment.now(), LeaseTimes.TERM_BEFORE_END));

      assertThat(command.process().waitFor(1, TimeUnit.MINUTES)).isTrue();
      assertThat(command.process().exitValue()).isEqualTo(5);
      assertThat(command.lapsed()).isTrue();
    }
  }

  @Test
  void withoutRenewalItGetsKillBeforeItsLeaseIsOver() throws Exception {
    try (Stalls stalls = new Stalls();
        LeasedCommand command = start(IGNORES_TERM)) {
      until("it runs", () -> out().contains("\n"));
      Moment asked = Moment.now();

      command.renewed(lease(asked, LeaseTimes.LOCAL));

      assertKilledWithin(LeaseTimes.LOCAL, asked, exitTime(command), stalls);
      assertThat(asked.age()).isGreaterThan(Duration.ofMillis(1700));
      assertThat(command.process().exitValue()).isEqualTo(128 + 9);
      assertThat(command.lapsed()).isTrue();
    }
  }

  @Test
  void endKillsItBeforeItsLeaseIsOverWithoutTheWatchdog() throws Exception {
    try (Stalls stalls = new Stalls();
        LeasedCommand command = start(IGNORES_TERM)) {
      until("it runs", () -> out().contains("\n"));
      long minuteAhead = Moment.now().uptime() + 6_000; // only the watchdog reads it
      Moment asked = new Moment(Ticker.SYSTEM, System.nanoTime(), minuteAhead);
      command.renewed(lease(asked, LeaseTimes.LOCAL));
      Future<Long> exited = exitTime(command);

      command.end();

      assertKilledWithin(LeaseTimes.LOCAL, asked, exited, stalls);
    }
  }

  private static Future<Long> exitTime(LeasedCommand command) {
    return command.process().onExit().thenApply(process -> System.nanoTime());
  }

  private static void assertKilledWithin(
      Duration lease, Moment asked, Future<Long> exited, Stalls stalls) throws Exception {
    Duration taken = Duration.ofNanos(exited.get(1, TimeUnit.MINUTES) - asked.nanos());
    Duration lost = stalls.lostSince(asked.nanos());
    Safety.check(
        () -> assertThat(taken).as("the machine has lost %s", lost).isLessThan(lease.plus(lost)));
  }

  /** ScriptDeadlinesTest shows what the watchdog does with these lines. */
  @ParameterizedTest
  @CsvSource({
    "leader, 3, grace 180, until 1120 1180, until 2120 2180, 1800",
    "service, 15, grace 560, until 2320 2880, until 3320 3880, 5600",
    "cron, 60, grace 1000, until 6820 7820, until 7820 8820, 10000"
  })
  void itsDeadlinesCountFromTheRequest(
      String kind, long seconds, String graceLine, String first, String renewed, long earlyMillis)
      throws Exception {
    String recorder =
        "#!/bin/sh\n[ \"$3\" != watchdog ] || exec head -n 3 >$OUT\nexec /bin/sh \"$@\"\n";
    assertThat(Files.writeString(folder.resolve("sh"), recorder).toFile().setExecutable(true))
        .isTrue();
    Grace grace =
        switch (kind) {
          case "leader" -> Grace.LEADER;
          case "cron" -> Grace.CRON;
          default -> Grace.ofService(Duration.ofSeconds(5));
        };
    Ticker ticker = new ManualTicker();
    Duration length = Duration.ofSeconds(seconds);
    Renewal.Granted lease = lease(new Moment(ticker, ticker.nanoTime(), 1000), length);
    try (LeasedCommand command =
        start(List.of("true"), grace, lease, folder + ":" + System.getenv("PATH"))) {
      ticker.pause(Duration.ofSeconds(10));
      command.renewed(lease(new Moment(ticker, ticker.nanoTime(), 2000), length));

      until("three lines", () -> out().lines().count() == 3);
      assertThat(out().lines()).containsExactly(graceLine, first, renewed);
      assertThat(command.untilKill()).hasMillis(earlyMillis);
      ticker.pause(length.minus(LeaseTimes.TERM_BEFORE_END));
      assertThat(command.overdue()).isTrue();
      ticker.pause(grace.usual());
      assertThat(command.untilKill()).isZero();
    }
  }

  @Test
  void withoutProcTheAgeOfTheRequestIsSubtracted() {
    Ticker ticker = new ManualTicker();
    Moment asked = new Moment(ticker, ticker.nanoTime(), -1);
    ticker.pause(Duration.ofSeconds(1));
    assertThat(asked.line(Duration.ofSeconds(3), Duration.ofSeconds(4)))
        .isEqualTo("left 200 300\n");
  }

  /** TERM is due 1.2 s after a renewal, so each has almost a second to spare. */
  @Test
  void renewedItGoesOn() {
    Stalls.repeatIfStalled(Duration.ofMillis(800), this::goesOn);
  }

  private void goesOn() throws Exception {
    try (LeasedCommand command = start("exec sleep 600")) {
      for (int i = 0; i < 16; i++) {
        assertThat(renews(command, Moment.now()) && command.process().isAlive()).isTrue();
        TimeUnit.MILLISECONDS.sleep(200);
      }
      command.end();
      Safety.check(() -> assertThat(gone(command.process().pid())).isTrue());
    }
  }

  @Test
  void allItStartedEndsWithIt() throws Exception {
    try (LeasedCommand command = start("(trap '' TERM; sleep 60) & echo $!; wait")) {
      long child = child();
      command.renewed(lease(Moment.now(), LeaseTimes.LOCAL));

      command.end();
      assertThat(gone(child)).isTrue();
    }
  }

  @Test
  void whatTheCommandLeavesBehindEndsToo() throws Exception {
    try (LeasedCommand command = start("sleep 60 & echo $!")) {
      long child = child();
      assertThat(command.process().waitFor(1, TimeUnit.MINUTES)).isTrue();
      command.end();
      assertThat(gone(child)).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "timeout 1h, true",
    "timeout 1h, false",
    "setsid env -i, true",
    "setsid env -i, false"
  })
  void processesInOtherGroupsAndSessionsEndToo(String starter, boolean programIsGone)
      throws Exception {
    String script = starter + " sh -c 'trap \"\" TERM; echo $$; exec sleep 600' &";
    LeasedCommand command = start(script);
    long child = child();
    assertThat(command.process().waitFor(20, TimeUnit.SECONDS)).isTrue();
    until("it is named", () -> command.group().names().contains("sleep"));

    if (programIsGone) {
      command.close();
    } else {
      command.end();
    }

    Awaitility.await().atMost(Duration.ofSeconds(40)).until(() -> gone(child)); // before its lease
    command.close();
  }

  @Test
  void theProcessesOfAnotherCommandGoOn() throws Exception {
    try (LeasedCommand other = start("setsid sleep 600 & echo $!; wait")) {
      long child = child();
      try (LeasedCommand command = start("sleep 600")) {
        command.end();
      }
      assertThat(gone(child)).isFalse();
      other.end();
    }
  }

  @Test
  void whenTheProgramIsGoneTheWatchdogEndsIt() throws Exception {
    LeasedCommand command = start("sleep 60 & echo $!; wait");
    long child = child();

    command.close();

    assertThat(command.process().waitFor(1, TimeUnit.MINUTES)).isTrue();
    until("the whole group has ended", () -> gone(child));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aServiceThatIsStoppedEarlyDoesNotGetTheRestOfItsLease(boolean programIsGone)
      throws Exception {
    String script = "trap '' TERM; echo >$OUT; while :; do sleep 0.1; done";
    LeasedCommand command =
        start(List.of("sh", "-c", script), Grace.ofService(Duration.ofSeconds(1)));
    until("it runs", () -> out().contains("\n"));
    command.renewed(lease(Moment.now(), LeaseTimes.MAX));
    Moment stopped = Moment.now();
    if (!programIsGone) {
      command.end();
    }
    command.close();
    assertThat(command.process().waitFor(1, TimeUnit.MINUTES)).isTrue();
    assertThat(command.process().exitValue()).isEqualTo(128 + 9);
    assertThat(stopped.age()).isBetween(Duration.ofMillis(1_500), Duration.ofMinutes(2));
  }

  @Test
  void aWatchdogThatCannotLeaveItsMarkEndsTheCommandAllTheSame() throws Exception {
    String line = Moment.now().line(Duration.ZERO, LeaseTimes.KILL_AFTER_TERM);
    assertThat(endedByWatchdog(Path.of("/no/such/directory/ended"), line)).isTrue();
  }

  /** On a busy host it may be given no time until long after its last deadline. */
  @Test
  void aWatchdogThatComesTooLateEndsTheCommandAllTheSame(@TempDir Path folder) throws Exception {
    assertThat(endedByWatchdog(folder.resolve("ended"), "until 10 20\n")).isTrue();
  }

  @Test
  void aWatchdogWhoseProgramIsGoneBeforeItSaidAnythingEndsTheCommand(@TempDir Path folder)
      throws Exception {
    long program = new ProcessBuilder("true").start().onExit().join().pid();
    assertThat(endedByWatchdog(folder.resolve("ended"), "", program)).isTrue();
  }

  /** Cron collects the exit code of a killed {@code job} only when the command has ended. */
  @Test
  void aWatchdogNoticesAProgramWhoseExitCodeIsNotCollected() throws Exception {
    Process parent = new ProcessBuilder("sh", "-c", "sleep 1 & echo $!; exec sleep 600").start();
    try {
      long program = Long.parseLong(parent.inputReader().readLine());
      String line = Moment.now().line(Duration.ofHours(1), Duration.ofHours(2));
      assertThat(endedByWatchdog(folder.resolve("ended"), "grace 10\n" + line, program)).isTrue();
    } finally {
      parent.destroyForcibly();
    }
  }

  private static boolean endedByWatchdog(Path mark, String lines) throws Exception {
    return endedByWatchdog(mark, lines, ProcessHandle.current().pid());
  }

  /** Whether a command is ended by a watchdog that is told {@code lines} and nothing else. */
  private static boolean endedByWatchdog(Path mark, String lines, long program) throws Exception {
    ProcessGroup command =
        ProcessGroup.start(List.of("sh", "-c", "trap '' TERM; sleep 60"), new ProcessBuilder());
    until("a group of its own", () -> command.signal("0"));
    String script = "exec <>/dev/stdin; printf %s \"$4\" >&0\n" + LeasedCommand.WATCHDOG;
    String group = "" + command.process().pid();
    ProcessBuilder settings =
        new ProcessBuilder("sh", "-c", script, "watchdog", group, "none", "" + program, lines);
    settings.environment().put("LEASE_FOLDER", mark.getParent().toString());
    Process watchdog = settings.start();
    assertThat(watchdog.waitFor(1, TimeUnit.MINUTES)).as("it ends itself").isTrue();
    if (program == ProcessHandle.current().pid()) {
      assertThat(Files.exists(mark)).isEqualTo(Files.isDirectory(mark.getParent()));
    }
    boolean ended = command.process().waitFor(1, TimeUnit.MINUTES);
    command.process().destroyForcibly();
    return ended;
  }

  @Test
  void withoutItsWatchdogItMustBeEnded() throws Exception {
    try (LeasedCommand command = start("while :; do sleep 0.1; done")) {
      until("it can't be renewed", () -> refusesWithoutWatchdog(command));
      command.end();
      assertThat(gone(command.process().pid())).isTrue();
    }
  }

  private static boolean refusesWithoutWatchdog(LeasedCommand command) {
    ProcessHandle.allProcesses()
        .filter(process -> isWatchdog(process, command))
        .forEach(ProcessHandle::destroyForcibly);
    return !renews(command, Moment.now());
  }

  private static boolean isWatchdog(ProcessHandle process, LeasedCommand command) {
    return commandLine(process).contains("\0watchdog\0" + command.process().pid() + "\0");
  }

  /** {@link ProcessHandle#info} cuts a command line as long as the watchdog's. */
  private static String commandLine(ProcessHandle process) {
    try {
      return Files.readString(Path.of("/proc/" + process.pid() + "/cmdline"));
    } catch (IOException ended) {
      return "";
    }
  }

  @Test
  void killingTheProductByNameMissesTheWatchdog() throws Exception {
    try (LeasedCommand command = start("sleep 600")) {
      List<String> lines =
          Awaitility.await()
              .atMost(Duration.ofMinutes(1))
              .until(
                  () ->
                      ProcessHandle.allProcesses()
                          .filter(process -> isWatchdog(process, command))
                          .map(LeasedCommandTest::commandLine)
                          .toList(),
                  found -> !found.isEmpty());
      assertThat(String.join("", lines))
          .doesNotContainIgnoringCase("ring", "daemon", "java")
          .doesNotContain(System.getProperty("java.io.tmpdir"));
      command.end();
    }
  }

  /** The command notes each TERM, and goes on until KILL. */
  @ParameterizedTest
  @ValueSource(
      strings = {"lapse end", "plan lapse", "plan signal end", "signal end", "lapse signal"})
  void aSlowCommandGetsOneTermForAllReasonsToStop(String reasons) throws Exception {
    String script = "exec >>$OUT; trap 'echo TERM' TERM; echo; while :; do sleep 0.1; done";
    try (LeasedCommand command =
        start(List.of("sh", "-c", script), Grace.ofService(Duration.ofSeconds(3)))) {
      until("it runs", () -> out().contains("\n"));
      for (String reason : reasons.split(" ", -1)) {
        switch (reason) {
          case "lapse" -> command.renewed(lease(Moment.now(), LeaseTimes.TERM_BEFORE_END));
          case "plan" -> command.terminate();
          case "signal" -> command.signal("TERM");
          default -> command.end();
        }
        until("it has got TERM", () -> out().contains("TERM"));
      }
      assertThat(command.process().waitFor(1, TimeUnit.MINUTES)).isTrue();
      assertThat(out()).isEqualTo("\nTERM\n");
    }
  }

  @Test
  void aTermThatTheOperatorRepeatsIsPassedOn() throws Exception {
    try (LeasedCommand command =
        start("trap 'trap - TERM; echo TERM' TERM; echo; while :; do sleep 0.1; done")) {
      until("it runs", () -> out().contains("\n"));
      command.signal("TERM");
      until("it has got TERM", () -> out().contains("TERM"));
      command.signal("TERM");
      assertThat(command.process().waitFor(1, TimeUnit.MINUTES)).isTrue();
      assertThat(command.process().exitValue()).isEqualTo(128 + 15);
    }
  }

  private static boolean renews(LeasedCommand command, Moment asked) {
    try {
      command.renewed(lease(asked, LeaseTimes.LOCAL));
      return true;
    } catch (IOException watchdogGone) {
      return false;
    }
  }

  /** Who is started in the background of a script ignores them, and so do all its children. */
  private static boolean interruptsAreIgnoredHere() throws IOException {
    return Files.readAllLines(Path.of("/proc/self/status")).stream()
        .filter(line -> line.startsWith("SigIgn:"))
        .anyMatch(line -> (Long.parseUnsignedLong(line.substring(7).strip(), 16) & 2) != 0);
  }

  @Test
  void signalsReachTheWholeGroupAlsoInterrupts() throws Exception {
    try (LeasedCommand command =
        start("trap 'exit 3' INT USR2; trap 'echo USR1' USR1; echo; while :; do sleep 0.1; done")) {
      until("it runs", () -> out().contains("\n"));
      command.signal("USR1");
      until("USR1", () -> out().contains("USR1"));
      command.signal(interruptsAreIgnoredHere() ? "USR2" : "INT");
      assertThat(command.process().waitFor(1, TimeUnit.MINUTES)).isTrue();
      assertThat(command.process().exitValue()).isEqualTo(3);
    }
  }

  @Test
  void othersGoToTheCommandAloneWhoseChildrenWouldDieOfThem() throws Exception {
    try (LeasedCommand command =
        start("trap 'echo got' USR1; (echo child; exec sleep 60) & wait; wait; echo never")) {
      until("it runs", () -> out().contains("child"));
      command.signal("USR1");
      until("USR1", () -> out().contains("got"));
      TimeUnit.MILLISECONDS.sleep(300);
      assertThat(out()).doesNotContain("never");
      command.end();
    }
  }

  @Test
  void aCommandIsEndedAlsoBeforeItHasAGroup() throws Exception {
    Path slow = Files.writeString(folder.resolve("setsid"), "#!/bin/sh\nexec sleep 60\n");
    assertThat(slow.toFile().setExecutable(true)).isTrue();
    ProcessBuilder settings = new ProcessBuilder();
    settings.environment().put("PATH", folder + ":" + System.getenv("PATH"));
    ProcessGroup group = ProcessGroup.start(List.of("true"), settings);

    group.end(Duration.ofSeconds(30));

    assertThat(group.process().exitValue()).isEqualTo(128 + 15);
  }

  @Test
  void aCommandThatIsNotThereEndsLikeInAShell() throws Exception {
    try (LeasedCommand command = start(List.of("/no/such/command"), Grace.LEADER)) {
      assertThat(command.process().waitFor(1, TimeUnit.MINUTES)).isTrue();
      assertThat(command.process().exitValue()).isEqualTo(127);
    }
    assertThat(ProcessGroup.find("/no/such/command", "")).isEmpty();
    assertThat(ProcessGroup.find("sh", "/nowhere:/bin")).contains(Path.of("/bin/sh"));
  }

  @Test
  void withoutSetsidPerlMakesTheSession() throws Exception {
    Path bin = Files.createDirectory(folder.resolve("bin"));
    for (String name : List.of("sh", "perl", "sleep")) {
      Path program = ProcessGroup.find(name, System.getenv("PATH")).orElseThrow();
      Files.createSymbolicLink(bin.resolve(name), program.toRealPath());
    }
    ProcessBuilder settings = new ProcessBuilder();
    settings.environment().put("PATH", bin.toString());
    ProcessGroup group = ProcessGroup.start(List.of("sh", "-c", "sleep 60 & wait"), settings);
    until("a group of its own", () -> group.signal("0"));
    assertThat(group.signal("KILL")).isTrue();
    assertThat(group.process().waitFor(20, TimeUnit.SECONDS)).isTrue();
    assertThat(group.awaitEmpty(Duration.ofSeconds(10))).isTrue();
  }
}
