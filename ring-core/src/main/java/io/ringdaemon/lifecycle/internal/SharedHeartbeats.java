package io.ringdaemon.lifecycle.internal;

import io.ringdaemon.model.RingDesc;
import java.util.Optional;

/**
 * Lets one heartbeat stand for those of other instances. The released constructor of a lifecycler
 * has no parameter for this, so its {@code Liveness} implements it. Confined to the loop.
 */
public interface SharedHeartbeats {
  /** Each instance writes in each period, and only its own entry. */
  SharedHeartbeats NONE = lastWriteFailed -> Optional::of;

  /** The decision of one period. It is asked again if another node has written first. */
  interface Plan {
    /** The ring to which this instance adds its heartbeat; empty if none is needed. */
    Optional<RingDesc> toWrite(RingDesc stored);
  }

  /** Called once in each period. */
  Plan plan(boolean lastWriteFailed);
}
