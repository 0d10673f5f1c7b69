package io.ringdaemon.daemon.config;

import io.ringdaemon.time.GoDuration;
import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;

/**
 * Pools, and the elections of applications.
 *
 * @param workersMayCreate whether the role worker may create a pool that doesn't exist
 * @param minLease the lease of a worker or candidate that asks this daemon for a shorter one
 */
public record PoolsConfig(boolean workersMayCreate, Duration minLease) {
  public PoolsConfig {
    InvalidSetting.unlessWithin("min_lease", minLease, "0s", GoDuration.print(LeaseTimes.MAX));
  }
}
