/**
 * The mesh that speaks the protocol of hashicorp/memberlist, as Serf, Consul and Grafana's dskit
 * use it: docs/dev/reference/memberlist.md.
 */
@NullMarked
package io.ringdaemon.gossip.mesh.memberlist;

import org.jspecify.annotations.NullMarked;
