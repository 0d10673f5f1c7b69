package io.ringdaemon.daemon.config;

import io.ringdaemon.daemon.config.RecommendedOption.Scope;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The configuration of {@code run --dev}: a daemon that is alone, and ready at once. */
public final class DevMode {
  private DevMode() {}

  /**
   * Adds this mode's defaults, for the options that {@code given} doesn't set.
   *
   * @throws ConfigException if an option would keep data, or lead to other daemons
   */
  public static ConfigSources complete(
      ConfigSources given, Map<String, String> environment, Path folder) {
    DaemonConfig config = given.resolve(environment);
    List<Layer> layers = given.layers(environment);
    refuseIf(Layer.anySets(layers, List.of("data_dir")), "a data directory");
    refuseIf(!config.memberlist().joinMembers().isEmpty(), "seeds");
    refuseIf(config.stores().stream().anyMatch(KvStoreConfig::usesEtcdOrConsul), "etcd or Consul");
    for (RingConfig ring : config.rings().values()) {
      refuseIf(!ring.leaderElection().voters().isEmpty(), "voters");
      refuseIf(!ring.tokensFilePath().isEmpty(), "tokens_file_path");
    }

    Map<List<String>, String> defaults = new LinkedHashMap<>();
    defaults.put(List.of("data_dir"), "'" + folder.toString().replace("'", "''") + "'");
    RecommendedOption.of(Set.of(Scope.ALWAYS, Scope.NEW))
        .forEach(it -> defaults.put(it.path(), it.value()));
    defaults.put(List.of("restart_grace"), "0s"); // nothing is kept that a restart could resume
    defaults.put(List.of("memberlist", "bind_port"), "0");
    for (String ring : config.rings().keySet()) {
      defaults.put(List.of("rings", ring, "tokens_observe_period"), "0s");
      defaults.put(List.of("rings", ring, "replication_factor"), "1");
    }
    List<String> sets = new ArrayList<>(given.sets());
    defaults.forEach((path, value) -> {
      if (!Layer.anySets(layers, path)) {
        sets.add('"' + String.join("\".\"", path) + "\"=" + value);
      }
    });
    return new ConfigSources(given.file(), given.folder(), given.expandEnv(), sets, given.flags());
  }

  private static void refuseIf(boolean given, String what) {
    if (given) {
      throw new ConfigException(
          "--dev runs alone and keeps nothing, so it can't have %s. Remove that option, or --dev."
              .formatted(what));
    }
  }
}
