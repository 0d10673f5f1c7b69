package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.console.FakeDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Jobs on two hosts and a witness. scripts/dev/hosts/jobs.py tests them with cron and failures. */
@Tag("slow")
class JobsIT {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final String CRON =
      "ring-daemon job nightly --every=24h -- sh -c 'echo $JOB_NAME >&2; exit 7'";

  @TempDir Path folder;

  @Test
  void jobsRunOnOneHostAndAreRememberedAfterARestartOfAll() throws Exception {
    try (Cluster cluster = new Cluster(folder);
        Programs programs = new Programs(cluster, folder)) {
      List<Integer> ports = Stream.generate(FreePorts::one).limit(3).toList();
      String voters =
          "127.0.0.1:%d,localhost:%d,127.0.0.1:%d"
              .formatted(ports.get(0), ports.get(1), ports.get(2));
      for (int i = 0; i < 3; i++) {
        cluster.add(
            "ring-" + i,
            ports.get(i),
            List.of(
                "--join=" + voters,
                "--set=rings.default.leader_election.voters=[" + voters + "]",
                "--set=rings.default.leader_election.patience=" + (i + 1),
                "--set=rings.default.register=" + (i < 2)));
      }
      List<DaemonProcess> hosts = cluster.nodes.subList(0, 2);
      DaemonProcess one = hosts.get(0);
      DaemonProcess two = hosts.get(1);
      DaemonProcess witness = cluster.nodes.get(2);
      cluster.settled(hosts, SOON);
      assertThat(one.json("/api/v1/rings/default/leader").path("strength").asString())
          .isEqualTo("strong");

      Process first = programs.start(one, CRON);
      assertThat(List.of(programs.run(two, CRON), programs.result(first)))
          .containsExactlyInAnyOrder("0 ", "7 nightly\n");
      assertThat(programs.run(two, CRON + " && echo next")).isEqualTo("75 ");
      assertThat(programs.run(two, "timeout 1m " + CRON + " && echo next")).isEqualTo("75 ");
      assertThat(programs.run(two, "cd . && " + CRON + "; echo $?")).isEqualTo("0 0\n");
      assertThat(programs.run(witness, CRON)).startsWith("1 ").contains("runs no jobs");

      String service = "exec ring-daemon job web %s -- sh -c 'touch %s; exec sleep 600'";
      programs.start(one, service.formatted("", "one"));
      cluster.until(SOON, "the service runs", () -> Files.exists(folder.resolve("one")));
      try (FakeDaemon web = new FakeDaemon()) {
        IntStream.range(0, 7).forEach(any -> web.answer("GET /ready", 503, ""));
        web.answer("GET /ready", 200, "");
        programs.start(two, service.formatted("--check=" + web.url() + "/ready", "two"));
        cluster.until(
            SOON,
            "a standby",
            () -> Commands.run(one, "drain --check").matches("(?s)0 .*move: The service web.*"));
        assertThat(Commands.run(one, "drain")).contains("may be turned off");
        assertThat(web.requests()).as("checks until the drain's end").hasSizeGreaterThan(7);
      }
      assertThat(Commands.run(witness, "drain --force")).startsWith("1 ").contains("Leave it on");
      assertThat(Commands.run(witness, "drain --undo")).startsWith("0 ");
      cluster.until(SOON, "the service has moved", () -> Files.exists(folder.resolve("two")));
      cluster.until(
          SOON, "the other host leads", () -> Commands.run(two, "leader --self").equals("0 "));
      assertThat(Commands.run(one, "leader --self")).startsWith("1 ");

      witness.kill();
      one.kill();
      cluster.until(
          SOON,
          "no majority",
          () -> two.ask(two.to("/leader")).orElseThrow().body().contains("needs 2 of 3 voters"));
      two.kill();
      one.start();
      two.start();
      cluster.until(
          SOON,
          "the host that isn't drained leads",
          () -> two.name.equals(Cluster.agreedLeader(hosts)));
      assertThat(programs.run(two, CRON)).isEqualTo("0 ");
      for (DaemonProcess host : hosts) {
        cluster.until(
            SOON,
            "each host shows the error",
            () -> Commands.run(host, "jobs nightly").endsWith(":\n  nightly\n"));
      }
      assertThat(one.json("/api/v1/drain").path("drained").asBoolean()).isTrue();
      assertThat(Commands.change(two, "jobs nightly --pause"))
          .matches("(?s)0 .*nightly +24h +paused .* failed +7\n");
    }
  }
}
