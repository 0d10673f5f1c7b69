/**
 * Connections between nodes: {@link io.ringdaemon.gossip.mesh.scalecube.link.Links} opens them,
 * exchanges introductions and passes frames on; {@link io.ringdaemon.gossip.mesh.wire.Wire} is the
 * network below. Nothing here decides who is a member or who has failed.
 */
@NullMarked
package io.ringdaemon.gossip.mesh.scalecube.link;

import org.jspecify.annotations.NullMarked;
