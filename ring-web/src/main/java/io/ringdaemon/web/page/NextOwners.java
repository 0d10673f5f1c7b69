package io.ringdaemon.web.page;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Who takes over the keys of an instance once it is forgotten: for each key, the next instance on
 * the ring that is healthy.
 */
final class NextOwners {
  private static final int MAX_TOKENS = 64 << 10;

  private NextOwners() {}

  /**
   * In words: {@code a (12.0%) and b (19.8%)}; empty if no other instance is healthy. For large
   * rings, where this takes too long: {@code other instances}.
   */
  static String of(Ring ring, Instance leaving) {
    if (ring.tokenCount() > MAX_TOKENS) {
      return "other instances";
    }
    List<Ring.Arc> arcs = ring.arcs();
    Map<String, Double> gains = new TreeMap<>();
    String next =
        arcs.stream()
            .map(Ring.Arc::owner)
            .filter(owner -> isHeir(owner, leaving))
            .map(Instance::id)
            .findFirst()
            .orElse("");
    for (int i = arcs.size() - 1; i >= 0 && !next.isEmpty(); i--) {
      Instance owner = arcs.get(i).owner();
      if (owner.id().equals(leaving.id())) {
        gains.merge(next, arcs.get(i).share(), Double::sum);
      } else if (isHeir(owner, leaving)) {
        next = owner.id();
      }
    }
    List<String> worded = new ArrayList<>();
    gains.entrySet().stream()
        .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
        .forEach(gain ->
            worded.add(
                Wording.shown(gain.getKey()) + " (" + Wording.percent(gain.getValue()) + ")"));
    return Wording.names(worded);
  }

  private static boolean isHeir(Instance owner, Instance leaving) {
    return !owner.id().equals(leaving.id()) && owner.health().healthy();
  }
}
