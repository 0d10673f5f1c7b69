package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.StoreProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A pool with the longest list in a real etcd or Consul. */
@Tag("slow")
@Tag("thorough")
class PoolsInStoreIT {
  private static final Duration SOON = Duration.ofMinutes(4);
  private static final String KVSTORE = "--set=rings.default.kvstore.";
  private static final String HEAD = StoreProcess.PREFIX + "default/large-pools/head";
  private static final int ITEMS = 10_000;

  @TempDir Path folder;

  private static DaemonProcess start(
      Cluster cluster, StoreProcess store, String name, boolean gossips) throws Exception {
    List<String> options = new ArrayList<>();
    store.settings().forEach(it -> options.add(KVSTORE + it));
    options.add("--set=memberlist.join_through_store=" + gossips);
    options.add("--set=rings.default.unregister_on_shutdown=true");
    return cluster.add(name, DaemonProcess.freePort(), options);
  }

  /**
   * 2 MB of names that can't be compressed, which is more than one request takes in either store.
   */
  private Path list() throws Exception {
    Random random = new Random(1);
    List<String> names = new ArrayList<>();
    byte[] name = new byte[99];
    for (int i = 0; i < ITEMS; i++) {
      random.nextBytes(name);
      names.add(HexFormat.of().formatHex(name));
    }
    return Files.write(folder.resolve("list"), names);
  }

  private static Outcome setList(DaemonProcess node, String option) {
    return Outcome.inRealTime("pool", "cameras", option, "--url=http://127.0.0.1:" + node.httpPort);
  }

  private static boolean hasList(DaemonProcess node) throws InterruptedException {
    return node.status("/api/v1/pools/cameras") == 200
        && node.json("/api/v1/pools/cameras").path("items").size() == ITEMS;
  }

  @ParameterizedTest
  @ValueSource(strings = {"etcd", "consul"})
  void itNeedsTheOptionEverywhereOutlivesItsHostsAndAnEmptiedStoreAndIsNotMoved(String kind)
      throws Exception {
    try (StoreProcess store = StoreProcess.start(kind, folder);
        Cluster cluster = new Cluster(folder)) {
      DaemonProcess first = start(cluster, store, "first", true);
      DaemonProcess plain = start(cluster, store, "plain", false);
      cluster.settled(List.of(first, plain), SOON);
      assertThat(setList(plain, "--count=1").err()).contains("join_through_store");
      cluster.await(
          SOON,
          "the daemon without the option is named",
          () -> setList(first, "--count=1").err(),
          it -> it.contains("in etcd or Consul: plain."));
      plain.terminate();
      plain.end();

      cluster.settled(List.of(first), SOON);
      Commands.change(first, "pool cameras --items=" + list());
      first.terminate();
      first.end();
      DaemonProcess second = start(cluster, store, "second", true);
      cluster.until(SOON, "a new host reads the list", () -> hasList(second));
      assertThat(second.json("/api/v1/pools/cameras").path("strength").asString())
          .isEqualTo("strong");

      store.server().clear();
      cluster.until(SOON, "it is written back", () -> store.server().get(HEAD).isPresent());
      cluster.until(
          SOON,
          "the restore is a warning",
          () -> second.page("/api/v1/health").contains("the table large-pools"));

      String from = "--from=" + kind + "://" + store.address();
      cluster.await(
          SOON,
          "migrate refuses",
          () -> Outcome.inRealTime("migrate", from, "--to=" + kind + "://" + store.address()).err(),
          it -> it.contains("can't be moved: cameras"));

      second.terminate();
      second.end();
      List<String> multi = new ArrayList<>();
      store.settings().stream().skip(1).forEach(it -> multi.add(KVSTORE + it));
      multi.add(KVSTORE + "store=multi");
      multi.add(KVSTORE + "multi.primary=" + kind);
      multi.add(KVSTORE + "multi.secondary=memberlist");
      DaemonProcess moved = cluster.add("second", DaemonProcess.freePort(), multi);
      cluster.until(SOON, "it doesn't start with two stores", () -> !moved.running());
      assertThat(Files.readString(moved.log)).contains("which store: multi can't move");
    }
  }
}
