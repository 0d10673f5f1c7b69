/**
 * The command {@code lead}. Its lease is granted by {@link io.ringdaemon.election.WorkLease}, and
 * enforced by {@link io.ringdaemon.daemon.work}.
 */
@NullMarked
package io.ringdaemon.feature.lead;

import org.jspecify.annotations.NullMarked;
