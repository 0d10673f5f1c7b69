/** A table's snapshot and log on a disk. Not for applications, and not promised to stay. */
@NullMarked
package io.ringdaemon.table.internal.log;

import org.jspecify.annotations.NullMarked;
