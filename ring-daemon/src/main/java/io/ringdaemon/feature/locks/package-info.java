/** Consul's HTTP API for sessions, locks and what lock clients ask beside them (docs/locks.md). */
@NullMarked
package io.ringdaemon.feature.locks;

import org.jspecify.annotations.NullMarked;
