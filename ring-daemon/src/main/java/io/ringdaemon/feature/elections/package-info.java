/**
 * Elections among the processes of an application (docs/leader.md): their API, page and metrics.
 * The rules are in {@code io.ringdaemon.pool.internal.elections}. The leader of a ring of daemons
 * is another matter: see {@code io.ringdaemon.election}.
 */
@NullMarked
package io.ringdaemon.feature.elections;

import org.jspecify.annotations.NullMarked;
