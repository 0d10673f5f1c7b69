package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.daemon.harness.DaemonLog;
import io.ringdaemon.daemon.harness.Hosts;
import io.ringdaemon.daemon.harness.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The commands in the documentation for users work as they are written. Three hosts are started as
 * docs/operations.md says; the commands run on the first of them, and those that start a daemon on
 * a fourth. As in a cluster that is in use, there are an application's ring, a pool and a job.
 */
@Tag("slow")
@Tag("alone")
class DocumentedCommandsIT {
  private static final Path ROOT = Path.of(System.getProperty("project.root"));
  private static final int FOURTH = 4;
  private static final long LIMIT_SECONDS = 180;
  private static final String KEYS = "gossip.keys";

  /** What can't run here, and why. Each pattern matches a command. */
  private static final Map<Pattern, String> EXCEPTIONS = new LinkedHashMap<>();

  static {
    except("^scripts/local-cluster", "LocalClusterIT runs it, and these daemons have its options");
    except(
        "--data-dir=data/[ab] |^kill -9 |forget=b |^export PATH=|ring-daemon register cache ",
        "the README's examples: ReadmeIT");
    except("^mvn ", "builds the project, as CI does");
    except("^npm install ", "needs a project beside the clone: clients/node/test/run");
    except("ring-daemon (attach|forget ring) ", "needs Cortex: scripts/dev/interop");
    except("^curl .*--oauth2-bearer", "needs the tokens of init: ExamplesIT");
    except("^apt-get |/etc/ring-daemon/", "changes this machine: CI installs the package");
    except(
        "ring-daemon init ",
        "changes this machine: InitIT, ring-daemon/src/package-tests/test-init");
    except(
        "ring-daemon voters (jobs )?--",
        "needs voters: ring-daemon/src/package-tests/test-runbooks");
    except(
        "ring-daemon snapshot restore ",
        "would change the leader under other commands: SnapshotIT");
    except(" gpg --encrypt ", "needs a key; KeptDataIT has the pipes");
    except("^systemctl ", "needs systemd");
    except("^(docker|podman|skopeo) ", "needs a container runtime");
    except("^ *consul ", "needs Consul: LocksIT");
    except("^ *patronictl ", "needs Patroni: scripts/dev/hosts/move_patroni.py");
    except("ring-daemon migrate ", "needs etcd and Consul: MigrateIT");
    except(
        "ring-daemon jobs? ",
        "needs celery, and jobs that have run: JobsIT, CeleryBeatIT, scripts/dev/hosts/jobs.py");
    except(
        "ring-daemon (pool|work) |poll-devices ",
        "needs cameras and their list: PoolsIT, PoolClientsIT");
    except("nginx -s reload", "would signal this machine's nginx: RoutingIT");
    except("^who=", "a line of the log");
  }

  /** Commands that go on until they are stopped. */
  private static final Pattern ENDLESS =
      Pattern.compile("--watch|^curl -s?N|wait=60s|ring-daemon (lead|register) ");

  /** Changes that the manual names only in its text. They must find their ring by themselves. */
  private static final List<String> WITHOUT_RING =
      List.of("ring-daemon read-only on", "ring-daemon read-only off", "ring-daemon resign");

  private static final Pattern STARTS_DAEMON = Pattern.compile("ring-daemon run ");
  private static final Pattern FORGETS = Pattern.compile("ring-daemon forget ");
  private static final Pattern ERROR = Pattern.compile("\"title\":\"[^\"]*\",\"status\":[45]");

  @TempDir Path folder;

  private final List<Running> running = new CopyOnWriteArrayList<>();

  /** A command that was started. */
  private record Running(String command, Process process, Path output) {
    String printed() throws IOException {
      return Files.readString(output);
    }

    void stop() {
      if (!process.isAlive()) {
        return; // its ID may have another owner
      }
      List<ProcessHandle> all =
          Stream.concat(process.descendants(), Stream.of(process.toHandle())).toList();
      all.forEach(ProcessHandle::destroyForcibly);
      all.forEach(one -> one.onExit().join());
    }
  }

  private static void except(String pattern, String reason) {
    EXCEPTIONS.put(Pattern.compile(pattern), reason);
  }

  private static boolean isExcepted(String command) {
    return EXCEPTIONS.keySet().stream().anyMatch(it -> it.matcher(command).find());
  }

