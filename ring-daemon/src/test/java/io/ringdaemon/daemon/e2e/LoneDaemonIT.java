package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.config.HostName;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A daemon that hasn't found its cluster doesn't act as one. */
@Tag("slow")
class LoneDaemonIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final int SERVFAIL = 2;

  private static final List<String> READS =
      List.of(
          "/rings/default/owners?key=k",
          "/rings/default/shuffle-shard?tenant=t&size=1",
          "/rings/default/instances/lone/token-ranges",
          "/rings/default/instances?tokens=true",
          "/rings/default?tokens=true",
          "/rings/default?loaded=true",
          "/rings/default?index=1&wait=1s",
          "/rings/default/targets/nodes",
          "/rings/cache",
          "/rings/cache/owners?key=k",
          "/rings/cache/leader",
          "/partition-rings/orders/partition?key=k",
          "/partition-rings/orders/shuffle-shard?tenant=t&size=1",
          "/pools/cameras",
          "/pools/cameras/items/door",
          "/elections/billing");

  private static final String APPLICATION =
      """
      import ringdaemon, sys, time
      me = ringdaemon.register("cache", id=sys.argv[1], port=9000, ttl=2,
                               on_handover=lambda change: print("peers", len(change.peers)))
      me.ready(120)
      print("ready")
      time.sleep(600)
      """;

  @TempDir Path folder;

  @Test
  void itRefusesApplicationsUntilItsSeedAnswers() throws Exception {
    Files.writeString(folder.resolve("application.py"), APPLICATION);
    Files.writeString(folder.resolve("targets.json"), "[]");
    int dns = DaemonProcess.freePort();
    try (Cluster cluster = EmbeddedDaemon.cluster(folder);
        Programs programs = new Programs(cluster, folder)) {
      DaemonProcess first = cluster.add("first", DaemonProcess.freePort(), List.of());
      DaemonProcess lone =
          cluster.add(
              "lone",
              DaemonProcess.freePort(),
              List.of(
                  "--join=127.0.0.1:" + DaemonProcess.freePort(),
                  "--set=dns.listen_port=" + dns,
                  "--set=partition_rings.orders={partitions: [0]}",
                  "--set=targets.nodes.files=['%s']".formatted(folder.resolve("targets.json"))));
      Process late = programs.start(lone, application("late"));
      Process early = programs.start(first, application("early"));
      cluster.until(SOON, "a first host works", () -> programs.output(early).contains("ready"));
      cluster.until(SOON, "it has loaded", () -> lone.status("/ready") == 200);

      for (String path : READS) {
        assertRefused(send(lone, "GET", path, ""), "has ever answered");
      }
      String returning = "{'incarnation':'a','registeredAt':'2026-01-01T00:00:00Z'}";
      for (String change :
          List.of(
              "PUT /rings/cache/registrations/w",
              "POST /jobs/report/begin?holder=h&every=1m",
              "POST /pools/cameras/workers/w",
              "POST /elections/billing/candidates/w")) {
        String[] words = change.split(" ", 2);
        assertRefused(send(lone, words[0], words[1], returning), "has ever answered");
      }
      String instances = "/rings/default/instances";
      assertRefused(send(lone, "DELETE", instances + "/first", ""), "has ever answered");
      assertRefused(send(lone, "DELETE", instances + "?unhealthy=true", ""), "has ever answered");
      assertRefused(send(lone, "PUT", instances + "/first/read-only", "true"), "has ever answered");
      assertThat(lone.status("/owner?key=k")).isEqualTo(503);
      assertThat(lone.status("/leader")).isEqualTo(503);
      assertThat(dnsCode(dns)).isEqualTo(SERVFAIL);
      assertThat(lone.status("/api/v1/rings/default")).as("for operators").isEqualTo(200);
      assertThat(programs.output(late)).doesNotContain("peers", "ready");

      send(
          lone,
          "POST",
          "/members/join",
          "{'addresses':['127.0.0.1:%d']}".formatted(first.gossipPort));
      cluster.until(SOON, "it is ready", () -> programs.output(late).contains("ready"));
      assertThat(programs.output(late).lines().filter(line -> line.startsWith("peers")))
          .first()
          .isEqualTo("peers 1");
      cluster.until(SOON, "DNS answers", () -> dnsCode(dns) == 0);

      assertDefaultIdsDiffer(cluster, first, lone);
    }
  }

  private static void assertDefaultIdsDiffer(
      Cluster cluster, DaemonProcess one, DaemonProcess other) throws Exception {
    String path = "/rings/race-%d/registrations/" + HostName.find().orElseThrow() + "-1";
    int[] race = {0};
    cluster.until( // a request may also come too late to meet the other
        SOON,
        "one of two processes that start at once is told of the other",
        () -> {
          String same = path.formatted(++race[0]);
          var there = new FutureTask<>(() -> send(other, "PUT", same, "{'incarnation':'b'}"));
          new Thread(there).start();
          HttpResponse<String> here = send(one, "PUT", same, "{'incarnation':'a'}");
          assertThat(List.of(here.statusCode(), there.get().statusCode()))
              .as("only one of them gets the ID")
              .containsExactlyInAnyOrder(200, 409);
          return (here.body() + there.get().body()).contains("has just registered");
        });
  }

  @Test
  void itIsNotReadyWhileItsSeedRefusesIt() throws Exception {
    Path key = Files.writeString(folder.resolve("keys"), "A".repeat(43) + "=\n");
    try (Cluster cluster = new Cluster(folder)) {
      DaemonProcess seed = cluster.add("seed", DaemonProcess.freePort(), List.of());
      String join = "--join=127.0.0.1:" + seed.gossipPort;
      List<DaemonProcess> refused =
          List.of(
              cluster.add(
                  "label",
                  DaemonProcess.freePort(),
                  List.of(join, "--bootstrap", "--set=memberlist.cluster_label=other")),
              cluster.add(
                  "key",
                  DaemonProcess.freePort(),
                  List.of(join, "--set=memberlist.encryption_keys_file=" + key)));
      for (DaemonProcess node : refused) {
        cluster.until(
            SOON,
            node.name + " is refused, and has no other reason not to be ready",
            () ->
                node.ask(node.to("/ready"))
                    .filter(answer -> answer.statusCode() == 503)
                    .filter(answer -> answer.body().contains("Not ready: every seed"))
                    .isPresent());
        assertRefused(send(node, "GET", "/rings/default/owners?key=k", ""), "refuses");
      }
      cluster.until(SOON, "the seed is ready", () -> seed.status("/ready") == 200);

      seed.kill();
      cluster.until(
          SOON,
          "the one that began a cluster works alone",
          () -> refused.get(0).status("/owner?key=k") == 200);
    }
  }

  private static String application(String id) {
    return "RING_DAEMON_WAIT=5m PYTHONPATH='%s' exec python3 -Bu application.py %s"
        .formatted(Programs.ROOT.resolve("clients/python"), id);
  }

  private static void assertRefused(HttpResponse<String> answer, String cause) {
    assertThat(answer.statusCode() + " " + answer.body())
        .as(answer.uri().toString())
        .startsWith("503 ")
        .contains(cause);
  }

  /** {@code json} has single quotes in place of double ones. */
  private static HttpResponse<String> send(
      DaemonProcess node, String method, String path, String json) throws InterruptedException {
    return node.ask(
            node.to("/api/v1" + path)
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"'))))
        .orElseThrow();
  }

  /** The response code for the addresses of the ring "default". */
  private static int dnsCode(int port) throws Exception {
    String header = "\0\1\0\0\0\1\0\0\0\0\0\0";
    String name = "\7default\7members\4ring\10internal\0";
    byte[] question = (header + name + "\0\1\0\1").getBytes(StandardCharsets.US_ASCII);
    try (var socket = new DatagramSocket()) {
      socket.setSoTimeout((int) SOON.toMillis());
      socket.send(
          new DatagramPacket(question, question.length, InetAddress.getLoopbackAddress(), port));
      var answer = new DatagramPacket(new byte[512], 512);
      socket.receive(answer);
      return answer.getData()[3] & 0xF;
    }
  }
}
