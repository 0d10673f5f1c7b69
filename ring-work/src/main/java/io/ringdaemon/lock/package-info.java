/**
 * Sessions and locks with the rules of Consul's API (docs/dev/reference/locks.md). {@link
 * io.ringdaemon.lock.LockRules} contains the rules, {@link io.ringdaemon.lock.LockTable} is the
 * shared value, {@link io.ringdaemon.lock.LockKeeper} executes commands on the leader.
 *
 * <p><b>Plumbing of the daemon, not for applications.</b>
 */
@NullMarked
package io.ringdaemon.lock;

import org.jspecify.annotations.NullMarked;
