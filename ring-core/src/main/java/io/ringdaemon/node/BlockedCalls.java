package io.ringdaemon.node;

import java.util.Set;

/**
 * What the mesh knows of <i>blocked</i> nodes: they answer calls, but none of their own gets
 * through. So they can't tell anybody by gossip that they have stepped down.
 *
 * @param nodes the blocked nodes, which may include this one
 * @param callers if this node is blocked, the peers that have just heard that from it
 */
public record BlockedCalls(Set<NodeLife> nodes, Set<NodeLife> callers) {
  public static final BlockedCalls NONE = new BlockedCalls(Set.of(), Set.of());

  /** Why an instance on a blocked node is down. */
  public static final String DETAIL = "its node can't connect to any other";
}
