package io.ringdaemon.ring;

import io.ringdaemon.model.InstanceState;

/** Whether other instances would take the keys that a host gives up. This is no stable API. */
public final class KeyTakers {
  private KeyTakers() {}

  /** Whether an instance of another node than this one would. */
  public static boolean existBeside(String node, Ring ring) {
    // Another program ignores a failing check, and would go on sending keys to the host.
    return ring.instances().stream().allMatch(it -> it.desc().ofRingDaemon() || it.health().down())
        && ring.instances().stream()
            .anyMatch(it -> isAtWork(it) && !it.desc().origin().node().name().equals(node));
  }

  /** A suspicion doesn't count, because most are refuted. */
  public static boolean isAtWork(Instance instance) {
    return instance.state() == InstanceState.ACTIVE
        && instance.health().healthy()
        && !instance.health().restarting();
  }
}
