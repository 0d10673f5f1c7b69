package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Repeats;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.store.consul.ConsulServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Clients of Consul compete through three daemons, while clients and daemons are killed: the
 * command {@code consul lock}, a Python and a Java client. Each has a lock of its own.
 */
@Tag("slow")
class LocksIT {
  private static final List<String> CLIENTS = List.of("consul", "python", "java");
  private static final Duration SOON = Duration.ofMinutes(2);

  /** {@code consul lock}: twice a TTL of 15 s, a lock-delay of 15 s, up to 5 s until it tries. */
  private static final Duration TAKE_OVER = Duration.ofMinutes(2);

  /** A node that stays away for longer loses its sessions. */
  private static final Duration RESTART = Duration.ofSeconds(10);

  private static final int MAX_RESTARTS = 5;

  /** A program whose last line is "held" while it holds its lock. */
  private record Contender(String client, DaemonProcess daemon, Process process, Path output) {
    boolean holds() throws IOException {
      List<String> lines = Files.readAllLines(output);
      return process.isAlive() && !lines.isEmpty() && lines.get(lines.size() - 1).equals("held");
    }

    /** The client first: {@code consul lock} releases the lock when its command ends. */
    void kill() {
      List<ProcessHandle> children = process.descendants().toList();
      process.destroyForcibly();
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }

  @TempDir Path folder;
  private final List<Contender> contenders = new ArrayList<>();
  private String prefix = "service/";

  @AfterEach
  void stop() {
    contenders.forEach(Contender::kill);
  }

  private List<String> command(String client, DaemonProcess daemon) {
    String key = prefix + client;
    String address = "127.0.0.1:" + daemon.httpPort;
    return switch (client) {
      case "consul" ->
          List.of(
              ConsulServer.program(),
              "lock",
              "-http-addr=" + address,
              "-monitor-retry=60",
              key,
              "echo held; exec sleep 600");
      case "python" ->
          List.of(
              folder.resolve("python/bin/python").toString(),
              Path.of(System.getProperty("project.root"), "scripts/dev/interop/lock.py").toString(),
              address,
              key);
      default ->
          List.of(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-Xmx64m",
              "-XX:TieredStopAtLevel=1",
              "-cp",
              System.getProperty("java.class.path"),
              JavaLock.class.getName(),
              "127.0.0.1",
              Integer.toString(daemon.httpPort),
              key);
    };
  }

  private void installPython() throws Exception {
    Process install =
        new ProcessBuilder(
                "sh",
                "-ec",
                "python3 -m venv --without-pip python; pip3 --python python/bin/python install -q python-consul2==0.1.5")
            .directory(folder.toFile())
            .inheritIO()
            .start();
    assertThat(install.waitFor(2, TimeUnit.MINUTES)).isTrue();
    assertThat(install.exitValue()).as("python-consul2 is installed").isZero();
  }

  /** Starts one of each client. */
  private void contend(Cluster cluster, DaemonProcess daemon) throws IOException {
    for (String client : CLIENTS) {
      Path output = folder.resolve(client + "-" + contenders.size() + ".out");
      Path errors = folder.resolve(output.getFileName() + ".err");
      cluster.otherLogs.addAll(List.of(output, errors));
      Process process =
          new ProcessBuilder(command(client, daemon))
              .redirectOutput(output.toFile())
              .redirectError(errors.toFile())
              .start();
      contenders.add(new Contender(client, daemon, process, output));
    }
  }

  private List<Contender> at(DaemonProcess daemon) {
    return contenders.stream().filter(one -> one.daemon == daemon).toList();
  }

  /** Whether all locks are held through this daemon. */
  private boolean holdsAll(DaemonProcess daemon) throws IOException {
    int held = 0;
    for (Contender one : at(daemon)) {
      held += one.holds() ? 1 : 0;
    }
    return held == CLIENTS.size();
  }

  /** The session that holds the lock of {@code consul lock}. */
  private String session(DaemonProcess daemon) throws InterruptedException {
    return daemon
        .json("/v1/kv/" + prefix + "consul/.lock")
        .path(0)
        .path("Session")
        .asString("none");
  }

  /** A restart within {@link #RESTART} costs no lock. A slower one is repeated with new locks. */
  private void restart(Cluster cluster, DaemonProcess daemon, DaemonProcess other)
      throws Exception {
    for (int attempt = 1; !restartsInTime(cluster, daemon, other); attempt++) {
      assertThat(attempt).as("restarts slower than %s", RESTART).isLessThan(MAX_RESTARTS);
      stop();
      contenders.clear();
      prefix = "again-" + attempt + "/"; // the old keys are free only after a lock-delay
      contend(cluster, daemon);
      cluster.until(SOON, "each client holds its new lock", () -> holdsAll(daemon));
    }
  }

  /** Returns false if the restart was too slow to check that the lock is kept. */
  private boolean restartsInTime(Cluster cluster, DaemonProcess daemon, DaemonProcess other)
      throws Exception {
    cluster.until(SOON, "the session is known", () -> !session(other).equals("none"));
    String session = session(other);
    long began = System.nanoTime();
    daemon.terminate();
    daemon.end();
    daemon.start();
    cluster.until(
        SOON,
        "it is back",
        () -> daemon.status("/live") == 200 && other.instance(daemon.name).isPresent());
    Duration took = Duration.ofNanos(System.nanoTime() - began);

    cluster.settled(cluster.nodes, SOON);
    if (took.compareTo(RESTART) >= 0) {
      Repeats.report("the restart took " + took.toMillis() + " ms, too long to keep a session");
      return false;
    }
    cluster.always(
        RESTART.plusSeconds(1),
        "a restart costs no lock",
        () -> at(daemon).get(0).holds() && session(other).equals(session));
    return true;
  }

  @Test
  void locksOutliveTheLeaderAndMoveWhenTheirHolderOrItsDaemonDies() throws Exception {
    installPython();
    try (Cluster cluster = Cluster.of(3, folder, "--set=locks.enabled=true")) {
      cluster.settled(cluster.nodes, SOON);
      DaemonProcess leader = cluster.leader();
      DaemonProcess first = cluster.others(leader).get(0);
      DaemonProcess second = cluster.others(leader).get(1);
      contend(cluster, first);
      cluster.until(SOON, "the first of each client holds its lock", () -> holdsAll(first));
      restart(cluster, first, leader);
      cluster.until(SOON, "each client holds its lock again", () -> holdsAll(first));
      contend(cluster, leader);
      contend(cluster, second);

      leader.kill();
      cluster.until(
          TAKE_OVER,
          "another node leads",
          () -> {
            String next = Cluster.agreedLeader(List.of(first, second));
            return next != null && !next.equals(leader.name);
          });
      cluster.always(Duration.ofSeconds(1), "nobody lost a lock", () -> holdsAll(first));

      at(first).forEach(Contender::kill);
      cluster.until(TAKE_OVER, "others take over from killed clients", () -> holdsAll(second));

      contend(cluster, first);
      second.kill();
      cluster.until(TAKE_OVER, "others take over from a killed daemon", () -> holdsAll(first));
    }
  }
}
