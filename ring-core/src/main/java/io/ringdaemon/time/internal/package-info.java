/**
 * The time that a cluster trusts, and work on a busy loop. Not for applications, and not promised
 * to stay.
 */
@NullMarked
package io.ringdaemon.time.internal;

import org.jspecify.annotations.NullMarked;
