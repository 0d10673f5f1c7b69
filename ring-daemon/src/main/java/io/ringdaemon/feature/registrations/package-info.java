/** Processes that register themselves in a ring: the routes, and {@code ring-daemon register}. */
@NullMarked
package io.ringdaemon.feature.registrations;

import org.jspecify.annotations.NullMarked;
