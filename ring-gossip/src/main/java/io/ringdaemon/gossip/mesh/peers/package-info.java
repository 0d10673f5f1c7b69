/**
 * The part of a mesh that every protocol shares, {@link io.ringdaemon.gossip.mesh.peers.PeerMesh},
 * and what it is made of: who is there ({@link io.ringdaemon.gossip.mesh.peers.PeerTable}), where
 * to look for peers ({@link io.ringdaemon.gossip.mesh.peers.Resolver}), and how to find those again
 * that were lost ({@link io.ringdaemon.gossip.mesh.peers.Rejoin}).
 */
@NullMarked
package io.ringdaemon.gossip.mesh.peers;

import org.jspecify.annotations.NullMarked;
