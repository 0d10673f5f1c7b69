/** Shares scrape targets among the instances of a ring (docs/scrape-targets.md). */
@NullMarked
package io.ringdaemon.feature.targets;

import org.jspecify.annotations.NullMarked;
