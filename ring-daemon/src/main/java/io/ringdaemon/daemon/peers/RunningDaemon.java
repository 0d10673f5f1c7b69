package io.ringdaemon.daemon.peers;

import io.ringdaemon.internal.MeshState;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Another daemon with {@code memberlist.join_through_store} that runs, as far as its ring in the
 * store shows. One that has crashed looks like this until its {@code heartbeat_timeout} is over.
 *
 * @param state what it announces, see {@link MeshState}
 * @param inMesh what gossip knows of it
 * @param wroteAt when this node last saw it write its entry, in elapsed time; empty if it hasn't
 */
record RunningDaemon(
    NodeLife node, long state, Fitness fitness, Liveness.State inMesh, OptionalLong wroteAt) {

  /** What an instance can do for its ring, from the least to the most. */
  enum Fitness {
    NONE,
    CARETAKER,
    LEADER;

    static Fitness of(Instance instance) {
      Health health = instance.health();
      if (!instance.desc().versions().containsKey(InstanceDesc.LEADER_POLICY)) {
        return NONE;
      }
      if (health.reason().equals(Optional.of(Health.Reason.CHECK))) {
        return health.drained() ? NONE : CARETAKER;
      }
      return instance.state() == InstanceState.ACTIVE && health.well() ? LEADER : NONE;
    }
  }

  boolean reached() {
    return inMesh == Liveness.State.ALIVE;
  }

  boolean hasJoined() {
    return state != MeshState.JOINING;
  }

  boolean wroteSince(long nanos) {
    return wroteAt.isPresent() && wroteAt.getAsLong() - nanos >= 0;
  }
}
