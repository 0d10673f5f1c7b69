/**
 * Partition rings: which partitions of a log exist, their state, and which instances own them.
 * Facts: docs/dev/reference/partition-rings.md.
 */
@NullMarked
package io.ringdaemon.partition;

import org.jspecify.annotations.NullMarked;
