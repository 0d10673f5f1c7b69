/**
 * The remote write proxy for Prometheus pairs: {@link io.ringdaemon.feature.pairs.RemoteWriteProxy}
 * forwards the samples of elected replicas to a receiver, and drops those of the others.
 */
@NullMarked
package io.ringdaemon.feature.pairs;

import org.jspecify.annotations.NullMarked;
