package io.ringdaemon.web.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.internal.ComputedList;
import io.ringdaemon.model.Spread;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.http.HeapBudget;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A ring as this node sees it, with what a client needs to look up owners by itself.
 *
 * @param epoch of the leader; 0 if there is none
 * @param spread null in a ring of daemons
 */
record RingJson(
    String ring,
    String hash,
    @Nullable String leaderId,
    long epoch,
    String selfId,
    int replicationFactor,
    boolean zoneAware,
    String keyHash,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String spread,
    long restartGraceMillis,
    List<InstanceJson> instances) {

  private static final int INSTANCE_BYTES = 500;
  private static final int TOKEN_BYTES = 11;

  /** Clients route by the answer, so lack of memory refuses none below this size. */
  private static final int MIN_LARGE_BYTES = 1 << 20;

  /**
   * Asks the {@link HeapBudget} for the JSON of a ring, and for the buffers in which it is made.
   */
  static void requireMemory(RingStatus status, boolean withTokens) {
    long bytes =
        status.ring().instances().stream()
            .mapToLong(
                one -> INSTANCE_BYTES + (withTokens ? (long) TOKEN_BYTES * one.owned().size() : 0))
            .sum();
    if (bytes > MIN_LARGE_BYTES) {
      HeapBudget.require(2 * bytes);
    }
  }

  static RingJson of(RingStatus status, boolean withTokens) {
    return of(
        status,
        new ComputedList<>(
            status.ring().instances().size(),
            i ->
                InstanceJson.of(
                    status.ring().instances().get(i), status.lastContact(), withTokens)));
  }

  static RingJson of(RingStatus status, List<InstanceJson> instances) {
    Ring ring = status.ring();
    return new RingJson(
        status.name(),
        ring.version(),
        status.leaderId().orElse(null),
        status.leader().map(Leadership.Leader::epoch).orElse(0L),
        status.selfId(),
        ring.options().replicationFactor(),
        ring.options().zoneAware(),
        ring.options().keyHash().toString(),
        ring.options().spread().map(Spread::toString).orElse(null),
        status.restartGrace().toMillis(),
        instances);
  }

  RingJson with(List<InstanceJson> instances) {
    return new RingJson(
        ring,
        hash,
        leaderId,
        epoch,
        selfId,
        replicationFactor,
        zoneAware,
        keyHash,
        spread,
        restartGraceMillis,
        instances);
  }
}
