/**
 * Gives each item of a list to exactly one worker (docs/pools.md). {@link
 * io.ringdaemon.pool.PoolDraft} has the rules, and {@link io.ringdaemon.pool.Balancer} says which
 * items move. {@link io.ringdaemon.pool.PoolWriter} applies them on the leader, and shows why no
 * item has two workers. {@link io.ringdaemon.pool.PoolMember} answers the workers of one host. In
 * this package, "the leader" is the ring's decider.
 */
@NullMarked
package io.ringdaemon.pool;

import org.jspecify.annotations.NullMarked;
