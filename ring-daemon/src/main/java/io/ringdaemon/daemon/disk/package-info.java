/** The files in the data directory. {@link io.ringdaemon.daemon.disk.DataDir} writes them. */
@NullMarked
package io.ringdaemon.daemon.disk;

import org.jspecify.annotations.NullMarked;
