package io.ringdaemon.daemon.setup;

import static io.ringdaemon.daemon.setup.StoreAccessFlags.require;

import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.config.StoreSpec;
import java.util.Optional;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code init} for etcd and Consul. */
final class StoreFlags {
  @Option(
      names = "--store",
      paramLabel = "URL",
      description =
          "etcd://HOST:PORT[,...] or consul://HOST:PORT. Begins a cluster there, without --hosts and voters.")
  private Optional<String> url = Optional.empty();

  @Option(
      names = "--store-prefix",
      paramLabel = "PREFIX",
      description = "Of the cluster's keys, if clusters share a store. Default: collectors/.")
  private Optional<String> prefix = Optional.empty();

  @Mixin private StoreAccessFlags access = new StoreAccessFlags();

  boolean hasUrl() {
    return url.isPresent();
  }

  boolean isAnyGiven() {
    return url.isPresent() || prefix.isPresent() || access.isAnyGiven();
  }

  /**
   * The store that these options name. If that has an address of {@code kept}, what they leave out
   * stays as it is there. Reads the files, and may ask for a secret.
   */
  ClusterStore create(Optional<ClusterStore> kept) {
    StoreSpec address = StoreAccessFlags.address(url.orElseThrow());
    Optional<ClusterStore> same =
        kept.filter(it -> it.isAt(ClusterStore.at(address, it.prefix()).place()));
    String given =
        prefix.or(() -> same.map(ClusterStore::prefix)).orElse(ClusterStore.DEFAULT_PREFIX);
    String whole = given.endsWith("/") ? given : given + "/";
    require(
        whole.length() <= 200 && whole.matches("/?([\\w-][\\w.-]*/)+"),
        "Invalid --store-prefix: use names of letters, digits, '.', '_' and '-' with slashes between them, such as rings/blue/.");
    require(
        address.store() == Store.ETCD || !whole.startsWith("/"),
        "Invalid --store-prefix: keys in Consul don't begin with a slash.");
    require(
        !whole.startsWith("ring-daemon/leader/"),
        "Invalid --store-prefix: the leaders' locks are below ring-daemon/leader/.");
    ClusterStore base = ClusterStore.at(address, whole);
    return access.apply(same.map(it -> base.with(address, it.access())).orElse(base), address);
  }

  /** The store of a join token, with what this host has of its own, such as a certificate. */
  ClusterStore override(ClusterStore ofToken) {
    StoreSpec address = url.map(StoreAccessFlags::address).orElse(ofToken.address());
    require(prefix.isEmpty(), "The token has the cluster's prefix: leave out --store-prefix.");
    require(
        address.store() == ofToken.address().store(),
        "The token's cluster is in %s: leave out --store.".formatted(ofToken));
    return access.apply(ofToken, address);
  }
}
