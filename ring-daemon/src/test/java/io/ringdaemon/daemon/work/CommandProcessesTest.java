package io.ringdaemon.daemon.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.daemon.process.ProcessGroup;
import io.ringdaemon.daemon.process.ProcessMark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Java, the watchdog and the guard must each find the same processes, without the others. */
@Tag("slow")
class CommandProcessesTest {
  /** Outlasts TERM, and works in a child of its own. */
  private static final String WORK =
      """
      trap 'echo TERM >>terms' TERM
      (trap '' TERM; exec sleep 120) &
      echo $$ $! >pids
      until wait; do :; done
      """;

  private static final String UNTAG = "{ ulimit -S -x unlimited || ulimit -S -w unlimited; }; ";

  enum Finder {
    JAVA,
    WATCHDOG,
    GUARD
  }

  /** Each line, and whether all of its processes keep the tag. */
  private static final Map<String, Boolean> STARTERS =
      Map.of(
          "su -s /bin/sh nobody -c 'sh work; :'", false,
          "runuser -s /bin/sh nobody -c 'exec sh work'", false,
          "runuser -u nobody -- sh work", false,
          "sudo -u nobody setsid -w sh work", false,
          "timeout 1h su -s /bin/sh nobody -c 'setsid -w env -i sh work; :'", false,
          "setpriv --reuid=nobody setsid -f sh work; sleep 120", true,
          "timeout 1h sh work", true,
          "setsid -f env -i sh work", true);

  @TempDir Path folder;
  private Path notes;
  private final String tag = ProcessGroup.newTag();
  private final List<ProcessHandle> started = new ArrayList<>();

  @BeforeEach
  void prepare() throws IOException {
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxrwxrwx"));
    Files.writeString(folder.resolve("work"), WORK);
    notes = Files.createDirectory(folder.resolve("notes"));
  }

  @AfterEach
  void stop() {
    for (ProcessHandle process : started) {
      List<ProcessHandle> children = process.descendants().toList();
      process.destroyForcibly();
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }

  static Stream<Arguments> starters() {
    return STARTERS.keySet().stream()
        .sorted()
        .flatMap(line -> Arrays.stream(Finder.values()).map(it -> Arguments.of(it, line)));
  }

  @ParameterizedTest
  @MethodSource("starters")
  void allProcessesEndAndOnlyThoseWithTheTagAllowProof(Finder finder, String line)
      throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "only root can change users");
    assumeTrue(ProcessGroup.find("sudo", System.getenv("PATH")).isPresent(), "needs sudo");
    ProcessGroup command = start(line);
    List<Long> work = awaitWork();

    boolean proved = end(finder, command);

