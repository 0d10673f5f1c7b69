package io.ringdaemon.pool.internal;

import io.ringdaemon.proto.PoolWorker;

/**
 * The state of a pool's worker or an election's candidate, derived from its stored fields. The
 * first that applies counts.
 */
public enum WorkerState {
  /** An operator has had its renewals refused. It keeps its items until its lease has ended. */
  EVICTED,
  /** The leader has marked its lease as not renewed. It keeps its items until that has ended. */
  SILENT,
  /** It hasn't shown yet that it hears answers. */
  JOINING,
  /** Its host is drained. */
  DRAINED,
  /** It asks for no items, because it is stopping or isn't ready. */
  UNWILLING,
  /**
   * It is the last choice for a while, because items have failed on it, workers keep crashing on
   * its host, or it gave up the lead.
   */
  PAUSED,
  ACTIVE;

  public static WorkerState of(PoolWorker worker) {
    if (worker.getEvicted()) {
      return EVICTED;
    }
    if (isMarked(worker)) {
      return SILENT;
    }
    if (!worker.getReady()) {
      return JOINING;
    }
    if (worker.getDrained()) {
      return DRAINED;
    }
    if (wantsNoItems(worker)) {
      return UNWILLING;
    }
    return worker.getPaused() == 0 ? ACTIVE : PAUSED;
  }

  /** Whether it hears answers and renews its lease, so that it can be told to release an item. */
  public boolean isResponsive() {
    return this != EVICTED && this != SILENT && this != JOINING;
  }

  public boolean canTakeItems() {
    return this == ACTIVE || this == PAUSED;
  }

  /** Whether its lease is marked as not renewed, even if it is also evicted. */
  public static boolean isMarked(PoolWorker worker) {
    return worker.getMark() != 0;
  }

  /** Whether it asks for no items, whatever its state is otherwise. */
  public static boolean wantsNoItems(PoolWorker worker) {
    return worker.hasMax() && worker.getMax() == 0;
  }

  /** How many items it takes at most. */
  public static int capacity(PoolWorker worker) {
    return worker.getDrained() ? 0 : worker.hasMax() ? worker.getMax() : Integer.MAX_VALUE;
  }
}
