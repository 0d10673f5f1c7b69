package io.ringdaemon.daemon.config;

/**
 * Pools.
 *
 * @param workersMayCreate whether the role worker may create a pool that doesn't exist
 */
public record PoolsConfig(boolean workersMayCreate) {}
