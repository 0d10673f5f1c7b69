package io.ringdaemon.daemon.interop;

import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** A real Mimir on loopback that keeps its rings and its elected replicas in gossip. */
final class MimirProcess extends GrafanaProcess {
  /** Its rings, as {@code ring-daemon attach} names them, and their pages. */
  static final Map<String, String> PAGES =
      Map.of(
          "ring", "/ingester/ring",
          "distributor", "/distributor/ring",
          "compactor", "/compactor/ring",
          "store-gateway", "/store-gateway/ring",
          "rulers-ring", "/ruler/ring");

  static final int FAILOVER_SECONDS = 6;

  /** {@code target} is {@code all} or one of its parts. */
  static MimirProcess start(String id, String target, Path folder, int gossipPort, int seed)
      throws IOException {
    Path data = Files.createDirectories(folder.resolve(id + ".data"));
    int port = DaemonProcess.freePort();
    String config = config(id, port, data, memberlist(id, gossipPort, seed));
    return new MimirProcess(id, target, folder, port, config);
  }

  private MimirProcess(String id, String target, Path folder, int port, String config)
      throws IOException {
    super("mimir", id, target, folder, port, config);
  }

  private static String config(String id, int port, Path data, String memberlist) {
    return """
    multitenancy_enabled: false
    usage_stats: {enabled: false}
    server: {http_listen_address: 127.0.0.1, http_listen_port: %d, grpc_listen_address: 127.0.0.1, grpc_listen_port: %d}
    memberlist: %s
    common: {storage: {backend: filesystem, filesystem: {dir: %4$s/common}}}
    blocks_storage: {storage_prefix: blocks, tsdb: {dir: %4$s/tsdb}, bucket_store: {sync_dir: %4$s/sync}}
    activity_tracker: {filepath: %4$s/activity.log}
    alertmanager: {data_dir: %4$s/alertmanager}
    alertmanager_storage: {storage_prefix: alerts}
    ruler_storage: {storage_prefix: rules}
    ruler: {rule_path: %4$s/rules, ring: &ring {instance_id: %5$s, instance_addr: 127.0.0.1}}
    compactor: {data_dir: %4$s/compactor, sharding_ring: *ring}
    ingester: {ring: {instance_id: %5$s, instance_addr: 127.0.0.1, replication_factor: 1, min_ready_duration: 0s}}
    store_gateway: {sharding_ring: {instance_id: %5$s, instance_addr: 127.0.0.1, replication_factor: 1}}
    query_scheduler: {ring: *ring}
    overrides_exporter: {ring: *ring}
    frontend: {address: 127.0.0.1}
    distributor: {ring: *ring, ha_tracker: {enable_ha_tracker: true, kvstore: {store: memberlist}}}
    limits: {accept_ha_samples: true, ha_cluster_label: cluster, ha_replica_label: __replica__, ha_tracker_update_timeout: 2s, ha_tracker_update_timeout_jitter_max: 0s, ha_tracker_failover_timeout: %6$ds}
    """
        .formatted(port, DaemonProcess.freePort(), memberlist, data, id, FAILOVER_SECONDS);
  }

  /** What the page of a ring says as JSON, by instance id; empty when it can't be reached. */
  Map<String, JsonNode> shards(String ring) throws InterruptedException {
    return shards(json(PAGES.get(ring)));
  }
}
