package io.ringdaemon.web;

import io.ringdaemon.internal.Build;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A host of the cluster, or another node of the mesh, as this node sees it.
 *
 * @param state alive, suspect, dead, left, or {@link #UNHEARD}
 * @param life start time of its process
 * @param roundTrip of this node's pings to it; empty if that isn't known
 * @param relay the node through which this node reaches it; empty if it is reached directly
 * @param lostInstances it is absent and wasn't forgotten, but a restart has cost the rings its
 *     instances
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
    Optional<String> relay,
    boolean lostInstances) {
  /** The state of a host that this daemon hasn't met since its start, and still looks for. */
  public static final String UNHEARD = "unheard";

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
        Optional.empty(),
        false);
  }

  /** Whether the node is up. A suspect one still is. */
  public boolean up() {
    return state.equals("alive") || state.equals("suspect");
  }
}
