/** What both engines need of the network: addresses, names, threads and introductions. */
@NullMarked
package io.ringdaemon.gossip.mesh.wire;

import org.jspecify.annotations.NullMarked;
