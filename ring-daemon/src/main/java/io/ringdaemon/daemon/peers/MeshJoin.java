package io.ringdaemon.daemon.peers;

import io.ringdaemon.node.Liveness;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Decides when a daemon that has just started has joined the mesh of a ring in etcd or Consul.
 * Until then it may lack registrations that another host has admitted.
 *
 * <p>It waits for each daemon that the ring shows as running. Once it has the values of a daemon
 * that has joined, it no longer waits for those that this one has lost, or that haven't joined
 * themselves. So one host with a closed port doesn't keep the others from restarting.
 *
 * <p>Pure.
 *
 * @param ringRead whether the store has answered
 * @param announced whether this daemon has read its own entries back. Of two daemons that start at
 *     once, at least one then sees the other
 * @param synced whether it has the values of a daemon that had joined
 * @param hasValues whether it has those of any peer
 * @param observers the daemons without an instance that it hasn't called yet
 * @param waited since the store has answered; until then, since the start
 */
record MeshJoin(
    boolean ringRead,
    boolean announced,
    boolean synced,
    boolean hasValues,
    List<RunningDaemon> running,
    List<String> observers,
    Duration waited) {

  /** For what may never come. A daemon that the ring shows as running is awaited without limit. */
  static final Duration MAX_WAIT = Duration.ofSeconds(10);

  /** What this daemon still waits for; empty if it has joined. */
  Optional<String> obstacle() {
    boolean patient = waited.compareTo(MAX_WAIT) < 0;
    if (!ringRead) {
      return hasValues && !patient
          ? Optional.empty()
          : Optional.of("waiting for the store to show whether other daemons run");
    }
    List<String> awaited =
        running.stream().filter(this::awaits).map(it -> it.node().name()).toList();
    if (!awaited.isEmpty()) {
      return waitingFor(awaited);
    }
    if (synced || !patient) {
      return Optional.empty();
    }
    if (!observers.isEmpty()) {
      return waitingFor(observers);
    }
    return announced
        ? Optional.empty()
        : Optional.of("waiting for the store to take this daemon's gossip address");
  }

  private boolean awaits(RunningDaemon other) {
    return synced
        ? other.hasJoined() && other.inMesh() == Liveness.State.UNKNOWN
        : other.hasJoined() || !other.reached();
  }

  private static Optional<String> waitingFor(List<String> nodes) {
    return Optional.of("waiting for gossip from " + Wording.names(nodes));
  }
}