    assertThat(work).noneMatch(CommandProcessesTest::runs);
    assertThat(proved).isEqualTo(finder == Finder.GUARD && STARTERS.get(line));
  }

  @ParameterizedTest
  @EnumSource
  void notesLeadToASessionWhoseParentHasEnded(Finder finder) throws Exception {
    ProcessGroup command = start(UNTAG + "setsid sh work & wait");
    List<Long> work = awaitWork();
    command.takeNotes(Duration.ZERO);
    command.process().destroyForcibly().waitFor();

    assertThat(end(finder, command)).as("proof").isFalse();

    assertThat(work).noneMatch(CommandProcessesTest::runs);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "item: "})
  void aCommandOfAnotherUserCanOpenItsStandardError(String prefix) throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "only root can change users");
    // Without a prefix, standard output isn't a pipe of ours.
    String line = (prefix.isEmpty() ? "" : ": >/dev/stdout && ") + "echo note >/dev/stderr";
    try (LeasedCommand command =
        LeasedCommand.start(
            LeasedCommand.Kind.ITEM,
            List.of("setpriv", "--reuid=nobody", "sh", "-c", line),
            Map.of(),
            LeasedCommand.Grace.CRON,
            new Renewal.Granted(Moment.now(), Duration.ofMinutes(5)),
            Guard.none(),
            prefix)) {
      assertThat(command.process().waitFor()).isZero();
      assertThat(command.end()).isTrue();
    }
  }

  @Test
  void aRunningCommandIsSearchedFromTimeToTime() throws Exception {
    String line = "cd \"$0\"; " + UNTAG + "setsid sh work & wait";
    var lease = new Renewal.Granted(Moment.now(), Duration.ofMinutes(5));
    try (LeasedCommand command =
        LeasedCommand.start(
            LeasedCommand.Kind.ITEM,
            List.of("sh", "-c", line, folder.toString()),
            Map.of(),
            LeasedCommand.Grace.ofService(Duration.ZERO),
            lease)) {
      List<Long> work = awaitWork();
      until("its session is noted", () -> isNoted(work.get(0)));
      command.process().destroyForcibly().waitFor();

      command.end();

      until("its work has ended", () -> work.stream().noneMatch(CommandProcessesTest::runs));
    }
  }

  private static boolean isNoted(long session) throws IOException {
    try (Stream<Path> all = Files.list(Path.of(System.getProperty("java.io.tmpdir")))) {
      return all.filter(it -> it.getFileName().toString().startsWith("leased-command"))
          .flatMap(it -> Stream.ofNullable(it.toFile().list()).flatMap(Arrays::stream))
          .anyMatch(name -> name.startsWith("session." + session + "."));
    }
  }

  @ParameterizedTest
  @EnumSource
  void aLaterSessionWithANotedNumberIsLeftAlone(Finder finder) throws Exception {
    ProcessGroup stranger = ProcessGroup.start(List.of("sleep", "120"), new ProcessBuilder());
    started.add(stranger.process().toHandle());
    until("its session", () -> stranger.signal("0"));
    Files.createFile(notes.resolve("untagged"));
    Files.createFile(notes.resolve("session." + stranger.process().pid() + ".1"));
    ProcessGroup command = start("sh work");
    awaitWork();

    end(finder, command);

    assertThat(runs(stranger.process().pid())).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void aNestedCommandGetsOnlyKillAndItsHelpersGoOn(Finder finder) throws Exception {
    String helper = tagged("1073741823", "echo $$ >helper; exec setsid sleep 120");
    ProcessGroup command =
        start(
            "sh -c '%s' & sh -c '%s' & wait"
                .formatted(helper, tagged(ProcessGroup.newTag(), "exec setsid sh work")));
    List<Long> work = awaitWork();
    long helperPid = awaitPids("helper").get(0);
    until("it sleeps", () -> ProcessMark.of(helperPid).orElseThrow().name().equals("sleep"));

    assertThat(end(finder, command)).as("proof").isFalse();

    assertThat(work).noneMatch(CommandProcessesTest::runs);
    assertThat(folder.resolve("terms")).doesNotExist();
    assertThat(runs(helperPid)).isTrue();
  }

  private static String tagged(String tag, String line) {
    return "{ ulimit -S -x %1$s || ulimit -S -w %1$s; } 2>/dev/null; %2$s".formatted(tag, line);
  }

  private ProcessGroup start(String line) throws IOException {
    ProcessBuilder settings = new ProcessBuilder().directory(folder.toFile()).inheritIO();
    settings.redirectInput(ProcessBuilder.Redirect.PIPE);
    settings.environment().merge("PATH", ":/usr/sbin", String::concat);
    ProcessGroup command =
        ProcessGroup.start(List.of("sh", "-c", tagged(tag, line)), settings, tag, notes);
    started.add(command.process().toHandle());
    return command;
  }

  private List<Long> awaitWork() throws IOException {
    return awaitPids("pids");
  }

  private List<Long> awaitPids(String name) throws IOException {
    Path file = folder.resolve(name);
    until("it runs", () -> Files.exists(file) && Files.readString(file).endsWith("\n"));
    List<Long> pids =
        Arrays.stream(Files.readString(file).strip().split(" ")).map(Long::valueOf).toList();
    pids.forEach(pid -> ProcessHandle.of(pid).ifPresent(started::add));
    return pids;
  }

  /** Returns when the finder takes the command for ended: whether it gives proof. */
  private boolean end(Finder finder, ProcessGroup command) throws Exception {
    String pid = "" + command.process().pid();
    if (finder == Finder.JAVA) {
      command.end(Duration.ofMillis(100));
      until("it has ended", () -> command.killAfter(Duration.ZERO));
      return false;
    }
    Process script;
    if (finder == Finder.WATCHDOG) {
      String text = "exec <>/dev/stdin; echo left 0 30 >&0\n" + LeasedCommand.WATCHDOG;
      String program = "" + ProcessHandle.current().pid();
      var settings = new ProcessBuilder("sh", "-c", text, "watchdog", pid, tag, program);
      settings.environment().put("LEASE_FOLDER", notes.toString());
      script = settings.start();
    } else {
      String dead = "" + new ProcessBuilder("true").start().onExit().join().pid();
      script = new ProcessBuilder("sh", "-c", Guard.SCRIPT, "guard", dead, "test", "10").start();
      String began = ProcessMark.of(command.process().pid()).map(ProcessMark::started).orElse("0");
      assertThat(script.inputReader().readLine()).isEqualTo("ready");
      try (var lines = script.outputWriter()) {
        lines.write("command 0 %s %s %s %s\n".formatted(tag, pid, began, notes));
      }
    }
    started.add(script.toHandle());
    Callable<Boolean> proved =
        () -> ProcessMark.of(script.pid()).filter(it -> it.name().startsWith("ended")).isPresent();
    until("the script is done", () -> !script.isAlive() || proved.call());
    return proved.call();
  }

  private static boolean runs(long pid) {
    try {
      return !Files.readString(Path.of("/proc/" + pid + "/stat")).contains(") Z ");
    } catch (IOException none) {
      return false;
    }
  }

  private static void until(String what, Callable<Boolean> condition) {
    Awaitility.await(what)
        .atMost(Duration.ofSeconds(100))
        .pollInterval(Duration.ofMillis(20))
        .until(condition);
  }
}
