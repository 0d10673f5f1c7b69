package io.ringdaemon.daemon.config;

import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * A store in the options of {@code migrate} and {@code init}: {@code etcd}, with the addresses of
 * the configuration, or {@code etcd://HOST:PORT,…}. Consul has one address, that of an agent.
 */
public record StoreSpec(Store store, List<String> addresses) {
  /** Empty if the text is neither of these. */
  public static Optional<StoreSpec> parse(String text) {
    int at = text.indexOf("://");
    List<String> addresses = at < 0 ? List.of() : List.of(text.substring(at + 3).split(",", -1));
    return Store.named(at < 0 ? text : text.substring(0, at))
        .filter(store -> store != Store.INMEMORY && store != Store.MULTI)
        .filter(store -> store != Store.CONSUL || addresses.size() <= 1)
        .filter(store -> addresses.stream().allMatch(it -> HostPort.parse(it).isPresent()))
        .map(store -> new StoreSpec(store, addresses));
  }

  /** As {@link #parse} reads it. */
  @Override
  public String toString() {
    return store.word() + (addresses.isEmpty() ? "" : "://" + String.join(",", addresses));
  }

  /** The options, as {@code --set} has them, that keep {@code rings} there. */
  public List<String> sets(DaemonConfig config, Collection<String> rings, String nodeName) {
    List<String> sets = new ArrayList<>();
    sets.add("node_name=" + nodeName);
    sets.add("memberlist.bind_port=0");
    sets.add("memberlist.advertise_port=0");
    sets.add("memberlist.join_through_store=false");
    if (store == Store.MEMBERLIST) {
      sets.add("memberlist.join_members=" + quoted(seeds(config)));
    }
    for (String ring : rings) {
      String path = "rings.\"" + ring + "\".kvstore.";
      sets.add(path + "store=" + store.word());
      if (store == Store.ETCD && !addresses.isEmpty()) {
        sets.add(path + "etcd.endpoints=" + quoted(addresses));
      }
      if (store == Store.CONSUL && !addresses.isEmpty()) {
        sets.add(path + "consul.host=" + addresses.getFirst());
      }
    }
    return sets;
  }

  /** Those named, else those configured, else the daemon of this host. */
  private List<String> seeds(DaemonConfig config) {
    if (!addresses.isEmpty()) {
      return addresses;
    }
    return config.memberlist().joinMembers().isEmpty()
        ? List.of(
            new HostPort(config.memberlist().bindAddr(), config.memberlist().bindPort()).toString())
        : config.memberlist().joinMembers();
  }

  private static String quoted(List<String> texts) {
    return "[\"" + String.join("\",\"", texts) + "\"]";
  }
}
