package io.ringdaemon.web.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.model.Spread;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.RingStatus;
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

  static RingJson of(RingStatus status, boolean withTokens) {
    return of(
        status,
        status.ring().instances().stream()
            .map(one -> InstanceJson.of(one, status.lastContact(), withTokens))
            .toList());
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