  @Test
  void everyCommandWorks() throws Exception {
    Optional<String> obstacle = Hosts.obstacle();
    assumeTrue(obstacle.isEmpty(), obstacle::orElseThrow);
    List<String> shown = Docs.commands().stream().map(Docs.Command::text).toList();
    assertThat(EXCEPTIONS.keySet())
        .allMatch(exception -> shown.stream().anyMatch(it -> exception.matcher(it).find()));
    Set<String> commands = new LinkedHashSet<>(); // without those that differ in a comment only
    shown.stream()
        .filter(command -> !isExcepted(command))
        .map(it -> it.contains("\n") ? it : it.replaceFirst("\\s+# .*", ""))
        .map(it -> it.replaceFirst("^scripts/ring-daemon", "ring-daemon"))
        .forEach(commands::add);
    assertThat(commands).hasSizeGreaterThan(25);
    prepare();

    try (Hosts hosts = new Hosts(FOURTH)) {
      for (int host = 1; host <= FOURTH; host++) {
        hosts.ask(host, "ip", "address", "add", address(host) + "/24", "dev", "net0");
      }
      String keygen = take(commands, "ring-daemon keygen > " + KEYS + " && chmod");
      succeeds(hosts, keygen);
      List<Running> daemons = startCluster(hosts, take(commands, "ring-daemon run --bind="));
      startApplications(hosts);
      CompletableFuture<Void> further = startFurther(hosts, commands);

      List<Running> endless = new ArrayList<>();
      for (String command : commands) {
        if (ENDLESS.matcher(command).find()) {
          endless.add(start(hosts, 1, folder.resolve("commands"), command));
        }
      }
      for (String command : commands) {
        if (!matches(command, ENDLESS, STARTS_DAEMON, FORGETS)) {
          succeeds(hosts, command);
        }
      }
      for (Running command : endless) {
        assertThat(command.process().isAlive() || command.process().exitValue() == 0)
            .as("%s%n%s", command.command(), command.printed())
            .isTrue();
        assertThat(command.printed()).doesNotContainPattern(ERROR);
      }

      for (String command : WITHOUT_RING) {
        succeeds(hosts, command);
      }

      daemons.get(1).stop();
      await("ring-2 is down", () -> get(hosts, 1, "health").contains("ring-2 is down"));
      for (String command : commands) {
        if (FORGETS.matcher(command).find()) {
          succeeds(hosts, command);
        }
      }
      succeeds(hosts, "ring-daemon forget --all-unhealthy");
      succeeds(hosts, "ring-daemon forget --all-rings --all-unhealthy");
      further.get(LIMIT_SECONDS, TimeUnit.SECONDS);
    } finally {
      running.forEach(Running::stop);
    }
    running.forEach(it -> DaemonLog.assertNoException(it.output()));
  }

  private static boolean matches(String command, Pattern... patterns) {
    return List.of(patterns).stream().anyMatch(it -> it.matcher(command).find());
  }

  private static String address(int host) {
    return "10.0.0." + (host + 4);
  }

  /** Removes the first command that begins so. */
  private static String take(Set<String> commands, String beginning) {
    String found =
        commands.stream().filter(it -> it.startsWith(beginning)).findFirst().orElseThrow();
    commands.remove(found);
    return found;
  }

  /** The programs that the commands need; most in what is /usr/local/bin on the hosts. */
  private void prepare() throws IOException {
    Files.createDirectories(folder.resolve("commands"));
    Path programs = Files.createDirectories(folder.resolve("bin"));
    script(
        programs.resolve("ring-daemon"),
        "exec '" + ROOT.resolve("scripts/ring-daemon") + "' \"$@\"");
    script(programs.resolve("scheduler"), "exec sleep 600");
  }

