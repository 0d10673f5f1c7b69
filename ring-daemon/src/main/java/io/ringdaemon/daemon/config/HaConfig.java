package io.ringdaemon.daemon.config;

import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.process.HttpUrl;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The remote write proxy for Prometheus pairs.
 *
 * @param listenAddress {@code HOST:PORT}
 * @param forwardTo URLs of receivers; the first that can be reached is used
 * @param useSampleTime whether timestamps of samples decide about a failover, not their arrival
 * @param maxClusters of a tenant; 0 for no limit
 * @param kvstore where elections are stored
 */
public record HaConfig(
    boolean enabled,
    String listenAddress,
    boolean allowInsecure,
    List<String> forwardTo,
    String clusterLabel,
    String replicaLabel,
    String tenantHeader,
    Duration failoverTimeout,
    boolean useSampleTime,
    int maxClusters,
    Duration requestTimeout,
    String tlsCaPath,
    String tlsCertPath,
    String tlsKeyPath,
    KvStoreConfig kvstore)
    implements FeatureConfig {
  public HaConfig {
    listenAddress = HostPort.address(listenAddress);
    InvalidSetting.unless(
        HostPort.parse(listenAddress).isPresent(), "listen_address", listenAddress, "HOST:PORT");
    forwardTo = List.copyOf(forwardTo);
    for (String url : forwardTo) {
      InvalidSetting.unless(
          HookConfig.isHttp(url) && !HttpUrl.of(URI.create(url)).hasUnderscore(),
          "forward_to",
          url,
          "http://HOST… or https://HOST… for each, without a password");
    }
    checkLabel("cluster_label", clusterLabel);
    checkLabel("replica_label", replicaLabel);
    InvalidSetting.unless(
        !clusterLabel.equals(replicaLabel),
        "replica_label",
        replicaLabel,
        "another label than cluster_label");
    InvalidSetting.unless(
        tenantHeader.matches("[A-Za-z0-9-]{1,64}"),
        "tenant_header",
        tenantHeader,
        "the name of a header");
    InvalidSetting.unlessWithin("failover_timeout", failoverTimeout, "1s", "1h");
    InvalidSetting.unlessWithin("max_clusters", maxClusters, 0, 1_000_000);
    InvalidSetting.unlessWithin("request_timeout", requestTimeout, "1s", "5m");
  }

  private static void checkLabel(String option, String label) {
    InvalidSetting.unless(
        !label.isBlank() && label.length() <= 128, option, label, "at most 128 characters");
  }

  @Override
  public Optional<KvStoreConfig> store() {
    return Optional.of(kvstore);
  }

  @Override
  public void check(DaemonConfig whole, List<String> problems) {
    String host = HostPort.parse(listenAddress).orElseThrow().host();
    if (forwardTo.isEmpty()) {
      problems.add("ha.forward_to: name the remote write URL of the receiver");
    }
    if (tlsCertPath.isEmpty() != tlsKeyPath.isEmpty()) {
      problems.add("ha.tls_cert_path and ha.tls_key_path: set both, or neither");
    }
    for (String file : List.of(tlsCaPath, tlsCertPath, tlsKeyPath)) {
      if (!file.isEmpty() && !Files.isReadable(Path.of(file))) {
        problems.add("ha: " + file + ": no such file, or it may not be read");
      }
    }
    ConfigCheck.addStore("ha.kvstore.", kvstore, kvstore.prefix(), problems);
    if (!List.of(Store.MEMBERLIST, Store.ETCD, Store.CONSUL).contains(kvstore.store())) {
      problems.add("ha.kvstore.store: choose memberlist, etcd or consul");
    }
    if (!kvstore.prefix().endsWith("/")) {
      problems.add("ha.kvstore.prefix: end it with a slash, such as ha-tracker/");
    }
    if (!HostPort.isLoopback(host) && !allowInsecure) {
      problems.add(
          "ha.listen_address: "
              + host
              + " is beyond loopback, and the proxy has no credentials of its own: bind to"
              + " 127.0.0.1, or accept that with ha.allow_insecure: true");
    }
  }
}
