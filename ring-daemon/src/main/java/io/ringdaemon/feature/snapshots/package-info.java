/** Saves a cluster's data to a file, and restores it (docs/snapshots.md). */
@NullMarked
package io.ringdaemon.feature.snapshots;

import org.jspecify.annotations.NullMarked;
