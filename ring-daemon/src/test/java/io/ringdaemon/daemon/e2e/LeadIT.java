package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Stalls;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code ring-daemon lead} beside three real daemons, which all tests share. Each command stamps
 * its start and a beat each 50 ms into one journal, by the host's one monotonic clock.
 */
@Tag("slow")
@Tag("alone")
class LeadIT {
  private static final Path ROOT = Path.of(System.getProperty("project.root"));
  private static final Duration START = Duration.ofMinutes(3);

  private static final String WORKER =
      """
      stamp() {
        read -r up rest </proc/uptime
        echo "${up%.*}${up#*.} $1 $$ $LEADER_ID $LEADER_EPOCH $RING" >>"$journal"
      }
      journal=$1
      trap 'stamp USR1' USR1
      trap 'stamp INT; exit 42' INT
      stamp start
      while sleep 0.05; do
        stamp beat
      done
      """;

  @TempDir static Path daemons;
  private static Cluster cluster;

  @TempDir Path folder;
  private final List<Process> leads = new ArrayList<>();

  private record Stamp(long at, String what, long pid, String id, long epoch, String ring) {
    static Stamp of(String line) {
      String[] words = line.split(" ", -1);
      return new Stamp(
          Long.parseLong(words[0]),
          words[1],
          Long.parseLong(words[2]),
          words[3],
          Long.parseLong(words[4]),
          words[5]);
    }
  }

  @BeforeAll
  static void startDaemons() throws IOException {
    cluster = Cluster.of(3, daemons);
  }

  @AfterAll
  static void stopDaemons() {
    cluster.close();
  }

  @BeforeEach
  void restore() throws Exception {
    cluster.restore(START);
  }

  @AfterEach
  void stop() throws IOException {
    leads.forEach(Process::destroyForcibly); // the watchdogs end what they ran
    for (Stamp start : starts()) {
      Awaitility.await("end of " + start).atMost(START).until(() -> !working(start.pid));
    }
  }

