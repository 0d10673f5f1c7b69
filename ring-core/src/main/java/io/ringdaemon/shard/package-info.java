/**
 * Shuffle sharding: {@link io.ringdaemon.shard.ShuffleShard} selects the instances that serve one
 * tenant.
 */
@NullMarked
package io.ringdaemon.shard;

import org.jspecify.annotations.NullMarked;
