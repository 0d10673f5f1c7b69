/**
 * The election of an application's leader (docs/leader.md): {@link
 * io.ringdaemon.pool.internal.elections.Succession} says who leads next, and {@link
 * io.ringdaemon.pool.internal.elections.CandidateObstacle} why a candidate doesn't. An election is
 * stored as a pool with one item; {@code pool.ElectionPolicy} has what differs. Not for
 * applications, and not promised to stay.
 */
@NullMarked
package io.ringdaemon.pool.internal.elections;

import org.jspecify.annotations.NullMarked;
