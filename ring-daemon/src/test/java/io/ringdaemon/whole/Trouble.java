package io.ringdaemon.whole;

import io.ringdaemon.web.ProblemCode;
import java.util.Locale;
import java.util.Set;

/** The condition of a host in a {@link Story}. */
enum Trouble {
  WELL(true),
  DEAD(false),
  DRAINED(false),
  FAILING_CHECK(true),
  FULL_DISK(false),
  HANGING_DISK(false),
  /** By two days. */
  CLOCK_AHEAD(true),
  /** For 1.2 s in every 2 s. */
  STALLS_OFTEN(true),
  /** For 1.2 s in every 10 s. */
  STALLS_SELDOM(true),
  CANT_CALL(true),
  PORT_CLOSED(true);

  /** Whether the host would run a service if it were the only one. */
  final boolean canWork;

  Trouble(boolean canWork) {
    this.canWork = canWork;
  }

  /** One of them must be reported. */
  Set<ProblemCode> codes() {
    return switch (this) {
      case WELL -> Set.of();
      // A daemon that has started since can only say that its seed gives no answer.
      case DEAD -> Set.of(ProblemCode.HOST_DOWN, ProblemCode.GOSSIP_FAILING);
      case DRAINED -> Set.of(ProblemCode.HOST_DRAINED);
      case FAILING_CHECK -> Set.of(ProblemCode.INSTANCE_FAILING);
      case FULL_DISK, HANGING_DISK ->
          Set.of(ProblemCode.DISK_FAILING, ProblemCode.CANNOT_LEAD, ProblemCode.VOTER_MISSING);
      case CLOCK_AHEAD -> Set.of(ProblemCode.CLOCK_WRONG);
      case STALLS_OFTEN, STALLS_SELDOM -> Set.of(ProblemCode.HOST_STALLING);
      case CANT_CALL, PORT_CLOSED -> Set.of(ProblemCode.GOSSIP_FAILING);
    };
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
