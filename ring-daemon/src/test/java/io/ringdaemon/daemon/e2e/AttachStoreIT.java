package io.ringdaemon.daemon.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionRingCodec;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.store.RealServer;
import io.ringdaemon.store.consul.ConsulServer;
import io.ringdaemon.store.etcd.EtcdServer;
import io.ringdaemon.token.Tokens;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code ring-daemon attach --store} on real stores. scripts/dev/interop/run does it beside Cortex.
 */
@Tag("slow")
class AttachStoreIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String ROOT = "8f6c9d1e-0000-4000-8000-000000000001";
  private static final String READER = "8f6c9d1e-0000-4000-8000-000000000002";
  private static final String PARTITIONS = "/api/v1/partition-rings/";

  @TempDir Path folder;

  @Test
  void ringsAreFoundAndNeverConfused() throws Exception {
    try (EtcdServer etcd = EtcdServer.start(folder);
        Cluster cluster = new Cluster(folder)) {
      etcd.put("collectors/notes", "no ring".getBytes(UTF_8));
      DaemonProcess view =
          cluster.attach(
              "view",
              List.of(
                  "--store=etcd://" + etcd.endpoint(),
                  "--store-prefix=collectors",
                  "--store-prefix=logs/",
                  "--set=discovered_rings.ring.replication_factor=3"));
      awaitText(cluster, view, "/health", "No ring was found below collectors/ and logs/");
      assertThat(view.log)
          .content()
          .contains("gossip=off", "skipped keys without a ring: collectors/notes");

      etcd.put("collectors/compactor", ring("both", "compacts", "other"));
      etcd.put("collectors/ring", ring("both", "ingests", "undated"));
      etcd.put("collectors/ingester-partitions", partitions("ingests", "compacts", "other"));
      etcd.put("collectors/orders", partitions("compacts", "other", "ingests"));
      etcd.put("logs/late", partitions("late"));
      for (String name : List.of("ingester-partitions", "orders", "logs-late")) {
        cluster.until(LIMIT, name + " is found", () -> view.status(PARTITIONS + name) == 200);
      }
      assertThat(view.page("/ring"))
          .contains(
              "<h1><bdi>ring<", "assumed settings: 3 replicas, without zone", "undated is down");
      assertThat(view.page("/compactor/ring"))
          .contains("--set=discovered_rings.compactor.replication_factor=3");
      partitionsAreJudgedByTheirOwnRing(view);
      anIdOfSeveralRingsIsRefused(view, etcd);

      etcd.put("collectors/notes", ring("late"));
      awaitText(
          cluster, view, "/logs-late/partition-ring", "The active partition has a healthy owner");

      etcd.stop();
      assertThat(post(view, "/ring/ring", "forget=ingests"))
          .startsWith("504 ")
          .contains("Check before you repeat it");
    }
  }

  private static void partitionsAreJudgedByTheirOwnRing(DaemonProcess view) throws Exception {
    assertThat(view.page("/ingester-partitions/partition-ring"))
        .contains("Partitions 1 and 2 have no healthy owner");
    assertThat(removeOwner(view, "ingester-partitions", 0, "ingests"))
        .startsWith("1 ")
        .contains("may be running");
    assertThat(removeOwner(view, "ingester-partitions", 1, "compacts")).startsWith("0 ");

    assertThat(view.page("/orders/partition-ring"))
        .contains("assumed to be in the ring compactor", "--set=discovered_rings.orders.ring=NAME");
    assertThat(removeOwner(view, "orders", 2, "ingests"))
        .startsWith("1 ")
        .contains("ingests is healthy in the ring ring");

    assertThat(view.page("/logs-late/partition-ring"))
        .contains("whether anybody reads the partitions");
    assertThat(removeOwner(view, "logs-late", 0, "late"))
        .startsWith("1 ")
        .contains("its ring wasn't found");
    assertThat(post(view, "/partition-ring", "action=state_change_lock&partition_id=0&locked=true"))
        .startsWith("409 ")
        .contains("/orders/partition-ring");
  }

  private static void anIdOfSeveralRingsIsRefused(DaemonProcess view, RealServer store)
      throws Exception {
    assertThat(post(view, "/ring", "forget=both"))
        .startsWith("409 ")
        .contains("/compactor/ring", "/ring/ring");
    assertThat(post(view, "/ring", "forget=other")).startsWith("302 ");
    assertThat(post(view, "/ring/ring", "forget=both")).startsWith("302 ");
    assertThat(stored(store, "collectors/compactor")).containsExactly("both", "compacts");
    assertThat(stored(store, "collectors/ring")).containsExactly("ingests", "undated");
    assertThat(post(view, "/ring", "forget=undated")).startsWith("302 ");
    assertThat(stored(store, "collectors/ring")).containsExactly("ingests");
  }

  @Test
  void aReaderOfEtcdSeesTheRings() throws Exception {
    try (EtcdServer etcd = EtcdServer.start(folder, "--bcrypt-cost=4")) {
      etcd.put("collectors/ring", ring("ingests", "undated"));
      for (String command :
          List.of(
              "user add root:root",
              "user grant-role root root",
              "user add reader:" + READER,
              "role add reader",
              "role grant-permission reader --prefix read collectors/",
              "user grant-role reader reader",
              "auth enable")) {
        String line = "etcdctl --command-timeout=1m --endpoints=" + etcd.endpoint() + " " + command;
        assertThat(new ProcessBuilder(line.split(" ", -1)).start().waitFor()).as(line).isZero();
      }
      onlyReads(
          "--store=etcd://" + etcd.endpoint(),
          "--store-user=reader",
          "--store-password-file=" + secretFile());
    }
  }

  @Test
  void aReaderOfConsulSeesTheRings() throws Exception {
    String acl =
        "acl { enabled = true default_policy = \"deny\" tokens { initial_management = \"%s\" } }";
    try (ConsulServer consul = ConsulServer.start(folder, false, ROOT, acl.formatted(ROOT))) {
      consul.put("collectors/ring", ring("ingests", "undated"));
      var policy =
          Map.of("Name", "reader", "Rules", "key_prefix \"collectors/\" { policy = \"read\" }");
      var token = Map.of("SecretID", READER, "Policies", List.of(Map.of("Name", "reader")));
      consul.call("PUT", "acl/policy", DaemonProcess.JSON.writeValueAsBytes(policy));
      consul.call("PUT", "acl/token", DaemonProcess.JSON.writeValueAsBytes(token));
      onlyReads("--store=consul://" + consul.endpoint(), "--store-token-file=" + secretFile());
    }
  }

  private Path secretFile() throws IOException {
    return Files.writeString(folder.resolve("secret"), READER + "\n");
  }

  private void onlyReads(String... options) throws Exception {
    try (Cluster cluster = new Cluster(folder)) {
      DaemonProcess view = cluster.attach("view", List.of(options));
      awaitText(cluster, view, "/ring", "undated is down");
      awaitText(cluster, view, "/health", "search rulers/ and alertmanagers/");
      assertThat(view.page("/health")).containsIgnoringCase("permission denied");

      assertThat(post(view, "/ring", "forget=undated")).containsIgnoringCase("permission denied");
      assertThat(view.page("/ring"))
          .contains("undated is down")
          .doesNotContainIgnoringCase("permission denied");
      assertThat(view.page("/config")).doesNotContain(READER);
    }
  }

  private static void awaitText(Cluster cluster, DaemonProcess view, String path, String text) {
    cluster.await(
        LIMIT, path + " says " + text, () -> view.page(path), page -> page.contains(text));
  }

  private static String removeOwner(DaemonProcess view, String ring, int partition, String owner) {
    return Commands.run(
        view, "partition %s %d --remove-owner=%s".formatted(ring, partition, owner));
  }

  private static String post(DaemonProcess view, String path, String form) throws Exception {
    HttpResponse<String> answer =
        view.ask(
                view.to(path)
                    .timeout(LIMIT)
                    .header("Content-Type", "application/x-www-form-urlencoded")
                    .POST(BodyPublishers.ofString(form)))
            .orElseThrow();
    return answer.statusCode() + " " + answer.body();
  }

  private static List<String> stored(RealServer store, String key) throws Exception {
    return RingCodec.INSTANCE
        .decodeStored(SnappyBlock.decompress(store.get(key).orElseThrow(), 1 << 20))
        .content();
  }

  /** "undated" has Go's zero time as its heartbeat. */
  private static byte[] ring(String... ids) {
    RingDesc ring = RingDesc.EMPTY;
    for (String id : ids) {
      Instant heartbeat =
          id.equals("undated") ? Instant.parse("0001-01-01T00:00:00Z") : Instant.now();
      ring =
          ring.with(
              InstanceDesc.of(id, id + ":9095", "")
                  .withState(InstanceState.ACTIVE)
                  .withTokens(Tokens.of(Integer.toUnsignedLong(id.hashCode())))
                  .withTimestamp(heartbeat.getEpochSecond(), 0));
    }
    return SnappyBlock.compress(RingCodec.INSTANCE.encode(ring));
  }

  private static byte[] partitions(String... owners) {
    Instant now = Instant.now();
    PartitionRingDesc ring = PartitionRingDesc.EMPTY;
    for (int i = 0; i < owners.length; i++) {
      ring =
          ring.with(
                  PartitionDesc.of(i, Tokens.of(1000L * i + 1), now)
                      .withState(PartitionState.ACTIVE, now.getEpochSecond()))
              .with(OwnerDesc.of(owners[i], i, now.getEpochSecond()));
    }
    return SnappyBlock.compress(PartitionRingCodec.INSTANCE.encode(ring));
  }
}
