package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.StoreProcess;
import io.ringdaemon.feature.snapshots.SnapshotFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A real store is restored from its own snapshot, with running and with stopped daemons. */
@Tag("slow")
class StoreRestoreIT {
  private static final Duration LONG = Duration.ofMinutes(3);
  private static final String NOTE = "collectors/default/restored";
  private static final String LOCK = "/v1/kv/service/db/leader";
  private static final String JOBS = "/api/v1/jobs";
  private static final String BEGIN = JOBS + "/daily/begin?every=24h";
  private static final String HEALTH = "/api/v1/health";

  @TempDir Path folder;

  @Tag("thorough")
  @ParameterizedTest
  @ValueSource(strings = {"etcd", "consul"})
  void everyHostWarnsUntilTheNoteIsDeleted(String kind) throws Exception {
    try (StoreProcess store = StoreProcess.start(kind, folder);
        Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      List<String> options = new ArrayList<>(List.of("--set=rings.default.heartbeat_period=1s"));
      store.settings().forEach(option -> options.add("--set=rings.default.kvstore." + option));
      DaemonProcess first = cluster.add("first", DaemonProcess.freePort(), options);
      cluster.settled(cluster.nodes, LONG);
      Path snapshot = folder.resolve("snapshot");
      store.server().snapshot(snapshot);
      beginDailyJob(cluster, first);
      assertThat(first.page(HEALTH)).doesNotContain("restored");

      store.server().restore(snapshot);
      awaitWarning(cluster, first);
      assertThat(first.page(HEALTH))
          .contains((kind.equals("etcd") ? "etcdctl del " : "consul kv delete ") + NOTE);
      DaemonProcess newcomer = cluster.add("newcomer", DaemonProcess.freePort(), options);
      awaitWarning(cluster, newcomer);

      for (DaemonProcess node : cluster.nodes) {
        cluster.until(
            LONG,
            "the warning ends",
            () -> {
              store.server().delete(NOTE);
              return !node.page(HEALTH).contains("restored");
            });
      }

      cluster.nodes.forEach(DaemonProcess::terminate);
      first.end();
      newcomer.end();
      store.server().restore(snapshot);
      first.start();
      awaitWarning(cluster, first);
    }
  }

  /** The daemons don't gossip, and the second one starts only after the restore. */
  @Test
  void noTurnOrLockThatARunningDaemonHasSeenIsGrantedAgain() throws Exception {
    try (StoreProcess store = StoreProcess.start("etcd", folder);
        Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      List<String> options = new ArrayList<>(List.of("--set=locks.enabled=true"));
      store.settings().forEach(option -> options.add("--set=rings.default.kvstore." + option));
      DaemonProcess running = cluster.add("running", DaemonProcess.freePort(), options);
      DaemonProcess stopped = cluster.add("stopped", DaemonProcess.freePort(), options);
      cluster.settled(cluster.nodes, LONG);
      running.change("PUT", "/v1/kv/setting", "old");
      Path backup = folder.resolve("backup");
      store.server().snapshot(backup);
      String holder = session(stopped);
      assertThat(stopped.change("PUT", LOCK + "?acquire=" + holder, "").asBoolean()).isTrue();
      stopped.change("POST", BEGIN + "&holder=first", "");
      running.change("PUT", "/v1/kv/setting", "new");
      cluster.until(LONG, "it has seen the run", () -> running.page(JOBS).contains("daily"));
      stopped.terminate();
      stopped.end();

      store.server().restore(backup);
      stopped.start();
      for (DaemonProcess node : List.of(stopped, running)) {
        assertThat(node.change("PUT", LOCK + "?acquire=" + session(node), "").asBoolean())
            .isFalse();
        assertThatThrownBy(() -> node.change("POST", BEGIN + "&holder=second", ""))
            .hasMessageContaining("409");
      }
      awaitWarning(cluster, running);
      assertThat(running.page("/v1/kv/setting?raw")).isEqualTo("old");
      assertThat(running.change("PUT", LOCK + "?release=" + holder, "").asBoolean()).isTrue();
    }
  }

  private static String session(DaemonProcess node) throws Exception {
    return node.change("PUT", "/v1/session/create", "{\"TTL\":\"10m\",\"NodeChecks\":[]}")
        .required("ID")
        .asString();
  }

  /** A run of the referee has found this, with the seed 10302. */
  @Test
  void epochsThatWereAheadOfTheClockAreNotRepeated() throws Exception {
    try (StoreProcess store = StoreProcess.start("etcd", folder);
        Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      List<String> options = new ArrayList<>(List.of("--set=locks.enabled=true"));
      store.settings().forEach(option -> options.add("--set=rings.default.kvstore." + option));
      DaemonProcess node = cluster.add("first", DaemonProcess.freePort(), options);
      cluster.settled(cluster.nodes, LONG);
      beginDailyJob(cluster, node);
      moveEpochsAhead(node);
      Path backup = folder.resolve("backup");
      store.server().snapshot(backup);
      List<Long> lost = nextEpochAndIndex(cluster, node);

      for (boolean isStopped : List.of(false, true)) {
        if (isStopped) {
          node.terminate();
          node.end();
        }
        store.server().restore(backup);
        if (isStopped) {
          node.start();
        }
        awaitWarning(cluster, node);
        List<Long> next = nextEpochAndIndex(cluster, node);
        assertThat(next).zipSatisfy(lost, (now, before) -> assertThat(now).isGreaterThan(before));
        lost = next;
      }
    }
  }

  private void moveEpochsAhead(DaemonProcess node) {
    Path file = folder.resolve("ahead.snap");
    String url = "--url=http://127.0.0.1:" + node.httpPort;
    assertThat(Outcome.of("snapshot", "save", file.toString(), url, "--request-timeout=1m").err())
        .isEmpty();
    SnapshotFiles.moveAhead(file, Duration.ofHours(1));
    assertThat(
            Outcome.of("snapshot", "restore", file.toString(), url, "--request-timeout=1m").err())
        .isEmpty();
  }

  private static List<Long> nextEpochAndIndex(Cluster cluster, DaemonProcess node)
      throws Exception {
    cluster.settled(cluster.nodes, LONG);
    node.change("POST", "/api/v1/jobs/daily/begin?every=24h&now=true", "");
    node.change("PUT", "/v1/kv/key", "");
    return List.of(
        node.json("/api/v1/jobs/daily").at("/runs/0/epoch").asLong(),
        node.json("/v1/kv/key").at("/0/ModifyIndex").asLong());
  }

  private static void beginDailyJob(Cluster cluster, DaemonProcess node) throws Exception {
    cluster.settled(cluster.nodes, LONG);
    node.change("POST", BEGIN, "");
  }

  private static void awaitWarning(Cluster cluster, DaemonProcess node) {
    cluster.until(
        LONG,
        node.name + " names the jobs",
        () -> node.page(HEALTH).matches("(?s).*was restored.*What went back: [a-z; ]*jobs.*"));
  }
}
