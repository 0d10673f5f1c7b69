package io.ringdaemon.web;

import io.ringdaemon.internal.Build;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A node of the mesh as this node sees it.
 *
 * @param state alive, suspect, dead or left
 * @param life start time of its process
 * @param roundTrip of this node's pings to it; empty if that isn't known
 * @param relay the node through which this node reaches it; empty if it is reached directly
 */
public record MemberStatus(
    String name,
    Instant life,
    String addr,
    String state,
    String zone,
    Instant since,
    Instant lastContact,
    String httpAddress,
    Build build,
    boolean self,
    Optional<Duration> roundTrip,
    Optional<String> relay) {

  /** A node without a round trip or a relay. */
  public MemberStatus(
      String name,
      Instant life,
      String addr,
      String state,
      String zone,
      Instant since,
      Instant lastContact,
      String httpAddress,
      Build build,
      boolean self) {
    this(
        name,
        life,
        addr,
        state,
        zone,
        since,
        lastContact,
        httpAddress,
        build,
        self,
        Optional.empty(),
        Optional.empty());
  }

  /** Whether the node is up. A suspect one still is. */
  public boolean up() {
    return state.equals("alive") || state.equals("suspect");
  }
}
