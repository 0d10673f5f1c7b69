/**
 * How the daemons of a ring in etcd or Consul find each other by gossip. Begin with {@code
 * StorePeers}.
 */
@NullMarked
package io.ringdaemon.daemon.peers;

import org.jspecify.annotations.NullMarked;
