package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.Processes;
import io.ringdaemon.Sample;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonLog;
import io.ringdaemon.daemon.harness.Hosts;
import io.ringdaemon.store.consul.ConsulServer;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Follows the README through all examples, in a network namespace, so with the README's ports. It
 * then stops, kills and freezes the examples of one terminal, and prints how long the other one
 * takes to replace them: the README's table.
 */
@Tag("slow")
class ReadmeIT {
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final Path README = Programs.ROOT.resolve("README.md");
  private static final int CAMERAS = 6;

  @TempDir Path folder;

  private final List<Program> started = new ArrayList<>();
  private Hosts hosts;
  private Cluster logs;
  private Examples examples;

  /** The README's blocks of {@code sh}, and the commands in its text. */
  private record Examples(
      String setUp,
      String lead,
      String register,
      String owners,
      String pool,
      String work,
      String job) {
    static Examples read() throws IOException {
      List<String> blocks = Docs.blocks("../README.md", "sh");
      List<String> lines = blocks.stream().skip(1).flatMap(String::lines).toList();
      assertThat(lines).as("this test runs each of these lines").hasSize(4);
      String text = Files.readString(README);
      return new Examples(
          blocks.get(0),
          last("`(python3 billing.py)`", text).orElseThrow(),
          lines.get(0),
          last("`(scripts/ring-daemon owners .*?)`", text).orElseThrow(),
          lines.get(1),
          lines.get(2),
          lines.get(3));
    }
  }

  private record Program(Process process, Path log) {
    String output() throws IOException {
      return Files.readString(log);
    }

    Stream<ProcessHandle> family() {
      return Stream.concat(Stream.of(process.toHandle()), process.descendants());
    }
  }

  /** The examples that keep running, at one daemon. */
  private final class Terminal {
    private final int daemon;
    private final Program billing;
    private final Program cache;
    private final Program cameras;

    Terminal(int daemon) throws IOException {
      this.daemon = daemon;
      billing = type(daemon, "exec " + examples.lead);
      cache = type(daemon, "exec " + examples.register.replace("8100", "810" + daemon));
      cameras = type(daemon, "exec " + examples.work);
    }

    Stream<Program> programs() {
      return Stream.of(billing, cache, cameras);
    }

    long epoch() throws IOException {
      return last("I lead, in epoch (\\d+)\n", billing.output()).map(Long::parseLong).orElse(0L);
    }

    long recordings() {
      return cameras
          .family()
          .filter(it -> it.info().commandLine().orElse("").endsWith("sleep 86400"))
          .count();
    }

    /** Whether the daemon of this terminal gives keys to the server of {@code other}. */
    boolean routesTo(Terminal other) throws Exception {
      return get(daemon, "cache/owners?key=user-42&count=2").contains(":810" + other.daemon + "\"");
    }
  }

  @BeforeEach
  void makeAClone() throws IOException {
    logs = new Cluster(folder);
    examples = Examples.read();
    for (String name : List.of("scripts", "clients")) { // so the daemons' data is in the folder
      Files.createSymbolicLink(folder.resolve(name), Programs.ROOT.resolve(name));
    }
    Files.writeString(folder.resolve("billing.py"), Docs.block("../README.md", "python"));
  }

  @AfterEach
  void stopEverything() throws IOException {
    started.forEach(it -> Processes.kill(it.process));
    if (hosts != null) {
      hosts.close();
    }
    DaemonLog.assertNoExceptionBelow(folder);
  }

  /** ring-daemon/src/package-tests/test-getting-started runs that page as root. */
  @Test
  void theCommandsForHostsAreThoseOfGettingStarted() throws IOException {
    String guide = Files.readString(Programs.ROOT.resolve("docs/getting-started.md"));
    List<String> commands =
        Docs.commands(README).stream()
            .map(Docs.Command::text)
            .dropWhile(it -> !it.startsWith("ring-daemon init "))
            .toList();

    assertThat(commands).isNotEmpty().allMatch(it -> guide.contains("# " + it));
  }

  /** When a line is pasted into zsh, a comment becomes arguments. */
  @Test
  void noCommandHasAComment() throws IOException {
    assertThat(Docs.commands(README)).isNotEmpty().noneMatch(it -> it.text().contains("#"));
    assertThat(Docs.blocks("../README.md", "sh")).noneMatch(it -> it.contains("#"));
  }

