package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Workers and candidates in Python and Go outlive their daemon. */
@Tag("slow")
@Tag("alone")
class ClientFallbacksIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final Duration BEYOND_THE_LEASE = Duration.ofSeconds(17);

  /** Each program has a pool with one item, and an election, both named after its kind. */
  private static final List<String> KINDS =
      List.of("python3 -Bu main.py threads", "python3 -Bu main.py asyncio", "./worker go");

  private static final String PYTHON =
      """
      import asyncio, logging, ringdaemon, sys
      logging.basicConfig(level=logging.INFO)
      kind = sys.argv[1]

      def in_thread(grant):
          sys.stdout.write("start\\n")
          grant.wait(3600)
          sys.stdout.write("stop\\n")

      async def in_task(grant):
          sys.stdout.write("start\\n")
          try:
              await grant.wait(3600)
          finally:
              sys.stdout.write("stop\\n")

      task = in_thread if kind == "threads" else in_task
      with ringdaemon.Leader(kind, task):
          ringdaemon.work(kind, task, items=1, quick_failover=True)
      """;

  private static final String GO =
      """
      package main

      import (
        "context"
        "fmt"
        "os/signal"
        "syscall"

        "ring-daemon.local/ringdaemon"
      )

      func task[T any](ctx context.Context, _ T) error {
        fmt.Println("start")
        <-ctx.Done()
        fmt.Println("stop")
        return nil
      }

      func main() {
        ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
        defer stop()
        led := make(chan error)
        go func() { led <- ringdaemon.Lead(ctx, "go", task, ringdaemon.LeadOptions{}) }()
        ringdaemon.Work(ctx, "go", task, ringdaemon.WorkOptions{Items: []string{"a"}, QuickFailover: true})
        <-led
      }
      """;

  @Test
  void theirWorkOutlivesTheirDaemonAndIsHandedOverWithoutIt(@TempDir Path folder) throws Exception {
    try (Cluster cluster = new Cluster(folder);
        Programs programs = new Programs(cluster, folder)) {
      startDaemons(cluster, folder);
      Files.writeString(folder.resolve("main.py"), PYTHON);
      PoolClientsIT.buildGo(programs, cluster.nodes.get(0), folder, GO);
      cluster.settled(cluster.nodes, SOON);
      DaemonProcess leader = cluster.lastingLeader(SOON);
      DaemonProcess own = cluster.nodes.get((cluster.nodes.indexOf(leader) + 1) % 3);
      DaemonProcess standIn = cluster.nodes.get((cluster.nodes.indexOf(leader) + 2) % 3);
      List<Process> first = start(programs, own);
      Predicate<String> works = log -> count(log, "start") == 2 && count(log, "stop") == 0;
      cluster.until(SOON, "all work", () -> all(programs, first, works));
      List<Process> next = start(programs, leader);

      own.signal("STOP");
      assertThat(Commands.run(standIn, "drain --force")).contains("is drained");
      cluster.always(BEYOND_THE_LEASE, "no task stops", () -> all(programs, first, works));
      assertThat(all(programs, first, log -> fallbacksInUse(log) == 2)).as(cluster.logs()).isTrue();

      own.signal("CONT");
      cluster.until(SOON, "all return", () -> all(programs, first, it -> fallbacksInUse(it) == 0));
      assertThat(all(programs, first, works)).as(cluster.logs()).isTrue();
      assertThat(all(programs, next, log -> count(log, "start") == 0)).isTrue();

      own.kill();
      first.forEach(Process::destroy);
      for (Process process : first) {
        assertThat(programs.result(process)).startsWith("0 ").doesNotContain("n't leave");
      }
      cluster.until(SOON, "the next ones take over", () -> all(programs, next, works));
    }
  }

  /** Each names the next as its fallback, after a URL that answers 404. */
  private static void startDaemons(Cluster cluster, Path folder) throws IOException {
    int gossip = FreePorts.run(6);
    int http = gossip + 3;
    for (int i = 0; i < 3; i++) {
      String next = "http://127.0.0.1:" + (http + (i + 1) % 3);
      List<String> options =
          List.of(
              "--join=127.0.0.1:" + (gossip + (i + 1) % 3),
              "--set=pools.workers_may_create=true",
              "--set=pools.fallback_urls=[\"%s/nowhere\",\"%s\"]".formatted(next, next));
      cluster.nodes.add(new DaemonProcess("ring-" + i, http + i, gossip + i, folder, options));
    }
  }

  private static List<Process> start(Programs programs, DaemonProcess node) throws IOException {
    List<Process> started = new ArrayList<>();
    for (String kind : KINDS) {
      String line = "PYTHONPATH='%s/clients/python' exec %s".formatted(Programs.ROOT, kind);
      started.add(programs.start(node, line));
    }
    return started;
  }

  private static boolean all(Programs programs, List<Process> processes, Predicate<String> output)
      throws IOException {
    for (Process process : processes) {
      if (!output.test(programs.output(process))) {
        return false;
      }
    }
    return true;
  }

  private static long fallbacksInUse(String log) {
    return count(log, ".* until \\w+ own daemon answers.*") - count(log, ".* own daemon again.*");
  }

  private static long count(String log, String regex) {
    return log.lines().filter(line -> line.matches(regex)).count();
  }
}
