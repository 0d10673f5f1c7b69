package io.ringdaemon.election;

import io.ringdaemon.election.LeaderRecord.Claim;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import java.time.Instant;
import java.util.Optional;

/**
 * Everything that an election's decisions depend on, at one moment.
 *
 * @param record the leader record as this node knows it
 * @param ownTrouble why this node can't lead until it is repaired; other nodes can't see this
 * @param nanoTime elapsed time of this node
 * @param wall wall-clock time of this node
 * @param voted whether this node elects by vote; then claims without a vote don't count
 */
record ElectionView(
    Ring ring,
    LeaderRecord record,
    Optional<Obstacle> ownTrouble,
    long nanoTime,
    Instant wall,
    boolean voted) {

  /** The current claim; empty if there is none or its holder has released it. */
  Optional<Claim> held() {
    return record.claim().filter(claim -> !claim.released());
  }

  /**
   * The instance that made a claim, if it can still lead: its node hasn't restarted, and it is
   * ACTIVE and healthy. It may be suspected.
   */
  Optional<Instance> holder(Claim claim) {
    return ring.instance(claim.instanceId())
        .filter(instance -> instance.state() == InstanceState.ACTIVE && instance.health().healthy())
        .filter(instance -> sameLife(instance, claim) && (!voted || asksVoters(instance)));
  }

  /** Whether the holder of the claim is healthy and not suspected, so that it leads. */
  boolean leads(Claim claim) {
    return holder(claim).filter(holder -> holder.health().well()).isPresent();
  }

  /**
   * Whether the holder of the claim may still answer requests about jobs. It may be suspected, or
   * be a caretaker whose health check fails.
   */
  boolean mayDecide(Claim claim) {
    return ring.instance(claim.instanceId())
        .filter(instance -> !instance.health().down() && sameLife(instance, claim))
        .filter(instance -> !voted || asksVoters(instance))
        .isPresent();
  }

  /** Whether the holder is LEAVING or restarting. It releases its claim before it shows that. */
  boolean leaving(Claim claim) {
    return ring.instance(claim.instanceId())
        .filter(it -> it.state() == InstanceState.LEAVING || it.health().restarting())
        .filter(instance -> sameLife(instance, claim))
        .isPresent();
  }

  /** Other programs drop our fields from the ring. An unknown start time isn't compared. */
  private static boolean sameLife(Instance instance, Claim claim) {
    NodeLife node = instance.desc().origin().node();
    return !node.known() || node.life() == claim.life();
  }

  static boolean suspected(Instance instance) {
    return instance.health().reason().equals(Optional.of(Health.Reason.SUSPECTED));
  }

  static boolean asksVoters(Instance instance) {
    return instance.desc().versions().containsKey(InstanceDesc.VOTERS);
  }
}