  private Process lead(DaemonProcess daemon, String... options) throws IOException {
    Path worker = Files.writeString(folder.resolve("worker"), WORKER);
    List<String> command =
        new ArrayList<>(
            List.of(
                "env",
                "--default-signal=INT", // where tests run in the background it is ignored
                ROOT.resolve("scripts/ring-daemon").toString(),
                "lead",
                "default",
                "--url=http://127.0.0.1:" + daemon.httpPort));
    command.addAll(List.of(options));
    command.addAll(List.of("--", "sh", worker.toString(), folder.resolve("journal").toString()));
    Process lead =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(folder.resolve("lead.log").toFile()))
            .start();
    leads.add(lead);
    return lead;
  }

  /** What the commands stamped, in order; without a line that is being written. */
  private List<Stamp> stamps() throws IOException {
    Path journal = folder.resolve("journal");
    return Files.exists(journal)
        ? Files.readAllLines(journal).stream()
            .filter(line -> line.split(" ", -1).length == 6)
            .map(Stamp::of)
            .sorted((one, other) -> Long.compare(one.at, other.at))
            .toList()
        : List.of();
  }

  private List<Stamp> starts() throws IOException {
    return stamps().stream().filter(stamp -> stamp.what.equals("start")).toList();
  }

  private Stamp last() throws IOException {
    List<Stamp> all = stamps();
    return all.get(all.size() - 1);
  }

  private static long uptime() throws IOException {
    String text = Files.readString(Path.of("/proc/uptime"));
    return Long.parseLong(text.substring(0, text.indexOf(' ')).replace(".", ""));
  }

  private Stamp awaitStart(int number) throws IOException {
    cluster.until(START, "command " + number, () -> starts().size() >= number);
    return starts().get(number - 1);
  }

  /** The start of a command that works after {@code at}, on another node than {@code first}. */
  private Stamp elsewhereAfter(Stamp first, long at) throws IOException {
    long pid = awaitStamp("a command elsewhere", it -> it.at > at && !it.id.equals(first.id)).pid;
    return awaitStamp("its start", it -> it.pid == pid);
  }

  private Stamp awaitStamp(String what, Predicate<Stamp> wanted) throws IOException {
    cluster.until(START, what, () -> stamps().stream().anyMatch(wanted));
    return stamps().stream().filter(wanted).findFirst().orElseThrow();
  }

  /**
   * Runs {@code lead} beside each daemon; the first start beside the lasting leader. On a busy
   * machine another node can lead for a while before that.
   */
  private Stamp leadBesideEach() throws IOException {
    String leader = cluster.lastingLeader(START).name;
    for (DaemonProcess node : cluster.nodes) {
      lead(node);
    }
    return awaitStamp("a command beside " + leader, it -> it.id.equals(leader));
  }

  private static void signal(String name, long pid) throws Exception {
    new ProcessBuilder("kill", "-" + name, "" + pid).start().waitFor();
  }

  private void awaitSilence(long pid) {
    cluster.until(START, "the command has ended", () -> !working(pid));
  }

  /** A command whose {@code lead} is frozen has ended although nobody took notice of it yet. */
  private static boolean working(long pid) {
    Path stat = Path.of("/proc/" + pid + "/stat");
    try {
      String text = Files.readString(stat);
      return !text.substring(text.lastIndexOf(')')).startsWith(") Z");
    } catch (IOException gone) { // "No such process" if it ends while the file is open
      return false;
    }
  }

  private void neverTwoAtOnce() throws IOException {
    long working = 0;
    for (Stamp stamp : stamps()) {
      if (stamp.what.equals("start")) {
        working = stamp.pid;
      } else {
        assertThat(stamp.pid).as("who works at " + stamp).isEqualTo(working);
      }
    }
  }

  @Test
  void whenTheDaemonIsKilledTheCommandRunsElsewhere() throws Exception {
    Stamp first = leadBesideEach();
    assertThat(first.ring).isEqualTo("default");
    long killed = uptime();
    cluster.node(first.id).kill();
    Stamp second = elsewhereAfter(first, killed);
    assertThat(second.epoch).isGreaterThan(first.epoch);
    neverTwoAtOnce();
  }

  @Test
  void whenAllOfAHostIsKilledTheCommandRunsElsewhere() throws Exception {
    Stamp first = leadBesideEach();
    int at = cluster.nodes.indexOf(cluster.node(first.id));
    long killed = uptime();
    signal("KILL", first.pid);
    leads.get(at).destroyForcibly();
    cluster.node(first.id).kill();
    assertThat(elsewhereAfter(first, killed).epoch).isGreaterThan(first.epoch);
    neverTwoAtOnce();
  }

  @Test
  void aFrozenDaemonsCommandStopsByItsOwnDeadlineBeforeAnotherStarts() throws Exception {
    Stamp first = leadBesideEach();
    DaemonProcess frozen = cluster.node(first.id);
    frozen.signal("STOP");
    Stamp second = elsewhereAfter(first, uptime());
    long lastBeat =
        stamps().stream().filter(one -> one.pid == first.pid).mapToLong(Stamp::at).max().orElse(0);
    assertThat(lastBeat).isLessThan(second.at);
    for (DaemonProcess other : cluster.others(frozen)) {
      cluster.until(
          START, "it is down", () -> other.page("/ring").contains(frozen.name + " is down."));
    }
    long continued = uptime();
    frozen.signal("CONT");
    cluster.until(
        START,
        "it takes the lead back",
        () -> starts().stream().anyMatch(it -> it.at > continued && it.id.equals(first.id)));
    neverTwoAtOnce();
  }

  @Test
  void aKilledOrFrozenLeadTakesItsCommandAlong() throws Exception {
    DaemonProcess node = cluster.lastingLeader(START);
    Process killed = lead(node);
    Stamp first = awaitStart(1);
    signal("KILL", killed.pid());
    awaitSilence(first.pid);

    Process frozen = lead(node);
    Stamp second = awaitStart(2);
    signal("STOP", frozen.pid());
    awaitSilence(second.pid);
    signal("CONT", frozen.pid());
    awaitStart(3);
    neverTwoAtOnce();
  }

  @Test
  void signalsAndTheExitCodeComeThrough() {
    // After a stall of 1.2 s, lead stops its command, and its TERM can come before our INT.
    Stalls.repeatIfStalled(Duration.ofSeconds(1), this::interruptLead);
  }

  private void interruptLead() throws Exception {
    Path log = folder.resolve("lead.log");
    Files.deleteIfExists(log);
    Files.deleteIfExists(folder.resolve("journal"));
    Process lead = lead(cluster.lastingLeader(START));
    awaitStart(1);
    cluster.until(
        START,
        "USR1",
        () -> {
          if (stamps().stream().anyMatch(one -> one.what.equals("USR1"))) {
            return true;
          }
          if (working(last().pid)) { // lead drops it until it has noticed that the command runs
            signal("USR1", lead.pid());
          }
          return false;
        });
    signal("INT", lead.pid());
    assertThat(lead.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(lead.exitValue()).as(Files.readString(log)).isEqualTo(42);
    assertThat(stamps().stream().map(Stamp::what).filter(what -> !what.equals("USR1")))
        .endsWith("INT");
  }

  @Test
  void onceItEndsWhenTheLeadIsLostAndATimeoutEndsTheWait() throws Exception {
    DaemonProcess node = cluster.lastingLeader(START);
    Process once = lead(node, "--once");
    awaitStart(1);
    node.kill();
    assertThat(once.waitFor(60, TimeUnit.SECONDS)).isTrue();
    // On a busy host, the deadline for KILL can come before TERM is sent. LeasedCommandTest has
    // their order.
    assertThat(once.exitValue()).isIn(128 + 15, 128 + 9);

    Process waiting = lead(node, "--timeout=1s");
    assertThat(waiting.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(waiting.exitValue()).isEqualTo(3);
    assertThat(Files.readString(folder.resolve("lead.log")))
        .contains("Waiting for the daemon. Can't reach")
        .contains("Gave up: Can't reach");
  }
}
