package io.ringdaemon.ring;

import java.util.ArrayList;
import java.util.List;

/** Lookups that concern all instances of a ring. */
final class WholeRing {
  private WholeRing() {}

  static ReplicationSet allHealthy(Ring ring, Operation operation) {
    if (ring.instances().isEmpty()) {
      throw new EmptyRingException(ring.name());
    }
    return new ReplicationSet(fit(ring, operation), 0);
  }

  static ReplicationSet byInstances(Ring ring, Operation operation) {
    checkHasTokens(ring);
    List<Instance> fit = fit(ring, operation);
    int replicas = ring.options().replicationFactor();
    int needed = Math.max(ring.instanceCount(), replicas) - replicas / 2;
    if (fit.size() < needed) {
      throw new TooFewHealthyInstancesException(needed, fit.size(), unfit(ring, operation));
    }
    return new ReplicationSet(fit, fit.size() - needed);
  }

  static ReplicationSet byZones(Ring ring, Operation operation) {
    checkHasTokens(ring);
    boolean[] failed = new boolean[ring.zones().size()];
    int failures = 0;
    for (int i = 0; i < ring.instanceCount(); i++) {
      int zone = zone(ring, i);
      if (!failed[zone] && !serves(ring, i, operation)) {
        failed[zone] = true;
        failures++;
      }
    }
    int replicated = Math.min(failed.length, ring.options().replicationFactor());
    int tolerated = replicated / 2;
    if (failures > tolerated) {
      throw TooFewHealthyInstancesException.zones(
          failed.length - tolerated, failed.length - failures, unfit(ring, operation));
    }
    List<Instance> kept = new ArrayList<>(ring.instanceCount());
    for (int i = 0; i < ring.instanceCount(); i++) {
      if (!failed[zone(ring, i)]) {
        kept.add(ring.instances().get(i));
      }
    }
    return new ReplicationSet(kept, 0, tolerated - failures, true);
  }

  /** As an index; instances without a zone share the empty one, which sorts first. */
  private static int zone(Ring ring, int ordinal) {
    return Math.max(0, ring.roster().zoneOf(ordinal));
  }

  private static boolean serves(Ring ring, int ordinal, Operation operation) {
    return (operation.serving >>> ring.states().at(ordinal) & 1) != 0;
  }

  private static List<Instance> fit(Ring ring, Operation operation) {
    List<Instance> fit = new ArrayList<>(ring.instanceCount());
    for (int i = 0; i < ring.instanceCount(); i++) {
      if (serves(ring, i, operation)) {
        fit.add(ring.instances().get(i));
      }
    }
    return fit;
  }

  private static List<String> unfit(Ring ring, Operation operation) {
    return ring.instances().stream()
        .filter(instance -> !instance.serves(operation))
        .map(Instance::id)
        .toList();
  }

  private static void checkHasTokens(Ring ring) {
    if (ring.tokenCount() == 0) {
      throw new EmptyRingException(ring.name());
    }
  }
}
