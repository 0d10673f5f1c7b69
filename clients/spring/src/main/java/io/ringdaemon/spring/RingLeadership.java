package io.ringdaemon.spring;

/**
 * Says whether this instance leads its ring. An application that injects this bean is a candidate,
 * also without a {@code LeaderTask}.
 *
 * <p>Ask before each step of the work. Once the answer is no, nobody else leads for a second, so a
 * step must take less than that. Any thread can use it.
 */
public interface RingLeadership {
  /** Whether this instance leads. It reads the clock, so it is false right after a long freeze. */
  default boolean held() {
    return epoch() > 0;
  }

  /** Higher with each term; 0 unless this instance leads. */
  long epoch();
}
