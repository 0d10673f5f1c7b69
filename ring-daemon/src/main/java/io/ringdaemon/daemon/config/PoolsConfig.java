package io.ringdaemon.daemon.config;

import io.ringdaemon.client.internal.DaemonUrl;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import java.util.List;

/**
 * Pools, and the elections of applications.
 *
 * @param workersMayCreate whether the role worker may create a pool that doesn't exist
 * @param minLease the lease of a worker or candidate that asks this daemon for a shorter one
 * @param fallbackUrls other ways to the cluster, for workers and candidates whose daemon is away
 * @param fallbackSkipsMinLease whether those that can use a fallback get the lease that they ask
 *     for
 */
public record PoolsConfig(
    boolean workersMayCreate,
    Duration minLease,
    List<String> fallbackUrls,
    boolean fallbackSkipsMinLease) {
  private static final int MAX_URLS = 8;
  private static final int MAX_URL_LENGTH = 512;

  public PoolsConfig {
    InvalidSetting.unlessWithin("min_lease", minLease, "0s", GoDuration.print(LeaseTimes.MAX));
    fallbackUrls = List.copyOf(fallbackUrls);
    InvalidSetting.unless(
        fallbackUrls.size() <= MAX_URLS,
        "fallback_urls",
        fallbackUrls.size() + " URLs",
        "at most " + MAX_URLS);
    for (String url : fallbackUrls) {
      InvalidSetting.unless(
          url.matches("https?://[^@\\s]+")
              && url.length() <= MAX_URL_LENGTH
              && DaemonUrl.parse(url).isPresent(),
          "fallback_urls",
          DaemonUrl.withoutSecrets(url),
          "a URL without a password, such as http://rings.example:7980");
    }
  }
}
