package io.ringdaemon.daemon.tables;

import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Warns of leases that end before the daemons can have replaced a leader that has failed. Work on
 * healthy hosts would stop then.
 *
 * @param needed the shortest lease that is long enough
 * @param cause completes "too short for"
 */
public record ShortLeases(Duration needed, String cause) {
  private static final Duration ELECTION = Duration.ofSeconds(2);

  /** The last renewal precedes the failure, and the next one must find the new leader. */
  private static final Duration RENEWALS = Duration.ofSeconds(3);

  public static ShortLeases withVoters(int patience) {
    return new ShortLeases(
        ELECTION.multipliedBy(patience).plus(RENEWALS), "leader_election.patience " + patience);
  }

  public static ShortLeases inStore() {
    return new ShortLeases(TableBackend.LOCK_TIME.plus(RENEWALS), "a ring in etcd or Consul");
  }

  /** For work that is told to stop this long before its lease ends. */
  public ShortLeases stoppingEarly(Duration time) {
    return new ShortLeases(needed.plusSeconds((time.toMillis() + 999) / 1_000), cause);
  }

  public boolean includes(long leaseMillis) {
    return leaseMillis < needed.toMillis();
  }

  /** {@code kind} is a plural, and {@code names} are those that have such a lease. */
  public Optional<Finding> warning(String kind, List<String> names) {
    if (names.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            ProblemCode.LEASE_TOO_SHORT,
            Finding.Level.WARNING,
            "short lease",
            "These %s have a lease that is too short for %s: %s."
                .formatted(kind, cause, Wording.names(names)),
            "If the leading daemon fails, their work can stop on healthy hosts, too.",
            "Restart their processes with a lease of at least %s. See docs/fast-takeover.md, \"The shortest safe lease\"."
                .formatted(GoDuration.print(needed))));
  }
}
