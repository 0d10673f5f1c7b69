package io.ringdaemon.election;

import io.ringdaemon.ring.Instance;

/**
 * How much a daemon has stood still lately, see {@link StallBudget}. It announces that in the
 * {@code versions} of its instance, so the numbers are part of a format (docs/dev/formats.md).
 */
enum StallLevel {
  /** Also every older daemon, because it announces nothing. */
  STEADY,
  /** Within its budget, but no replacement for a leader that stalls. */
  UNSTEADY,
  OVER_BUDGET;

  /** The component of {@code versions}: "stal" in ASCII. */
  static final long COMPONENT = 0x7374616cL;

  long number() {
    return this == STEADY ? 0 : this == UNSTEADY ? 1 : 2;
  }

  static StallLevel of(Instance instance) {
    long number = instance.desc().versions().getOrDefault(COMPONENT, 0L);
    return number <= 0 ? STEADY : number == 1 ? UNSTEADY : OVER_BUDGET;
  }
}
