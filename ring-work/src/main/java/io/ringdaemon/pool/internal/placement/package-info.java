/**
 * Decides which worker of a pool gets which item. It knows nothing of leases, versions or storage.
 * This is no stable API.
 */
@NullMarked
package io.ringdaemon.pool.internal.placement;

import org.jspecify.annotations.NullMarked;
