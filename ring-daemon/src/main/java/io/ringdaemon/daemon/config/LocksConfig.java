package io.ringdaemon.daemon.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Sessions and locks with Consul's API.
 *
 * @param ring the ring whose leader grants the locks; empty: the one that has them, or else the
 *     first
 * @param strong whether changes wait for the disks of most voters; it counts without {@code
 *     enabled}, too
 */
public record LocksConfig(boolean enabled, String ring, boolean strong) implements FeatureConfig {
  /** The name of the ring; empty if there is no such ring. */
  public Optional<String> ringIn(DaemonConfig whole) {
    return whole.rings().keySet().stream()
        .filter(name -> ring.isEmpty() || name.equals(ring))
        .findFirst();
  }

  /** The rings that can have locks. */
  public static List<String> possibleRings(DaemonConfig whole) {
    return whole.rings().keySet().stream()
        .filter(name -> {
          List<String> problems = new ArrayList<>();
          new LocksConfig(true, name, false).check(whole, problems);
          return problems.isEmpty();
        })
        .toList();
  }

  @Override
  public void check(DaemonConfig whole, List<String> problems) {
    Optional<RingConfig> found = ringIn(whole).map(whole.rings()::get);
    if (found.isEmpty()) {
      problems.add("locks.ring: expected the name of a configured ring");
    } else if (!found.get().leaderElection().enabled() || !found.get().register()) {
      problems.add(
          "locks.ring: the ring's leader grants locks: name the ring that has them on the other hosts,"
              + " and give it register and leader_election.enabled");
    } else if (found.get().kvstore().store() == KvStoreConfig.Store.MULTI) {
      problems.add(
          "locks.ring: locks can't be moved between stores: set locks.enabled: false while the ring has two");
    }
  }
}
