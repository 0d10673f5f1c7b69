package io.ringdaemon.vote;

import io.ringdaemon.election.Obstacle;
import io.ringdaemon.ring.Ring;
import java.util.Optional;

/**
 * Decides whether a node whose configuration leaves out the voters takes those of other hosts.
 *
 * <ul>
 *   <li>It takes a list that has elected a leader.
 *   <li>Until it has seen a leader without voters, it takes any list, and doesn't lead while a host
 *       has one. The voters of a new cluster may need this node's vote for their first election.
 * </ul>
 *
 * <p>So a newcomer with a mistaken list doesn't cost a working cluster its leader.
 *
 * <p>Pure. Confined to the loop.
 */
public final class VoterAdoption {
  private boolean hasSeenLeaderWithoutVoters;

  /**
   * Must be called after each change of the ring or its leader. Returns why this node must not lead
   * now.
   */
  public Optional<Obstacle> onChange(Ring ring, Optional<String> leaderId) {
    hasSeenLeaderWithoutVoters |=
        leaderId.flatMap(ring::instance).filter(it -> KnownHosts.listOf(it) == 0).isPresent();
    if (hasSeenLeaderWithoutVoters) {
      return Optional.empty();
    }
    return KnownHosts.of(ring)
        .find(it -> KnownHosts.listOf(it) != 0)
        .map(
            "waits for the list of voters from %s (to lead without voters, set leader_election.voters: [])"
                ::formatted)
        .map(text -> new Obstacle(Obstacle.Kind.NO_MAJORITY, text));
  }

  /** Whether to take a list that another node offers. */
  public boolean takes(boolean hasElected) {
    return hasElected || !hasSeenLeaderWithoutVoters;
  }
}
