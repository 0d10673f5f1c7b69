package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.daemon.harness.StoreProcess;
import io.ringdaemon.feature.snapshots.SnapshotFiles;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * The runbook for a disaster: a busy cluster with voters is lost and goes on with etcd. That is
 * lost too, and goes on with voters.
 */
@Tag("slow")
class SnapshotIT {
  private static final Duration SOON = Duration.ofMinutes(3);

  @TempDir Path folder;

  @Test
  void listsKeysPausesAndTurnsReturnAndEveryEpochIsHigher() throws Exception {
    Path file = folder.resolve("cluster.snap");
    List<String> data;
    Map<String, Double> epochs;
    try (Site first = new Site(1, "")) {
      first.fill();
      data = first.data();
      first.startWork();
      first.snapshot("save", file);
    }
    try (StoreProcess etcd = StoreProcess.start("etcd", folder);
        Site second = new Site(2, "etcd://" + etcd.address())) {
      // Otherwise the clock alone would make the new epochs higher.
      long lastSecond = SnapshotFiles.moveAhead(file, Duration.ofHours(1));
      assertThat(second.attempt("restore", SnapshotFiles.withLargeKeys(file, 4)).err())
          .contains("doesn't fit into the store", "Nothing was changed");
      second.restore(file, data);
      epochs = second.startWork();
      assertThat(epochs)
          .allSatisfy(
              (what, epoch) -> assertThat(epoch).as(what).isGreaterThan((double) lastSecond));
      second.snapshot("save", file);
    }

    try (Site third = new Site(3, "")) {
      assertThat(third.attempt("restore", SnapshotFiles.withLargeKeys(file, 20)).err())
          .contains("keys don't fit", "Nothing was changed");
      third.restore(file, data);
      assertThat(third.startWork())
          .allSatisfy((what, epoch) -> assertThat(epoch).as(what).isGreaterThan(epochs.get(what)));
    }
  }

  /**
   * Two hosts that {@code init} has set up on addresses of their own. With voters, the third is
   * down.
   */
  private final class Site implements AutoCloseable {
    private final Cluster cluster = EmbeddedDaemon.cluster(folder);
    private final Path token;
    private final boolean hasVoters;

    Site(int number, String store) throws Exception {
      int port = FreePorts.run(3);
      List<String> addresses =
          IntStream.range(0, 3).mapToObj(host -> "127.0.0.1:" + (port + host)).toList();
      hasVoters = store.isEmpty();
      token = folder.resolve("host-" + number + "-0/operator.token");
      try {
        add(
            number + "-0",
            port,
            hasVoters ? "--hosts=" + String.join(",", addresses) : "--store=" + store);
        add(number + "-1", port + 1, "--join --wait=3m");
        cluster.settled(cluster.nodes, SOON);
      } catch (Exception | AssertionError failure) {
        cluster.close();
        throw failure;
      }
    }

    private void add(String number, int port, String options) throws Exception {
      String locks = "--set=locks.enabled=true";
      String[] settings = hasVoters ? new String[] {locks, Commands.PATIENT} : new String[] {locks};
      Commands.init(cluster, "host-" + number, port, options, settings);
    }

    /** Asks a daemon that doesn't lead, so that everything travels between the hosts. */
    Outcome attempt(String action, Path file) {
      DaemonProcess follower = cluster.others(cluster.leader()).get(0);
      return Outcome.inRealTime(
          "snapshot",
          action,
          file.toString(),
          "--request-timeout=1m",
          "--token-file=" + token,
          "--url=http://127.0.0.1:" + follower.httpPort);
    }

    Outcome snapshot(String action, Path file) {
      Outcome outcome = attempt(action, file);
      assertThat(outcome.code()).as(() -> outcome.err() + cluster.logs()).isZero();
      return outcome;
    }

    /** Waits for a leader. Apostrophes in the body stand for quotes. */
    private HttpResponse<String> ask(String method, String path, String body) throws Exception {
      DaemonProcess node = cluster.nodes.get(0);
      HttpResponse<String> answer =
          Requests.send(
              node.to(path).header("Authorization", "Bearer " + Files.readString(token).strip()),
              method,
              body.replace('\'', '"'));
      assertThat(answer.statusCode()).as(answer::body).isLessThan(500);
      return answer;
    }