  private static void script(Path file, String text) throws IOException {
    Files.writeString(file, "#!/bin/sh\n" + text + "\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  /** Starts the documented command on three hosts, with the host's own address. */
  private List<Running> startCluster(Hosts hosts, String command) throws Exception {
    String options =
        " --set locks.enabled=true --set rings.default.tokens_observe_period=1s"
            + " --set 'partition_rings.orders={min_partition_owners_duration: 1s}'";
    List<Running> daemons = new ArrayList<>();
    for (int host = 1; host < FOURTH; host++) {
      String own =
          command
              .replace(address(host), "OTHER")
              .replace(address(1), address(host))
              .replace("OTHER", address(1));
      daemons.add(start(hosts, host, home("ring-" + host), own + options));
    }
    for (int host = 1; host < FOURTH; host++) {
      int asked = host;
      await(
          "ring-" + host + " follows a leader",
          () -> get(hosts, asked, "health").contains("\"verdict\":\"Healthy. ring-"));
    }
    return daemons;
  }

  /** On the third host, which runs until the end. */
  private void startApplications(Hosts hosts) throws Exception {
    succeeds(hosts, "ring-daemon pool meters --count=2");
    for (String command : List.of("register accounts", "work meters", "job billing")) {
      start(hosts, 3, folder.resolve("commands"), "exec ring-daemon " + command + " -- sleep 900");
    }
    await("it serves", () -> get(hosts, 1, "rings/accounts/owners?key=k").contains("ACTIVE"));
    await("it works", () -> get(hosts, 1, "pools/meters/items/1").contains("held"));
    await("it runs", () -> get(hosts, 1, "jobs/billing").contains("running"));
  }

  /** Empty if the daemon of that host doesn't answer. */
  private static String get(Hosts hosts, int host, String path) throws Exception {
    String ask = "curl -s 'http://127.0.0.1:7980/api/v1/" + path + "' || true";
    return hosts.ask(host, "sh", "-c", ask);
  }

  /** Runs the commands that start a daemon, one after the other, on the fourth host. */
  private CompletableFuture<Void> startFurther(Hosts hosts, Set<String> commands) {
    List<String> starts = commands.stream().filter(it -> matches(it, STARTS_DAEMON)).toList();
    return CompletableFuture.runAsync(() -> {
      try {
        for (String command : starts) {
          Path home = home("further-" + starts.indexOf(command));
          String example = Docs.block("configuration.md", "yaml");
          Files.writeString(
              home.resolve("ring.yaml"), example.replace(address(1), address(FOURTH)));
          Running daemon = start(hosts, FOURTH, home, command);
          await(command, () -> daemon.printed().contains(" started. node="));
          daemon.stop();
        }
      } catch (Exception failed) {
        throw new IllegalStateException(failed);
      }
    });
  }

  /** A folder for a daemon, with the cluster's keys. */
  private Path home(String name) throws IOException {
    Path home = Files.createDirectories(folder.resolve(name));
    Files.copy(folder.resolve("commands").resolve(KEYS), home.resolve(KEYS));
    return home;
  }

  /** Runs a command on the first host. */
  private void succeeds(Hosts hosts, String command) throws Exception {
    String metrics = "curl -sf http://127.0.0.1:7980/metrics || true";
    assertThat(Requests.run(() -> hosts.ask(1, "sh", "-c", metrics), () -> result(hosts, command)))
        .as(command)
        .startsWith("0 ")
        .doesNotContainPattern(ERROR);
  }

  /** The exit code, a space, and the output. */
  private String result(Hosts hosts, String command) throws Exception {
    Running once = start(hosts, 1, folder.resolve("commands"), command);
    assertThat(once.process().waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)).as(command).isTrue();
    return once.process().exitValue() + " " + once.printed();
  }

  private Running start(Hosts hosts, int host, Path directory, String command) throws IOException {
    String shell = "hostname \"$1\" && mount --bind \"$2\" /usr/local/bin && exec sh -ec \"$3\"";
    String programs = folder.resolve("bin").toString();
    Path output = Files.createTempFile(folder, "output", "");
    ProcessBuilder builder =
        new ProcessBuilder(
                hosts.in(
                    host,
                    List.of(
                        "unshare",
                        "-u",
                        "sh",
                        "-c",
                        shell,
                        "sh",
                        "ring-" + host,
                        programs,
                        command)))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().merge("PATH", "/usr/local/bin:", (path, first) -> first + path);
    Running started = new Running(command, builder.start(), output);
    running.add(started);
    return started;
  }

  private void await(String what, Callable<Boolean> condition) throws Exception {
    long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
    while (!condition.call()) {
      if (System.nanoTime() > until) {
        StringBuilder logs = new StringBuilder("not within " + LIMIT_SECONDS + " s: " + what);
        for (Running one : running) {
          if (one.command().equals(what) || matches(one.command(), STARTS_DAEMON)) {
            logs.append("\n--- ").append(one.command()).append('\n').append(one.printed());
          }
        }
        throw new AssertionError(logs);
      }
      TimeUnit.MILLISECONDS.sleep(200);
    }
  }
}
