/**
 * What locks, jobs and pools share in a daemon: which ring has their tables, and whether those are
 * full or lost. Begin with {@code ChosenRing}.
 */
@NullMarked
package io.ringdaemon.daemon.tables;

import org.jspecify.annotations.NullMarked;
