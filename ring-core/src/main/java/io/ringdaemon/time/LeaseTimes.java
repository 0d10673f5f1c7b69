package io.ringdaemon.time;

import java.time.Duration;

/**
 * All deadlines of leases for commands. They keep a command from running on two hosts, so {@code
 * LeaseTimesTest} checks their order (docs/dev/decisions.md, "A service's lease").
 *
 * <pre>
 *   holder:  request ──────────────────── TERM ─ 0.6 s + stop time ─▶ KILL
 *                                          └─ 1.8 s ─▶ end of the lease
 *   leader:     confirms ── 4 s ─▶ mark ── rest of the lease + stop time ──▶ another host may begin
 * </pre>
 */
public final class LeaseTimes {
  /** A service's lease, which the leader grants. */
  public static final Duration DEFAULT = Duration.ofSeconds(15);

  public static final Duration MIN = Duration.ofSeconds(5);
  public static final Duration MAX = Duration.ofMinutes(10);

  /** Workers spend a lease below this length sparingly, because an election takes much of it. */
  public static final Duration SHORT = Duration.ofSeconds(10);

  /** The lease that a daemon grants by itself: to {@code lead}, and to runs without a lease. */
  public static final Duration LOCAL = Duration.ofSeconds(3);

  /** A daemon renews a local lease for this long after the leader's last confirmation. */
  public static final Duration HOLD = Duration.ofSeconds(10);

  /** How long a leader waits for a service without a lease. */
  public static final Duration WITHOUT_LEASE = HOLD.plus(LOCAL);

  /** After this time without a renewal, the host of a run may have failed. */
  public static final Duration SILENT = Duration.ofSeconds(4);

  /** A cron job's daemon may be away this long, for example to restart. */
  public static final Duration CRON = Duration.ofSeconds(30);

  /** The time between SIGTERM and SIGKILL for a cron job. */
  public static final Duration CRON_GRACE = Duration.ofSeconds(10);

  /** A command gets SIGTERM this long before its lease ends. */
  public static final Duration TERM_BEFORE_END = Duration.ofMillis(1_800);

  /** SIGKILL follows after this time plus the stop time. */
  public static final Duration KILL_AFTER_TERM = Duration.ofMillis(600);

  /** The pause between a holder's requests to its daemon. */
  public static final Duration POLL = Duration.ofMillis(250);

  /** The timeout of these requests. */
  public static final Duration REQUEST_TIMEOUT = Duration.ofMillis(600);

  private static final Duration GOSSIP_RENEWAL = Duration.ofSeconds(1);
  private static final Duration STORE_RENEWAL = Duration.ofSeconds(3); // each is a write
  private static final Duration AMPLE = DEFAULT.minusSeconds(2);

  private LeaseTimes() {}

  /** The pause before a holder's next request: twice {@link #POLL} while much is {@code left}. */
  public static Duration poll(Duration left) {
    return left.compareTo(AMPLE) > 0 ? POLL.multipliedBy(2) : POLL;
  }

  /**
   * The least time between a daemon's renewals at the leader: five for each lease, although each
   * waits for the holder's next request.
   *
   * @param lease zero for a run without one
   */
  public static Duration renewalInterval(Duration lease, boolean inStore) {
    Duration usual = inStore ? STORE_RENEWAL : GOSSIP_RENEWAL;
    Duration fifth = lease.dividedBy(5).minus(poll(lease));
    return lease.isZero() || usual.compareTo(fifth) < 0 ? usual : fifth;
  }
}
