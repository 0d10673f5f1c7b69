/** Pools, whose items each have one worker (docs/pools.md): routes, pages and commands. */
@NullMarked
package io.ringdaemon.feature.pools;

import org.jspecify.annotations.NullMarked;
