/**
 * The mesh in which scalecube-cluster decides who is a member and who has failed: {@link
 * io.ringdaemon.gossip.mesh.scalecube.ScalecubeEngine}. No other package uses scalecube or reactor.
 */
@NullMarked
package io.ringdaemon.gossip.mesh.scalecube;

import org.jspecify.annotations.NullMarked;
