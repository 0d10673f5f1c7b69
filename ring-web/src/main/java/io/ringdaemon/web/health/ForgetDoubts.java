package io.ringdaemon.web.health;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.RingStatus;
import java.util.ArrayList;
import java.util.List;

/** Why forgetting instances that are down won't help, or may harm. Pages then ask first. */
public final class ForgetDoubts {
  private ForgetDoubts() {}

  /** A paragraph for each reason; empty if there is none. */
  public static List<String> of(RingStatus status, List<Instance> down) {
    Ring ring = status.ring();
    List<String> doubts = new ArrayList<>();
    if (down.isEmpty() || ring.options().isOfApplications()) { // they have no quorums or voters
      return doubts;
    }
    if (status.own().store()) {
      doubts.add(
          "This node can't use the ring's store, so forgetting may fail, and a running instance can look down. Repair the store first.");
    } else if (!ring.hearsOtherPrograms()) {
      doubts.add(
          "No instance of this ring has a fresh heartbeat, so all may be running, and only this node doesn't hear them. Forgetting a running instance moves its keys. Check the host first.");
    } else if (isCutOff(status)) {
      doubts.add(
          "This node sees no other instance, so it may be the one that is cut off. Check its network first.");
    }
    long up = ring.instances().stream().filter(one -> one.health().healthy()).count();
    int needed = ring.options().replicationFactor() / 2 + 1;
    if (up == 0) {
      doubts.add("Forgetting won't repair the ring, because no instance is healthy. Start one.");
    } else if (up < needed && !status.onlyElects()) {
      doubts.add(
          "Forgetting won't repair replicated reads and writes: they need %d healthy instances, and the ring has %d. If you use them, start another instance, or set a lower replication_factor."
              .formatted(needed, up));
    }
    for (Instance one : down) {
      if (!one.host().isEmpty()
          && status.voters().stream().anyMatch(it -> it.node().equals(one.host()))) {
        doubts.add(
            Wording.shown(one.id())
                + " stays a voter, so forgetting won't bring back its vote. To replace it, follow docs/voters.md.");
      }
    }
    return doubts;
  }

  /** Whether this node sees none of several others, so the cause is probably here. */
  static boolean isCutOff(RingStatus status) {
    List<Instance> all = status.ring().instances();
    return all.size() > 2
        && all.stream().anyMatch(status::isLocal)
        && all.stream().allMatch(one -> status.isLocal(one) != (Status.of(one) == Status.DOWN));
  }
}
