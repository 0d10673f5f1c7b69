/**
 * Other programs that the daemon and its commands start or call; see {@link
 * io.ringdaemon.daemon.process.ProcessGroup}.
 */
@NullMarked
package io.ringdaemon.daemon.process;

import org.jspecify.annotations.NullMarked;
