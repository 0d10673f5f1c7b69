/** Processes that join a ring by themselves, through the daemon of their host. */
@NullMarked
package io.ringdaemon.registration;

import org.jspecify.annotations.NullMarked;
