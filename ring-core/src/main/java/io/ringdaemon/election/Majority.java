package io.ringdaemon.election;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * The votes of most voters, as the lock that a leader must hold. Unlike the lock of a store it is
 * granted for one epoch.
 *
 * <p><b>Threading:</b> confined to the loop, except for methods that say otherwise.
 */
public interface Majority extends LeaderLock {
  /** The next epoch that this node asks for must be higher than {@code epoch}. */
  void exceed(long epoch);

  /** The epoch that the voters granted. Undefined while the lock isn't held. */
  long epoch();

  /** Whether the voters granted nothing between {@code earlier} and {@link #epoch}. */
  boolean follows(long earlier);

  /** Hash of the list of voters. Any thread. */
  long list();

  /** How many voters are a majority. Any thread. */
  int needed();

  /** The voters that are reachable, which may include this node. */
  List<NodeLife> voters();

  /** What is wrong with each voter that doesn't vote. Any thread. */
  List<String> problems();

  /**
   * The same without the voters on these nodes, as long as the others are a majority. Any thread.
   */
  default List<String> problemsExcept(Set<String> nodes) {
    return problems();
  }

  /** Why this node can't win a vote; empty if most voters answer. Any thread. */
  Optional<Obstacle> obstacle();

  /** Stops voting and asking. */
  void stop();

  /** A leader that has lost its votes releases its claim, so nobody has to check. */
  @Override
  default CompletionStage<Boolean> vacant() {
    return CompletableFuture.completedFuture(false);
  }

  /** The instances that take part in the election with another list, or with none. Any thread. */
  default List<String> differing(Ring ring) {
    return ring.instances().stream()
        .filter(one -> one.desc().versions().containsKey(InstanceDesc.LEADER_POLICY))
        .filter(one -> one.desc().versions().getOrDefault(InstanceDesc.VOTERS, 0L) != list())
        .map(Instance::id)
        .toList();
  }

  /** Problems of the vote, one sentence each. An announced restart is none. Any thread. */
  default List<String> alerts(Ring ring) {
    List<String> alerts = new ArrayList<>();
    Set<String> restarting =
        ring.instances().stream()
            .filter(one -> one.desc().origin().restart().isPresent() && !one.health().down())
            .map(one -> one.desc().origin().node().name())
            .collect(Collectors.toSet());
    problemsExcept(restarting)
        .forEach(
            problem ->
                alerts.add(
                    "Voter %s. A leader needs %d voters, see docs/voters.md."
                        .formatted(problem, needed())));
    List<String> others = differing(ring);
    if (!others.isEmpty()) {
      alerts.add(
          "%s has other leader_election.voters than this node, or none (instances that differ: %d). Until all have the same, there can be two leaders."
              .formatted(others.get(0), others.size()));
    }
    return alerts;
  }
}
