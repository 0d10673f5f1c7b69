package io.ringdaemon.web.health;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Owners;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.token.Tokens;
import java.util.function.Predicate;

/**
 * How many healthy owners the keys of a ring have, estimated from evenly spaced keys.
 *
 * @param wanted the replication factor
 * @param needed how many of them replicated reads and writes need
 * @param fewest the lowest number of healthy owners of any key
 * @param lost share of keys with less than {@code needed} healthy owners
 * @param lookups whether an instance is healthy and active, so that each key has an owner
 */
public record Replicas(int wanted, int needed, int fewest, double lost, boolean lookups) {
  private static final int SAMPLES = 1024;

  public static Replicas of(Ring ring) {
    int wanted = ring.options().replicationFactor();
    int needed = wanted / 2 + 1;
    boolean lookups = ring.instances().stream().anyMatch(one -> one.serves(Operation.LIVE));
    if (ring.options().isOfApplications()) { // they have no quorums: others take over
      int owners = Math.min(wanted, places(ring, one -> one.serves(Operation.LIVE)));
      return new Replicas(wanted, 1, owners, lookups ? 0 : 1, lookups);
    }
    if (ring.tokenCount() == 0) {
      // In some rings of Mimir and Tempo, instances never have tokens.
      return new Replicas(wanted, needed, lookups ? wanted : 0, lookups ? 0 : 1, lookups);
    }
    int fewest = wanted;
    int lost = 0;
    Owners owners = new Owners();
    for (int i = 0; i < SAMPLES; i++) {
      int healthy = ring.owners((int) (Tokens.CIRCLE / SAMPLES * i), Operation.WRITE, owners);
      fewest = Math.min(fewest, healthy);
      lost += owners.quorum() ? 0 : 1;
    }
    return new Replicas(wanted, needed, fewest, (double) lost / SAMPLES, lookups);
  }

  /** How many replicas the {@code counted} instances of a ring of applications can hold. */
  static int places(Ring ring, Predicate<Instance> counted) {
    return (int)
        ring.instances().stream()
            .filter(counted)
            .map(one -> ring.options().zoneAware() ? one.zone() : one.id())
            .distinct()
            .count();
  }
}