    private JsonNode json(String method, String path, String body) throws Exception {
      return DaemonProcess.JSON.readTree(ask(method, path, body).body());
    }

    void fill() throws Exception {
      ask(
          "PUT",
          "/api/v1/pools/cameras",
          IntStream.range(0, 2_000)
              .mapToObj(i -> "{'name': 'tür-%d', 'data': '%0300d'}".formatted(i, i))
              .collect(Collectors.joining(",", "{'items': [", "]}")));
      ask("PUT", "/api/v1/pools/parts", "{'count': 1}");
      ask("PUT", "/v1/kv/large", "ä".repeat(100_000));
      ask("POST", "/api/v1/jobs/daily/begin?every=24h", "");
      ask("POST", "/api/v1/jobs/archive/begin?every=24h", "");
      ask("POST", "/api/v1/jobs/archive/pause", "");
      cluster.await(
          SOON, "the host has all", this::data, it -> !it.contains("") && it.contains("paused"));
    }

    /** A list's ETag stands for all its names and data. */
    List<String> data() throws Exception {
      return List.of(
          json("GET", "/api/v1/pools/cameras", "").path("etag").asString(""),
          json("GET", "/api/v1/pools/parts", "").path("etag").asString(""),
          json("GET", "/api/v1/jobs/archive", "").path("status").asString(""),
          ask("GET", "/v1/kv/large?raw", "").body());
    }

    void restore(Path file, List<String> data) throws Exception {
      assertThat(snapshot("restore", file).err()).contains("are left out: leader.");
      assertThat(ask("POST", "/api/v1/jobs/daily/begin?every=24h", "").body())
          .contains("has had its turn on host-1-0");
      cluster.await(SOON, "the data is equal", this::data, data::equals);
      assertThat(snapshot("restore", file).out()).contains("0 new, 0 replaced, 6 already there");
    }

    /** Takes a grant of each kind, and keeps it. Returns their epochs in seconds. */
    Map<String, Double> startWork() throws Exception {
      String session =
          json("PUT", "/v1/session/create", "{'NodeChecks': []}").path("ID").asString();
      ask("PUT", "/v1/kv/leader?acquire=" + session, "");
      JsonNode service =
          cluster.await(
              SOON,
              "the service runs",
              () -> askForWork("/api/v1/jobs/mailer/begin?holder=a&lease=10m", "", 200, 409),
              it -> it.has("epoch"));
      return Map.of(
          "lock",
          json("GET", "/v1/kv/leader", "").at("/0/ModifyIndex").asDouble() / 1e6,
          "service",
          service.path("epoch").asDouble() / 1e3,
          "item",
          grant("/api/v1/pools/parts/workers/w"),
          "item with data",
          grant("/api/v1/pools/cameras/workers/w"),
          "election",
          grant("/api/v1/elections/billing/candidates/c"),
          "ring",
          json("GET", "/api/v1/rings/default", "").path("epoch").asDouble());
    }

    /** Workers and standbys ask again and again until they get work. */
    private JsonNode askForWork(String path, String body, Integer... statuses) throws Exception {
      HttpResponse<String> answer = ask("POST", path, body);
      assertThat(answer.statusCode()).as(answer::body).isIn(List.of(statuses));
      return DaemonProcess.JSON.readTree(answer.body());
    }

    private double grant(String path) throws Exception {
      String renewal = "{'incarnation': 'a', 'lease': '10m', 'max': 1, 'seen': %d}";
      long seen = askForWork(path, renewal.formatted(0), 200).path("version").asLong();
      JsonNode held =
          cluster.await(
              SOON,
              path,
              () -> askForWork(path, renewal.formatted(seen), 200).path("hold"),
              it -> !it.isEmpty());
      return held.iterator().next().asDouble() / 1e3;
    }

    @Override
    public void close() {
      cluster.close();
    }
  }
}
