/**
 * Runs the command of {@code lead} or {@code job} only while it has a lease. {@link
 * io.ringdaemon.daemon.work.LeasedWork} renews the lease, and the watchdog of {@link
 * io.ringdaemon.daemon.work.LeasedCommand} ends the command in time, even if this program is killed
 * or frozen. {@link io.ringdaemon.time.LeaseTimes} has the deadlines.
 */
@NullMarked
package io.ringdaemon.daemon.work;

import org.jspecify.annotations.NullMarked;
