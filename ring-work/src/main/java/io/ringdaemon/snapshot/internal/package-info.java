/** Carries tables between a snapshot and the leader. This is no stable API. */
@NullMarked
package io.ringdaemon.snapshot.internal;

import org.jspecify.annotations.NullMarked;
