/**
 * The base of pools and elections: their tables in a ring, and the requests of workers. An election
 * is stored as a pool of one item, and its candidates speak the protocol of workers
 * (docs/pool-protocol.md). This package doesn't ask which of the two it serves.
 */
@NullMarked
package io.ringdaemon.feature.workers;

import org.jspecify.annotations.NullMarked;
