/**
 * What a running daemon offers to features: its node, its rings and their stores. See {@link
 * io.ringdaemon.daemon.runtime.RingRuntime}.
 */
@NullMarked
package io.ringdaemon.daemon.runtime;

import org.jspecify.annotations.NullMarked;
