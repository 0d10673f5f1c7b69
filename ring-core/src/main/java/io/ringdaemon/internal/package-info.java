/** What the modules of ring-daemon share. Not for applications, and not promised to stay. */
@NullMarked
package io.ringdaemon.internal;

import org.jspecify.annotations.NullMarked;
