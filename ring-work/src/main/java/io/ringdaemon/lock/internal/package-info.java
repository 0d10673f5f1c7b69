/** How voters keep strong locks. Not for applications, and not promised to stay. */
@NullMarked
package io.ringdaemon.lock.internal;

import org.jspecify.annotations.NullMarked;
