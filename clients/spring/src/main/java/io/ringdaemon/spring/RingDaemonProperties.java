package io.ringdaemon.spring;

import io.ringdaemon.model.Spread;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/**
 * The properties below {@code ring-daemon}. Where one is null, the client library has the default.
 *
 * @param enabled Whether the starter does anything.
 * @param fake Whether to use a ring in memory in place of a daemon, for tests. Each instance then
 *     leads.
 * @param ring Name of the ring. By default spring.application.name.
 * @param id ID of this instance, which decides its keys. By default HOSTNAME-PORT.
 * @param address Host name or IP address at which others reach this instance. By default the
 *     host's.
 * @param port Port at which others reach this instance. By default that of the embedded server.
 * @param zone Zone of this instance. By default the host's.
 * @param weight Share of the keys, from 1 to 32.
 * @param labels Labels for pages and other instances.
 * @param replicas How many owners a key has, from 1 to 16.
 * @param spread Where the replicas of a key are.
 * @param ttl How long this instance keeps its keys if it hangs, from 1s to 10m.
 * @param handoverTimeout How long the start and the stop wait for the HandoverListener.
 * @param leaveDelay How long the port stays open after leaving, so that other hosts hear of it.
 * @param quickFailover Whether the next instance leads at once when this process dies. The leader's
 *     work must then not run in a subprocess.
 * @param url URL of this host's daemon.
 * @param token Token of an account with the role worker.
 * @param caFile PEM file with the certificates to trust.
 */
@ConfigurationProperties(prefix = "ring-daemon", ignoreUnknownFields = false)
public record RingDaemonProperties(
    @DefaultValue("true") boolean enabled,
    @DefaultValue("false") boolean fake,
    @Nullable String ring,
    @Nullable String id,
    @Nullable String address,
    @Nullable Integer port,
    @Nullable String zone,
    @Nullable Integer weight,
    @DefaultValue Map<String, String> labels,
    @Nullable Integer replicas,
    @Nullable Spread spread,
    @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration ttl,
    @DurationUnit(ChronoUnit.SECONDS) @DefaultValue("60s") Duration handoverTimeout,
    @DurationUnit(ChronoUnit.SECONDS) @DefaultValue("1s") Duration leaveDelay,
    @DefaultValue("false") boolean quickFailover,
    @Nullable String url,
    @Nullable String token,
    @Nullable Path caFile) {
  /** Checks the limits that the daemon doesn't. */
  public RingDaemonProperties {
    if (handoverTimeout.isNegative() || handoverTimeout.isZero()) {
      throw new IllegalArgumentException(
          "ring-daemon.handover-timeout must be positive, such as 60s.");
    }
    if (leaveDelay.isNegative() || leaveDelay.compareTo(Duration.ofMinutes(1)) > 0) {
      throw new IllegalArgumentException("ring-daemon.leave-delay must be from 0s to 1m.");
    }
  }

  /** Empty if a property is missing or blank. */
  static Optional<String> text(@Nullable String value) {
    return Optional.ofNullable(value).filter(it -> !it.isBlank());
  }

  /** Leaves out the token. */
  @Override
  public String toString() {
    return "RingDaemonProperties[ring=" + ring + "]";
  }
}
