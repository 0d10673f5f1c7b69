/** The immutable view that answers lookups: {@link io.ringdaemon.ring.Ring}. */
@NullMarked
package io.ringdaemon.ring;

import org.jspecify.annotations.NullMarked;
