package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.config.KvStoreConfig;
import io.ringdaemon.store.Tls;
import io.ringdaemon.store.consul.ConsulConfig;
import io.ringdaemon.store.etcd.EtcdConfig;
import java.util.List;
import java.util.Optional;

/** The options of stores as the clients take them; reads the files of secrets. */
final class StoreOptions {
  private StoreOptions() {}

  static EtcdConfig etcd(KvStoreConfig.Etcd options) {
    Tls tls =
        new Tls(
            options.tlsCertPath(),
            options.tlsKeyPath(),
            options.tlsCaPath(),
            options.tlsServerName(),
            options.tlsInsecureSkipVerify(),
            options.tlsCipherSuites().isEmpty()
                ? List.of()
                : List.of(options.tlsCipherSuites().split(",", -1)),
            options.tlsMinVersion().equals("VersionTLS13") ? "TLSv1.3" : "TLSv1.2");
    return new EtcdConfig(
        options.endpoints(),
        options.dialTimeout(),
        options.requestTimeout(),
        options.username(),
        options.secret(),
        options.tlsEnabled() ? Optional.of(tls) : Optional.empty());
  }

  static ConsulConfig consul(KvStoreConfig.Consul options) {
    Tls tls =
        new Tls(
            options.tlsCertPath(),
            options.tlsKeyPath(),
            options.tlsCaPath(),
            options.tlsServerName(),
            options.tlsInsecureSkipVerify(),
            List.of(),
            "");
    return new ConsulConfig(
        options.host(),
        options.secret(),
        options.requestTimeout(),
        options.httpClientTimeout(),
        options.consistentReads(),
        new ConsulConfig.WatchRate(options.watchRateLimit(), options.watchBurstSize()),
        options.tlsEnabled() ? Optional.of(tls) : Optional.empty());
  }
}
