package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.disk.SavedTables;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.lock.internal.RevisionCodec;
import io.ringdaemon.table.internal.log.TableFormat;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Strong locks on two hosts and a witness, which has no option for locks. */
@Tag("slow")
class StrongLocksIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final String ENABLED = "locks.enabled=true";

  @TempDir Path folder;
  private final int ports = FreePorts.run(3);
  private final HttpClient http = HttpClient.newHttpClient();
  private Cluster cluster;

  @Test
  void locksBecomeStrongAndThenNeedOnlyTheDisksOfMostVoters() throws Exception {
    try (Cluster daemons = new Cluster(folder)) {
      cluster = daemons;
      DaemonProcess one = start(0, ENABLED);
      DaemonProcess two = start(1, ENABLED, "locks.strong=false");
      start(2, "rings.default.register=false");
      cluster.until(SOON, "two is named", () -> one.page("/health").contains("strong: host-1."));
      String session = put(one, "session/create", "{\"Checks\": []}").split("\"", -1)[3];
      assertThat(put(one, "kv/leader?acquire=" + session, "one")).startsWith("true");
      HttpResponse<String> before =
          await(two, "GET", "kv/leader", "", it -> it.statusCode() == 200);
      assertThat(strength(before)).isEqualTo("advisory");

      two.kill();
      cluster.nodes.remove(two);
      two = start(1, ENABLED);
      assertThat(readStrong(two, "leader").body()).contains(session);
      cluster.until(SOON, "two voters count", () -> hasCompleteCopy(1) && hasCompleteCopy(2));
      assertThat(put(one, "kv/last", "confirmed")).startsWith("true");

      // The first host doesn't return, and the gossiped copies weren't saved in time.
      for (DaemonProcess node : cluster.nodes) {
        node.kill();
      }
      cluster.nodes.clear();
      try (var files = Files.walk(folder)) {
        for (Path file : files.filter(it -> it.endsWith("default.locks")).toList()) {
          Files.delete(file);
        }
      }
      two = start(1, ENABLED);
      DaemonProcess witness = start(2, "rings.default.register=false");
      assertThat(readStrong(two, "last?raw").body()).isEqualTo("confirmed");
      HttpResponse<String> held = readStrong(two, "leader");
      assertThat(held.body()).contains(session);

      String index = held.headers().firstValue("X-Consul-Index").orElseThrow();
      var waiting =
          http.sendAsync(
              request(two, "GET", "kv/leader?wait=10m&index=" + index, ""),
              HttpResponse.BodyHandlers.ofString());
      witness.kill();
      cluster.until(SOON, "the holder learns that its daemon is alone", waiting::isDone);
      assertThat(waiting.get().statusCode()).isEqualTo(500);
      HttpResponse<String> stale =
          await(two, "GET", "kv/last?raw&stale", "", it -> it.body().equals("confirmed"));
      assertThat(stale.headers().firstValueAsLong("X-Consul-LastContact").orElseThrow())
          .isGreaterThan(3_000);
      await(two, "GET", "session/info/" + session, "", it -> it.body().contains(session));
      await(
          two, "GET", "session/info/" + session + "?consistent", "", it -> it.statusCode() == 500);
    }
  }

  @Test
  void theyHoldEightMebibytesThroughACrashAndALostDisk() throws Exception {
    try (Cluster daemons = new Cluster(folder)) {
      cluster = daemons;
      DaemonProcess one = start(0, ENABLED);
      DaemonProcess two = start(1, ENABLED);
      start(2, "rings.default.register=false");
      readStrong(two, "large/0");
      String value = "x".repeat(512 << 10);
      for (int i = 0; i < 15; i++) {
        assertThat(put(one, "kv/large/" + i, value)).startsWith("true");
      }
      assertThat(put(one, "kv/large/rest", value.substring(1_600))).startsWith("true");
      assertThat(put(one, "kv/more", "x".repeat(200))).contains("may take 8 MiB");
      cluster.until(SOON, "a warning", () -> two.page("/health").contains("locks is 99 % full"));
      assertThat(two.page("/metrics")).containsPattern("fullness_ratio\\{table=\"locks\"} 0\\.99");
      String session = put(two, "session/create", "{\"Checks\": []}").split("\"", -1)[3];
      assertThat(put(two, "kv/leader?acquire=" + session, "two")).startsWith("true");

      for (DaemonProcess node : cluster.nodes) {
        node.kill();
      }
      cluster.nodes.clear();
      for (String name : List.of("default.strong-locks", "default.locks")) {
        Files.deleteIfExists(folder.resolve("host-1").resolve(name));
      }
      one = start(0, ENABLED);
      DaemonProcess blank = start(1, ENABLED);
      start(2, "rings.default.register=false");
      for (DaemonProcess node : List.of(one, blank)) {
        assertThat(readStrong(node, "large/?recurse").body().length()).isGreaterThan(11_000_000);
        assertThat(readStrong(node, "leader").body()).contains(session);
        await(node, "GET", "session/list?consistent", "", it -> it.body().contains(session));
      }
    }
  }

  private DaemonProcess start(int host, String... settings) throws IOException {
    String all =
        "['127.0.0.1:%d','127.0.0.1:%d','127.0.0.1:%d']".formatted(ports, ports + 1, ports + 2);
    List<String> options = new ArrayList<>();
    options.add("--set=memberlist.join_members=" + all);
    options.add("--set=rings.default.leader_election.voters=" + all);
    options.add(Commands.PATIENT);
    List.of(settings).forEach(setting -> options.add("--set=" + setting));
    DaemonProcess node = cluster.add("host-" + host, ports + host, options);
    cluster.until(SOON, "host-" + host + " answers", () -> node.status("/api/v1/health") == 200);
    return node;
  }

  /** A voter that starts late counts only once the leader has sent it the locks. */
  private boolean hasCompleteCopy(int host) throws IOException {
    Path file = folder.resolve("host-" + host).resolve("default.strong-locks");
    var codec = new RevisionCodec<>(LockTableCodec.INSTANCE);
    return SavedTables.isComplete(
        file, new TableFormat<>(codec, codec::encodeCopy, codec::decodeCopy));
  }

  private HttpResponse<String> readStrong(DaemonProcess node, String key) {
    return await(
        node,
        "GET",
        "kv/" + key,
        "",
        it -> it.statusCode() != 500 && strength(it).equals("strong"));
  }

  private static String strength(HttpResponse<String> answer) {
    return answer.headers().firstValue("X-Ring-Daemon-Locks").orElse("");
  }

  private static String put(DaemonProcess node, String path, String body) throws Exception {
    return Requests.send(node.to("/v1/" + path), "PUT", body).body();
  }

  private HttpResponse<String> await(
      DaemonProcess node,
      String method,
      String path,
      String body,
      Predicate<HttpResponse<String>> wanted) {
    return cluster.await(
        SOON,
        method + " " + path,
        () -> http.send(request(node, method, path, body), HttpResponse.BodyHandlers.ofString()),
        wanted);
  }

  private static HttpRequest request(DaemonProcess node, String method, String path, String body) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.httpPort + "/v1/" + path))
        .method(method, HttpRequest.BodyPublishers.ofString(body))
        .timeout(SOON)
        .build();
  }
}
