package io.ringdaemon.web;

import java.time.Instant;

/**
 * A node of the mesh as this node sees it.
 *
 * @param state alive, suspect, dead or left
 * @param life start time of its process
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
    boolean self) {
  /** Whether the node is up. A suspect one still is. */
  public boolean up() {
    return state.equals("alive") || state.equals("suspect");
  }
}
