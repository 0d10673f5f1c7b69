/**
 * Gives each item of a list to exactly one worker (docs/pools.md), and the lead of an application
 * to exactly one candidate (docs/leader.md). In this package, "the leader" is the ring's decider.
 *
 * <ul>
 *   <li>Rules: {@code PoolDraft}, with {@code PoolPolicy} or {@code ElectionPolicy}.
 *   <li>On the leader: {@code PoolWriter} applies them, and shows why no item has two workers.
 *   <li>Storage: {@code PoolStore}, with {@code Room} for the limits, and {@code LargePools}.
 *   <li>On each host: {@link io.ringdaemon.pool.PoolMember} answers its workers.
 * </ul>
 *
 * <p>No two files need each other.
 *
 * <p><b>Plumbing of the daemon, not for applications.</b>
 */
@NullMarked
package io.ringdaemon.pool;

import org.jspecify.annotations.NullMarked;
