package io.ringdaemon.daemon.interop;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Three contenders with Consul's Go API compete through three daemons, without Consul. */
final class LockChecks implements AutoCloseable {
  private static final Duration START = Duration.ofMinutes(1);
  private static final Duration TAKE_OVER = Duration.ofMinutes(1);

  /** A program that prints "held" and "lost" in turn. */
  private record Contender(Process process, Path output) {
    boolean holds() throws IOException {
      List<String> lines = Files.readAllLines(output);
      return process.isAlive() && !lines.isEmpty() && lines.get(lines.size() - 1).equals("held");
    }
  }

  private final Interop interop;
  private final Path folder;
  private final Cluster cluster;
  private final List<Contender> contenders = new ArrayList<>();

  LockChecks(Interop interop, Path folder) throws IOException {
    this.interop = interop;
    this.folder = folder;
    this.cluster = Cluster.of(3, folder, "--set=locks.enabled=true");
  }

  void make() throws Exception {
    cluster.settled(cluster.nodes, START);
    interop.check(
        "locks", "a killed holder of the Go API's Lock is replaced", () -> moves("lock", 1));
    interop.check(
        "locks",
        "a killed holder of the Go API's Semaphore is replaced",
        () -> moves("semaphore", 2));
  }

  /** Kills holders until only the last contender is left. */
  private String moves(String kind, int holders) throws Exception {
    List<Contender> all = new ArrayList<>();
    for (DaemonProcess daemon : cluster.nodes) {
      Path output = folder.resolve(kind + "-" + daemon.name + ".out");
      Process process =
          new ProcessBuilder(
                  System.getProperty("lock"),
                  kind,
                  "127.0.0.1:" + daemon.httpPort,
                  "service/" + kind)
              .redirectOutput(output.toFile())
              .redirectError(folder.resolve(kind + "-" + daemon.name + ".err").toFile())
              .start();
      all.add(new Contender(process, output));
    }
    contenders.addAll(all);
    List<String> times = new ArrayList<>();
    for (int alive = all.size(); alive >= 1; alive--) {
      int expected = Math.min(holders, alive);
      Duration time =
          cluster.until(
              TAKE_OVER,
              expected + " of " + alive + " hold the " + kind,
              () -> count(all) == expected);
      times.add(time.toMillis() + " ms");
      cluster.always(
          Duration.ofSeconds(1), "as many hold the " + kind, () -> count(all) == expected);
      for (Contender one : all) {
        if (one.holds()) {
          one.process.destroyForcibly().waitFor();
          break;
        }
      }
    }
    return String.join(", ", times);
  }

  private static int count(List<Contender> contenders) throws IOException {
    int holding = 0;
    for (Contender one : contenders) {
      holding += one.holds() ? 1 : 0;
    }
    return holding;
  }

  @Override
  public void close() {
    contenders.forEach(one -> one.process.destroyForcibly());
    cluster.close();
  }
}
