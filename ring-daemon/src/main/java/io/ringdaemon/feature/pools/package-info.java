/** Pools, whose items each have one worker (docs/pools.md): their API, pages and metrics. */
@NullMarked
package io.ringdaemon.feature.pools;

import org.jspecify.annotations.NullMarked;
