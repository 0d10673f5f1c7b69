package io.ringdaemon.daemon.interop;

import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.StoreProcess;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** A real Loki on loopback that keeps its rings in a store or in gossip. */
final class LokiProcess extends GrafanaProcess {
  /** Its four rings: the key below {@code collectors/}, and the page. */
  static final Map<String, String> PAGES =
      Map.of(
          "ring", "/ring",
          "distributor", "/distributor/ring",
          "scheduler", "/scheduler/ring",
          "compactor", "/compactor/ring");

  static final int HEARTBEAT_SECONDS = 2;

  /** {@code target} is {@code all} or one of its parts. */
  LokiProcess(String id, String target, Path folder, StoreProcess store) throws IOException {
    this(id, target, folder, DaemonProcess.freePort(), store.kvstoreOfLoki(), "{}");
  }

  /**
   * One that keeps its rings in gossip, on {@code gossipPort}.
   *
   * @param prefix begins the keys of its rings
   */
  static LokiProcess gossiping(
      String id, String target, Path folder, int gossipPort, int seed, String prefix)
      throws IOException {
    return new LokiProcess(
        id,
        target,
        folder,
        DaemonProcess.freePort(),
        "{store: memberlist, prefix: %s}".formatted(prefix),
        memberlist(id, gossipPort, seed));
  }

  private LokiProcess(
      String id, String target, Path folder, int port, String kvstore, String memberlist)
      throws IOException {
    super(
        "loki",
        id,
        target,
        folder,
        port,
        config(id, port, folder.resolve(id + ".data"), kvstore, memberlist));
  }

  private static String config(String id, int port, Path data, String kvstore, String memberlist) {
    return """
    auth_enabled: false
    server: {http_listen_address: 127.0.0.1, http_listen_port: %d, grpc_listen_address: 127.0.0.1, grpc_listen_port: %d}
    analytics: {reporting_enabled: false}
    memberlist: %s
    common:
      path_prefix: %s
      replication_factor: 1
      instance_addr: 127.0.0.1
      ring: {instance_id: %s, instance_addr: 127.0.0.1, heartbeat_period: %ds, kvstore: %s}
      storage: {filesystem: {chunks_directory: %4$s/chunks, rules_directory: %4$s/rules}}
    schema_config: {configs: [{from: "2024-01-01", store: tsdb, object_store: filesystem, schema: v13, index: {prefix: index_, period: 24h}}]}
    """
        .formatted(
            port, DaemonProcess.freePort(), memberlist, data, id, HEARTBEAT_SECONDS, kvstore);
  }

  /** The page people look at. */
  String page(String ring) throws InterruptedException {
    return html(path(ring));
  }

  /** What its page says as JSON, by instance id; empty when it can't be reached. */
  Map<String, JsonNode> shards(String ring) throws InterruptedException {
    return shards(json(path(ring)));
  }

  /** Presses "Forget" on its page; the status of the answer. */
  int forget(String ring, String instance) throws InterruptedException {
    return post(
        path(ring),
        BodyPublishers.ofString("forget=" + instance),
        "Content-Type",
        "application/x-www-form-urlencoded");
  }

  /** How often it logged that a CAS came too late and was made again. */
  long conflicts() throws IOException {
    try (var lines = Files.lines(log)) {
      return lines
          .filter(
              line ->
                  line.contains("failed to CAS, revision and version did not match in etcd")
                      || line.contains("error CASing, trying again"))
          .count();
    }
  }

  private static String path(String ring) {
    return Optional.ofNullable(PAGES.get(ring)).orElseThrow();
  }
}
