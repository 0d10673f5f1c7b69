package io.ringdaemon.daemon.interop;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.StoreProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** A real Cortex that keeps its rings and its elected replicas in a store or in gossip. */
final class CortexProcess extends Partner {
  /** The components that have the {@link #RINGS}. */
  static final String ALL = "distributor,ingester,compactor,store-gateway,ruler";

  /** The keys of its rings, by the names that {@code ring-daemon attach} gives them. */
  static final Map<String, String> RINGS =
      new TreeMap<>(
          Map.of(
              "ring", "collectors/ring",
              "distributor", "collectors/distributor",
              "compactor", "collectors/compactor",
              "store-gateway", "collectors/store-gateway",
              "rulers-ring", "rulers/ring"));

  static CortexProcess inStore(String id, String target, Path folder, StoreProcess store)
      throws IOException {
    String kvstore =
        "{store: %s, etcd: {endpoints: ['%s']}, consul: {host: '%2$s'}}"
            .formatted(store.kind(), store.address());
    return start(id, target, folder, kvstore, "{}");
  }

  static CortexProcess gossiping(String id, String target, Path folder, int gossipPort, int seed)
      throws IOException {
    String memberlist =
        """
        {node_name: %s, bind_addr: [127.0.0.1], bind_port: %d, advertise_addr: 127.0.0.1, advertise_port: %2$d, join_members: ["127.0.0.1:%d"]}\
        """
            .formatted(id, gossipPort, seed);
    return start(id, target, folder, "{store: memberlist}", memberlist);
  }

  private static CortexProcess start(
      String id, String target, Path folder, String kvstore, String memberlist) throws IOException {
    int port = DaemonProcess.freePort();
    Path data = Files.createDirectories(folder.resolve(id + ".data"));
    String ring =
        "kvstore: %s, instance_id: %s, instance_addr: 127.0.0.1, heartbeat_period: %ds"
            .formatted(kvstore, id, HEARTBEAT_SECONDS);
    String config =
        """
        auth_enabled: false
        server: {http_listen_address: 127.0.0.1, http_listen_port: %1$d, grpc_listen_address: 127.0.0.1, grpc_listen_port: %2$d, log_level: debug}
        memberlist: %3$s
        limits: {ingestion_rate_strategy: global, accept_ha_samples: true}
        blocks_storage: {backend: filesystem, filesystem: {dir: %4$s/blocks}, tsdb: {dir: %4$s/tsdb}, bucket_store: {sync_dir: %4$s/sync}}
        ruler_storage: {backend: filesystem, filesystem: {dir: %4$s/rules}}
        querier: {active_query_tracker_dir: %4$s/queries}
        ruler: {rule_path: %4$s/ruler, enable_sharding: true, ring: {%5$s}}
        compactor: {data_dir: %4$s/compactor, sharding_enabled: true, sharding_ring: {%5$s, wait_stability_min_duration: 0s}}
        store_gateway: {sharding_enabled: true, sharding_ring: {%5$s, wait_stability_min_duration: 0s, replication_factor: 1}}
        distributor:
          ring: {%5$s}
          ha_tracker: {enable_ha_tracker: true, kvstore: %6$s, ha_tracker_update_timeout: 2s, ha_tracker_update_timeout_jitter_max: 0s, ha_tracker_failover_timeout: 4s}
        ingester:
          lifecycler: {id: %7$s, address: 127.0.0.1, heartbeat_period: %8$ds, min_ready_duration: 0s, final_sleep: 0s, ring: {kvstore: %6$s, replication_factor: 1}}
        """
            .formatted(
                port,
                DaemonProcess.freePort(),
                memberlist,
                data,
                ring,
                kvstore,
                id,
                HEARTBEAT_SECONDS);
    Path file = Files.writeString(folder.resolve(id + ".yaml"), config);
    return new CortexProcess(
        id,
        folder,
        port,
        List.of(System.getProperty("cortex"), "-config.file=" + file, "-target=" + target));
  }

  private CortexProcess(String id, Path folder, int port, List<String> command) throws IOException {
    super(id, folder, port, command);
  }

  void awaitReady(Cluster cluster) {
    cluster.until(
        Duration.ofMinutes(4),
        id + " is ready",
        () -> {
          assertRuns();
          return status("/ready") == 200;
        });
  }

  @Override
  String path(String ring) {
    return "/"
        + Map.of("ring", "ingester", "rulers-ring", "ruler").getOrDefault(ring, ring)
        + "/ring";
  }

  /** Cortex's page has fewer fields than dskit's, and another form of times. */
  @Override
  JsonNode translated(JsonNode shard) {
    ObjectNode theirs = (ObjectNode) shard.deepCopy();
    theirs.remove(List.of("read_only", "read_only_updated_timestamp", "versions"));
    for (String time : List.of("timestamp", "registered_timestamp")) {
      theirs.put(time, shard.path(time).asString().replace("T", " ").replace("Z", " +0000 UTC"));
    }
    return theirs;
  }
}
