package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.StoreProcess;
import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.table.internal.Seal;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Jobs as entries in a real etcd or Consul. {@code JobMoveStories} has the faults. */
@Tag("slow")
class JobsInStoreIT {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final String RING = "--set=rings.default.";
  private static final String VALUE = StoreProcess.PREFIX + "default/jobs";

  /** A request waits out a restore, for which the client of the harness is too impatient. */
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @TempDir Path folder;

  private static DaemonProcess start(
      Cluster cluster, StoreProcess store, String name, boolean option) throws Exception {
    List<String> options =
        new ArrayList<>(store.settings().stream().map(it -> RING + "kvstore." + it).toList());
    options.addAll(
        List.of(
            "--set=memberlist.join_through_store=true",
            RING + "health_from_mesh=" + option,
            RING + "num_tokens=2048"));
    if (!option) {
      options.add(RING + "jobs_as_entries=false");
    }
    return cluster.add(name, DaemonProcess.freePort(), options);
  }

  private static void restart(Cluster cluster, StoreProcess store, boolean option, String... names)
      throws Exception {
    for (String name : names) {
      DaemonProcess old = cluster.node(name);
      old.terminate();
      assertThat(old.end()).isZero();
      cluster.nodes.remove(old);
      start(cluster, store, name, option);
      cluster.settled(cluster.nodes, SOON);
    }
  }

  private static String begin(DaemonProcess node, String job) throws Exception {
    HttpRequest request =
        node.to("/api/v1/jobs/%s/begin?every=24h&wait=60s".formatted(job))
            .timeout(SOON)
            .POST(HttpRequest.BodyPublishers.noBody())
            .build();
    HttpResponse<String> answer = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    return answer.statusCode() + " " + answer.body();
  }

  private static void assertHadTurns(Cluster cluster, String... jobs) throws Exception {
    for (DaemonProcess node : cluster.nodes) {
      for (String job : jobs) {
        assertThat(begin(node, job)).contains("has had its turn");
      }
    }
  }

  private static boolean isSealed(StoreProcess store) throws Exception {
    return store
        .server()
        .get(VALUE)
        .filter(it -> Seal.matches(SnappyBlock.decompress(it, 1 << 20)))
        .isPresent();
  }

  static List<String> stores() {
    return Sample.of(List.of("etcd", "consul"), 2, 0);
  }

  @ParameterizedTest
  @MethodSource("stores")
  void jobsKeepTheirTurnsThroughTheMoveARestoreAndAFold(String kind) throws Exception {
    try (StoreProcess store = StoreProcess.start(kind, folder);
        Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      start(cluster, store, "one", false);
      start(cluster, store, "two", true);
      cluster.settled(cluster.nodes, SOON);
      assertThat(begin(cluster.node("two"), "job-1")).startsWith("200");
      assertThat(cluster.node("one").page("/api/v1/health"))
          .contains("jobs_as_entries, but it is missing on one");
      assertThat(isSealed(store)).isFalse();
      store.server().snapshot(folder.resolve("backup"));

      restart(cluster, store, true, "one");
      DaemonProcess follower = cluster.others(cluster.leader()).get(0);
      assertThat(begin(follower, "job-10")).startsWith("200");
      assertThat(isSealed(store)).isTrue();
      String url = kind + "://" + store.address();
      assertThat(Outcome.of("migrate", "--from=" + url, "--to=" + url).err())
          .contains("is sealed", "jobs --fold");

      cluster.until(SOON, "both have a copy", () -> follower.status("/api/v1/jobs/job-10") == 200);
      store.server().restore(folder.resolve("backup"));
      assertHadTurns(cluster, "job-1", "job-10");
      cluster.until(SOON, "it is sealed again", () -> isSealed(store));
      cluster.until(
          SOON,
          "the restore is a warning",
          () -> follower.page("/api/v1/health").contains("the table jobs"));

      restart(cluster, store, false, "one", "two");
      assertThat(begin(cluster.node("one"), "job-2")).startsWith("200");
      assertThat(isSealed(store)).isTrue();
      Commands.change(cluster.others(cluster.leader()).get(0), "jobs --fold");
      assertThat(isSealed(store)).isFalse();
      assertHadTurns(cluster, "job-1", "job-10", "job-2");
    }
  }

  @ParameterizedTest
  @MethodSource("stores")
  void migrateFoldsTheEntriesAndTheNewStoreIsNotTakenForARestoredOne(String kind) throws Exception {
    String other = kind.equals("etcd") ? "consul" : "etcd";
    try (StoreProcess from =
            StoreProcess.start(kind, Files.createDirectory(folder.resolve("from")));
        StoreProcess to = StoreProcess.start(other, Files.createDirectory(folder.resolve("to")));
        Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      DaemonProcess first = start(cluster, from, "one", true);
      cluster.settled(cluster.nodes, SOON);
      assertThat(begin(first, "job-1")).startsWith("200");
      assertThat(isSealed(from)).isTrue();
      first.terminate();
      assertThat(first.end()).isZero();
      cluster.nodes.remove(first);

      Outcome moved =
          Outcome.of(
              "migrate",
              "--from=%s://%s".formatted(kind, from.address()),
              "--to=%s://%s".formatted(other, to.address()),
              RING + "kvstore.prefix=" + StoreProcess.PREFIX);
      assertThat(moved.out()).contains("1 of 1 entries of jobs agree");
      assertThat(moved.code()).isZero();
      assertThat(isSealed(to)).isFalse();

      DaemonProcess second = start(cluster, to, "one", true);
      cluster.settled(cluster.nodes, SOON);
      assertThat(begin(second, "job-2")).startsWith("200");
      assertHadTurns(cluster, "job-1");
      assertThat(isSealed(to)).isTrue();
      assertThat(second.page("/api/v1/health")).doesNotContain("store_restored", "data_set_aside");
    }
  }
}
