package io.ringdaemon.gossip.mesh.scalecube;

/**
 * The rules in which releases differ. A daemon always follows {@link #CURRENT}; simulations of an
 * upgrade mix it with those of older releases.
 *
 * @param checksSuspicions whether {@link SuspicionCheck} applies
 * @param largeClusters whether docs/dev/reference/gossip.md, "Large clusters", applies, and whether
 *     a node asks for the news of a start that it has missed
 * @param fewConnections whether a node of a large cluster pings only its {@link Neighbours}, and
 *     whether {@link Fanout#many} applies
 * @param backsOffUnderLoad whether docs/dev/reference/gossip.md, "Overload", applies
 * @param takesDetours whether docs/dev/reference/gossip.md, "Broken paths", applies
 * @param batchesJoins whether a node sends and recognizes {@link JoinBatches}
 * @param knowsBlockedCalls whether a node looks for {@link BlockedNodes}
 */
record MeshRules(
    boolean checksSuspicions,
    boolean largeClusters,
    boolean fewConnections,
    boolean backsOffUnderLoad,
    boolean takesDetours,
    boolean batchesJoins,
    boolean knowsBlockedCalls) {
  static final MeshRules CURRENT = new MeshRules(true, true, true, true, true, true, true);
}
