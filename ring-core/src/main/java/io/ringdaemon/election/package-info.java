/**
 * Leader election: {@link io.ringdaemon.election.Election} takes part for a node and publishes the
 * {@link io.ringdaemon.election.Leadership}. {@code Candidacy} is its state machine, {@code
 * Standings} decides who may lead.
 *
 * <p>For programs that run a ring themselves. With a daemon, begin at {@code io.ringdaemon.client}.
 */
@NullMarked
package io.ringdaemon.election;

import org.jspecify.annotations.NullMarked;
