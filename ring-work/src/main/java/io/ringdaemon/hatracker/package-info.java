/**
 * Prometheus pairs: elects one replica of each cluster, whose samples are kept. {@link
 * io.ringdaemon.hatracker.HaTracker} decides about samples, {@link
 * io.ringdaemon.hatracker.ReplicaElections} elects.
 *
 * <p><b>Plumbing of the daemon, not for applications.</b>
 */
@NullMarked
package io.ringdaemon.hatracker;

import org.jspecify.annotations.NullMarked;
