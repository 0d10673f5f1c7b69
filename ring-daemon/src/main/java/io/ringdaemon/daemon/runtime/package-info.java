/** The rings of a running daemon, and the stores that keep them. Begin with {@code RingRuntime}. */
@NullMarked
package io.ringdaemon.daemon.runtime;

import org.jspecify.annotations.NullMarked;