  @Test
  void theFirstExampleEndsWithAForgottenInstance() throws Exception {
    Optional<String> obstacle = Hosts.obstacle();
    assumeTrue(obstacle.isEmpty(), obstacle::orElseThrow);
    hosts = new Hosts(1);
    List<String> lines = Docs.commands(README).stream().map(Docs.Command::text).toList();
    String text = Files.readString(README);
    String url = last("Open <(.*?)>", text).orElseThrow();
    Callable<String> page =
        () -> hosts.ask(1, "sh", "-c", "curl -s --noproxy '*' -m 10 \"$0\" || true", url);
    Program shell = start("no_proxy='*' exec bash");
    try (PrintStream keyboard =
        new PrintStream(shell.process.getOutputStream(), true, StandardCharsets.UTF_8)) {
      lines.subList(0, 2).forEach(keyboard::println);
      logs.await(
          LIMIT,
          "both are healthy",
          page,
          it ->
              it.contains("Both instances are up.")
                  && !it.contains("replication_factor.")
                  && it.contains("leads because"));
      keyboard.println(lines.get(2));
      logs.await(
          LIMIT,
          "a leads, and b has a button",
          page,
          it -> it.contains("a leads because") && it.contains("confirm=b\">Forget"));
      keyboard.println(lines.get(3));
      logs.await(LIMIT, "b is forgotten", page, it -> it.contains("1 of 1 up"));
      keyboard.println(last("`(kill %.*?)`", text).orElseThrow() + "; wait");
      assertThat(logs.await(LIMIT, "a stops", shell::output, it -> it.contains("stopped. node=a")))
          .doesNotContain("curl:");
    }
  }

  /** Each takes minutes, so a sample has only the README's own cluster. */
  static List<String> stores() {
    return Sample.isWhole() ? List.of("none", "etcd", "consul") : List.of("none");
  }

  /** Starts it on its default port, and returns the option of local-cluster. */
  private String startStore(String store) throws IOException {
    if (store.equals("none")) {
      return "";
    }
    boolean etcd = store.equals("etcd");
    start(
        etcd
            ? "exec etcd"
            : "exec "
                + ConsulServer.program()
                + " agent -dev -log-level=warn -hcl=disable_update_check=true");
    String address = etcd ? "localhost:2379" : "127.0.0.1:8500";
    String check =
        "curl -s --noproxy '*' -m 10 %s%s || true"
            .formatted(address, etcd ? "/health" : "/v1/status/leader");
    logs.until(
        LIMIT,
        "the store has a leader",
        () -> hosts.ask(1, "sh", "-c", check).contains(etcd ? "true" : ":8300"));
    return " --store=" + store + "://" + address;
  }

  @ParameterizedTest
  @MethodSource("stores")
  void everyExampleRunsAndFailsOver(String store) throws Exception {
    Optional<String> obstacle = Hosts.obstacle();
    assumeTrue(obstacle.isEmpty(), obstacle::orElseThrow);
    hosts = new Hosts(1);
    Program cluster =
        start(
            "exec "
                + last("`(scripts/local-cluster)`", Files.readString(README)).orElseThrow()
                + startStore(store));
    logs.until(LIMIT, "the daemons agree", () -> cluster.output().contains("Ctrl-C stops"));
    String leader = last("leader: +(ring-\\d)", cluster.output()).orElseThrow();
    int one = Integer.parseInt(leader.substring("ring-".length())) - 1;
    int two = (one + 1) % 3;
    assertThat(succeeds(one, "curl -fs --noproxy '*' $RING_DAEMON_URL/config"))
        .as("the README's times after a kill need it")
        .contains("quick_failover: true");

    assertThat(succeeds(one, examples.job) + succeeds(two, examples.job))
        .containsOnlyOnce("the report\n");
    succeeds(one, examples.pool);
    succeeds(two, examples.pool);
    Terminal first = new Terminal(one);
    logs.until(LIMIT, "the first process leads", () -> first.epoch() > 0);
    Terminal second = join(two, first);
    logs.until(
        LIMIT,
        "a server owns the key",
        () -> last("user-42 .*-(810\\d)", finish(start(examples.owners))).isPresent());

    end(first, second, "TERM");
    Terminal third = join(one, second);
    end(second, third, "KILL");
    Terminal fourth = join(two, third);

    // The slowest case: the host also has the daemon that leads.
    String pid = last(leader + ": .* kill -9 (\\d+)", cluster.output()).orElseThrow();
    Map<String, Callable<Boolean>> takeovers = takeovers(third, fourth);
    takeovers.put(
        "the daemons' leader",
        () -> get(two, "default/leader").matches("(?s).*\"leaderId\":\"(?!" + leader + ")r.*"));
    signal(
        "STOP",
        Stream.concat(
            ProcessHandle.of(Long.parseLong(pid)).stream(),
            third.programs().flatMap(Program::family)));
    measure("a frozen host", takeovers);
  }

