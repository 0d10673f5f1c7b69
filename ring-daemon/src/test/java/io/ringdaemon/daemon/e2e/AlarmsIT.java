package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.process.ProcessGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * For each kind of work, the death of all its processes fires a shipped alert. An orderly end
 * raises nothing.
 */
@Tag("slow")
class AlarmsIT {
  private static final Duration SOON = Duration.ofMinutes(3);

  private static final String PROGRAM =
      """
      import signal, sys, ringdaemon
      name = sys.argv[1]
      def task(held):
          print("works", flush=True)
          while held.held():
              held.wait(60)
      signal.signal(signal.SIGTERM, lambda *_: sys.exit())
      me = ringdaemon.register(name + "-ring", id=sys.argv[2], port=9, ttl=30)
      me.ready()
      leader = ringdaemon.Leader(name + "-election", task, lease=60, quick_failover=True)
      if name == "killed":
          worker = ringdaemon.Worker("killed-pool", task, items=["door"])
          ringdaemon.once("killed-cron", lambda: None, every=1)
      print("started", flush=True)
      try:
          signal.pause()
      finally:
          me.leave()
      """;

  private static final Map<String, String> ALERTS =
      Map.of(
          "killed-election",
          "election_vacant",
          "killed-ring",
          "too_few_replicas",
          "killed-pool",
          "pool_unassigned",
          "killed-cron",
          "job_overdue",
          "killed-service",
          "job_overdue");

  @TempDir Path folder;
  private Cluster cluster;
  private Programs programs;
  private DaemonProcess node;

  @Test
  void whatHasDiedStaysAProblemUntilItIsRemoved() throws Exception {
    assumeTrue(
        ProcessGroup.find("promtool", System.getenv("PATH")).isPresent(),
        "no promtool here: apt-get install prometheus");
    try (Cluster daemons = EmbeddedDaemon.cluster(1, folder, "--set=quick_failover=true");
        Programs started = new Programs(daemons, folder)) {
      cluster = daemons;
      programs = started;
      node = cluster.node("ring-1");
      cluster.settled(cluster.nodes, SOON);
      Files.writeString(folder.resolve("program.py"), PROGRAM);

      List<Process> doomed =
          List.of(
              start("killed a"),
              start("killed b"),
              programs.start(node, "exec ring-daemon job killed-service -- sleep 600"));
      cluster.until(
          SOON,
          "all work runs",
          () ->
              node.status("/api/v1/jobs/killed-service") == 200
                  && node.status("/api/v1/pools/killed-pool") == 200
                  && node.json("/api/v1/elections/killed-election").hasNonNull("leader"));
      doomed.forEach(Process::destroyForcibly);
      deployAndStop();
      cluster.until(
          SOON,
          "the ring has dropped what it may, and the jobs are overdue",
          () ->
              node.json("/api/v1/rings/killed-ring").path("instances").size() == 1
                  && node.page("/api/v1/health").contains("overdue: killed-cron.")
                  && node.page("/api/v1/health").contains("run nowhere: killed-service."));

      cluster.until(
          SOON, "the election is down", () -> node.page("/api/v1/health").contains("have crashed"));
      assertAlertsFire(node.page("/metrics"));
      assertThat(Commands.run(node, "elections"))
          .containsPattern("killed-election +down")
          .containsPattern("deployed-election +idle");
      String status = Commands.run(node, "status");
      assertThat(status).startsWith("1 ").contains(ALERTS.keySet()).doesNotContain("deployed");
      for (String remedy :
          List.of(
              "ring-daemon elections killed-election --remove",
              "ring-daemon forget killed-ring --all-unhealthy")) {
        assertThat(status).contains(remedy);
        assertThat(programs.run(node, remedy)).startsWith("0 ");
      }
      cluster.until(
          SOON,
          "their warnings have ended",
          () -> !node.page("/api/v1/health").matches("(?s).*killed-(ring|election).*"));
    }
  }

  private Process start(String arguments) throws Exception {
    Process process =
        programs.start(
            node,
            "PYTHONPATH='%s' exec python3 -B program.py %s"
                .formatted(Programs.ROOT.resolve("clients/python"), arguments));
    cluster.until(
        SOON, arguments + " has started", () -> programs.output(process).contains("started"));
    return process;
  }

  /**
   * Four leaders in a row are stopped. If they counted as crashed, the election would be failing.
   */
  private void deployAndStop() throws Exception {
    List<Process> versions = new ArrayList<>(List.of(start("deployed 0")));
    for (int version = 0; version < 4; version++) {
      Process old = versions.get(version);
      cluster.until(SOON, "it leads", () -> programs.output(old).contains("works"));
      assertThat(node.json("/api/v1/elections/deployed-election").path("status").asString())
          .isNotIn("failing", "down");
      if (version < 3) {
        versions.add(start("deployed " + (version + 1)));
      }
      old.destroy();
      assertThat(programs.result(old)).startsWith("0 ");
    }
  }

  /**
   * Has promtool evaluate the shipped rules as if these metrics had been scraped for five minutes.
   */
  private void assertAlertsFire(String metrics) throws Exception {
    String series =
        metrics
            .lines()
            .filter(line -> line.matches(".*subject=\"(killed|deployed)-.*"))
            .map(line -> line.replaceFirst("(.*) (\\S+)", "{series: '$1', values: '$2+0x5'}"))
            .collect(Collectors.joining(", "));
    List<String> checks =
        new ArrayList<>(
            List.of("{expr: 'ALERTS{subject=~\"deployed.*\"}', eval_time: 5m, exp_samples: []}"));
    ALERTS.forEach((name, code) ->
        checks.add(
            "{expr: 'count(ALERTS{alertstate=\"firing\", code=\"%s\", subject=\"%s\"})', eval_time: 5m, exp_samples: [{labels: '{}', value: 1}]}"
                .formatted(code, name)));
    Files.writeString(
        folder.resolve("test.yml"),
        "{rule_files: ['%s'], tests: [{interval: 1m, input_series: [%s], promql_expr_test: [%s]}]}"
            .formatted(
                Programs.ROOT.resolve("docs/monitoring/alerts.yml"),
                series,
                String.join(", ", checks)));

    assertThat(programs.run(node, "promtool test rules test.yml"))
        .startsWith("0 ")
        .contains("SUCCESS");
  }
}
