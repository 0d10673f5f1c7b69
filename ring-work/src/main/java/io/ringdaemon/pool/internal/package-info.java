/**
 * What the rules of pools share with the daemon. Not for applications, and not promised to stay.
 */
@NullMarked
package io.ringdaemon.pool.internal;

import org.jspecify.annotations.NullMarked;
