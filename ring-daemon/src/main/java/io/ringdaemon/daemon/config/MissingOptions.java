package io.ringdaemon.daemon.config;

import io.ringdaemon.daemon.config.RecommendedOption.Scope;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the recommended options that a configuration doesn't mention. One that is set to off is a
 * decision.
 */
public final class MissingOptions {
  private static final List<String> ADMIN_RING = List.of("admin_api", "leader_election", "ring");

  private MissingOptions() {}

  /** The advice of {@code config check}; empty if nothing is missing. */
  public static String advice(ConfigSources sources, Map<String, String> environment) {
    List<RecommendedOption> missing =
        find(sources.resolve(environment), sources.layers(environment));
    return missing.isEmpty()
        ? ""
        : missing.stream()
            .map(MissingOptions::paragraph)
            .collect(
                Collectors.joining(
                    "\n",
                    "This file lacks options that new clusters get. Add their lines, within a block if the file has it already.\nDo that on one host after the other: restart it, and wait until it is ready. To do without one, set it to false.\n\n",
                    "\n"));
  }

  private static String paragraph(RecommendedOption option) {
    return "%s\n  Gain: %s\n  First: %s\n  Lines:\n%s"
        .formatted(
            option.name(),
            option.gain(),
            option.needs(),
            String.join("\n", option.lines()).indent(4));
  }

  static List<RecommendedOption> find(DaemonConfig config, List<Layer> layers) {
    return RecommendedOption.of(EnumSet.of(Scope.ALWAYS, Scope.STORE)).stream()
        .flatMap(option -> places(option, config, layers))
        .filter(option -> !Layer.anySets(layers, option.path()))
        .toList();
  }

  /** The option once for each place in which it would have an effect. */
  private static Stream<RecommendedOption> places(
      RecommendedOption option, DaemonConfig config, List<Layer> layers) {
    List<String> rings =
        config.rings().entrySet().stream()
            .filter(it -> isLedInOneStore(it.getValue()))
            .map(Map.Entry::getKey)
            .toList();
    boolean mayMeet =
        config.memberlist().joinThroughStore()
            || !Layer.anySets(layers, List.of("memberlist", "join_through_store"));
    return switch (option.block()) {
      case "rings" ->
          rings.stream()
              .filter(any -> mayMeet)
              .map(name ->
                  option.below(
                      Layer.anySets(layers, List.of("rings", name))
                          ? List.of("rings", name)
                          : ADMIN_RING));
      case "memberlist" -> rings.stream().limit(1).map(any -> option);
      default -> Stream.of(option);
    };
  }

  private static boolean isLedInOneStore(RingConfig ring) {
    return ring.register()
        && ring.leaderElection().enabled()
        && ring.kvstore().usesEtcdOrConsul()
        && ring.kvstore().store() != KvStoreConfig.Store.MULTI;
  }
}