  /** Starts the examples at a daemon, and waits until they have their share. */
  private Terminal join(int daemon, Terminal other) throws IOException {
    Terminal joined = new Terminal(daemon);
    logs.until(
        LIMIT,
        "both terminals have keys and cameras",
        () ->
            joined.recordings() == CAMERAS / 2
                && other.recordings() == CAMERAS / 2
                && joined.routesTo(other)
                && joined.routesTo(joined));
    return joined;
  }

  private void end(Terminal ended, Terminal survivor, String signal) throws Exception {
    List<ProcessHandle> all = ended.programs().flatMap(Program::family).toList();
    signal(signal, ended.programs().map(it -> it.process.toHandle()));
    measure("SIG" + signal, takeovers(ended, survivor));
    logs.until( // a zombie is alive, but has no command
        LIMIT,
        "no process is left",
        () -> all.stream().allMatch(it -> it.info().command().isEmpty()));
  }

  private static Map<String, Callable<Boolean>> takeovers(Terminal failed, Terminal survivor) {
    Map<String, Callable<Boolean>> takeovers = new LinkedHashMap<>();
    takeovers.put("billing.py", () -> survivor.epoch() > failed.epoch());
    takeovers.put("cameras", () -> survivor.recordings() == CAMERAS);
    takeovers.put("cache", () -> !survivor.routesTo(failed) && survivor.routesTo(survivor));
    return takeovers;
  }

  private void measure(String event, Map<String, Callable<Boolean>> takeovers) {
    long began = System.nanoTime();
    logs.measure(
        LIMIT,
        "all examples move after " + event,
        () -> {
          for (var takeover : List.copyOf(takeovers.entrySet())) {
            if (takeover.getValue().call()) {
              double seconds = (System.nanoTime() - began) / 1e9;
              System.out.printf(
                  "After %s, %s moved in %.1f s%n", event, takeover.getKey(), seconds);
              takeovers.remove(takeover.getKey());
            }
          }
          return takeovers.isEmpty();
        });
  }

  /** A short-lived child may have ended already, so the exit code says nothing. */
  private static void signal(String name, Stream<ProcessHandle> processes) throws Exception {
    List<String> command = new ArrayList<>(List.of("sh", "-c", "kill -" + name + " \"$@\"", "sh"));
    processes.forEach(it -> command.add(String.valueOf(it.pid())));
    new ProcessBuilder(command).start().waitFor();
  }

  /** Empty if the daemon doesn't answer. */
  private String get(int daemon, String path) throws Exception {
    String url = "http://127.0.0.1:798" + daemon + "/api/v1/rings/" + path;
    return hosts.ask(1, "sh", "-c", "curl -s --noproxy '*' -m 10 \"$0\" || true", url);
  }

  private String succeeds(int daemon, String line) throws IOException {
    Program program = type(daemon, line);
    String output = finish(program);
    assertThat(program.process.exitValue()).as("%s%n%s", line, output).isZero();
    return output;
  }

  private String finish(Program program) throws IOException {
    logs.until(LIMIT, "the command ends", () -> !program.process.isAlive());
    return program.output();
  }

  /** Starts a line in a terminal that is set up for the daemon 0, 1 or 2. The shells take turns. */
  private Program type(int daemon, String line) throws IOException {
    return start(
        started.size() % 2 == 0 ? "bash" : "zsh",
        examples.setUp.replace(":7980", ":798" + daemon) + line);
  }

  private Program start(String script) throws IOException {
    return start("zsh", script);
  }

  private Program start(String shellOfUser, String script) throws IOException {
    Path log = folder.resolve("program-" + started.size() + ".log");
    ProcessBuilder shell =
        new ProcessBuilder(hosts.in(1, List.of(shellOfUser, "-ec", script)))
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    shell.environment().put("JAVA_HOME", System.getProperty("java.home"));
    shell.environment().put("PYTHONUNBUFFERED", "1"); // as on a terminal
    shell.environment().put("PYTHONDONTWRITEBYTECODE", "1");
    shell.environment().put("RING_DAEMON_REQUEST_TIMEOUT", "1m");
    Program program = new Program(shell.start(), log);
    started.add(program);
    logs.otherLogs.add(log);
    return program;
  }

  private static Optional<String> last(String regex, String text) {
    return Pattern.compile(regex)
        .matcher(text)
        .results()
        .map(it -> it.group(1))
        .reduce((a, b) -> b);
  }
}
