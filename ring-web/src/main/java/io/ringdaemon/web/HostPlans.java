package io.ringdaemon.web;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * What the cluster knows at one moment about hosts that are away, or may go. Any thread; nothing
 * blocks.
 */
public interface HostPlans {
  /** Keeps the plans. Any thread. */
  interface Source {
    /** For one snapshot. */
    HostPlans plans();

    /** Completes with whether the host was in maintenance. */
    CompletionStage<Boolean> endMaintenance(String host, BooleanSupplier clientHasGone);
  }

  /** The hosts that are in maintenance, and until when that may last. */
  default Map<String, Instant> maintenance() {
    return Map.of();
  }

  /** Whether the only other host has left for good. */
  default boolean isLastHost() {
    return false;
  }

  /** What has stopped with these hosts, which are down. Only while there is a leader. */
  default Loss fateOfWork(Snapshot now, Set<String> down) {
    return new Loss(List.of(), List.of());
  }

  /** What would stop without a host, and what can't be known of that, in whole sentences. */
  record Loss(List<String> stops, List<String> unknown) {
    /** For a host that is asked, and hasn't answered yet. */
    public static final Loss PENDING = new Loss(List.of(), List.of("It hasn't answered yet."));
  }

  /** By host. It may leave hosts out. */
  default Map<String, Loss> wouldStop(Snapshot now) {
    return Map.of();
  }

  /**
   * Whether a job, pool or election of this name exists and isn't paused. An election needs a
   * candidate.
   */
  default boolean hasWork(String name) {
    return true;
  }
}
