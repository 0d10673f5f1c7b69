package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.gossip.mesh.Mesh;

/**
 * The rules in which releases differ. A daemon always follows {@link #CURRENT}; simulations of an
 * upgrade mix it with those of older releases.
 *
 * @param checksSuspicions whether {@link SuspicionCheck} applies
 * @param maxSmallCluster with more reachable peers than this, the cluster is large
 */
record MeshRules(boolean checksSuspicions, int maxSmallCluster) {
  static final MeshRules CURRENT = new MeshRules(true, Mesh.MAX_SMALL_CLUSTER);
}
