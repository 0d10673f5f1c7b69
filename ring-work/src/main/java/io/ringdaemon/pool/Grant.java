package io.ringdaemon.pool;

/**
 * An item's worker.
 *
 * @param worker its ID
 * @param epoch the version of the pool that granted the item
 * @param recalled whether the worker has been told to release it
 */
public record Grant(String worker, long epoch, boolean recalled) {}
