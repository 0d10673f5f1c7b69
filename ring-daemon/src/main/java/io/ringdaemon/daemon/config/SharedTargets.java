package io.ringdaemon.daemon.config;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A pair needs both replicas to scrape everything, so it must not share its targets too. */
public final class SharedTargets {
  private SharedTargets() {}

  /** Empty unless this daemon runs the proxy for pairs, and gives its host a share of targets. */
  public static Optional<Finding> warning(DaemonConfig config) {
    List<String> shared =
        config.targets().entrySet().stream()
            .filter(list -> config.ha().enabled() && hasInstance(config, list.getValue()))
            .map(Map.Entry::getKey)
            .toList();
    return shared.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                ProblemCode.PAIR_SHARES_TARGETS,
                Finding.Level.WARNING,
                "pair shares targets",
                "This daemon forwards the samples of Prometheus pairs, and also shares these lists of targets: %s."
                    .formatted(String.join(", ", shared)),
                "If the replicas of a pair use such a list, each scrapes only its share, and the standby's share is never stored.",
                "Remove either \"targets\" or \"ha\". If they are for different servers, give each a daemon of its own."));
  }

  private static boolean hasInstance(DaemonConfig config, TargetsConfig list) {
    RingConfig ring = config.rings().get(list.ringIn(config));
    return ring != null && ring.register();
  }
}
