package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolWorker;

/** The worker that holds an item, and the epoch of its grant. */
public record Holder(PoolWorker worker, long epoch) {}
