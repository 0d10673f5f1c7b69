/**
 * Leases that a leader grants, apart from what they are for. {@link io.ringdaemon.lease.Lease} says
 * how long the holder may work and when the leader may replace it, and {@link
 * io.ringdaemon.lease.LeaseTimers} measures the times for that.
 *
 * <p><b>Plumbing of the daemon, not for applications.</b>
 */
@NullMarked
package io.ringdaemon.lease;

import org.jspecify.annotations.NullMarked;
