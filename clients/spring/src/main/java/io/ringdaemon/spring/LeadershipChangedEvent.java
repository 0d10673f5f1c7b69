package io.ringdaemon.spring;

import org.springframework.context.ApplicationEvent;

/**
 * A term of this instance has begun or ended. An application that listens for this event is a
 * candidate, also without a {@code LeaderTask}.
 *
 * <p>The two events of a term come in order, on a thread of their own. A listener starts or stops
 * its work and returns. While the lease lasts, nobody else leads before the listeners of the second
 * event have returned. A listener that throws ends the term.
 */
public final class LeadershipChangedEvent extends ApplicationEvent {
  private static final long serialVersionUID = 1;

  private final boolean held;
  private final long epoch;

  public LeadershipChangedEvent(Object source, boolean held, long epoch) {
    super(source);
    this.held = held;
    this.epoch = epoch;
  }

  /** True if the term has begun, and false if it has ended. */
  public boolean held() {
    return held;
  }

  /** The epoch of that term. Give it to your storage, so that it can refuse a former leader. */
  public long epoch() {
    return epoch;
  }
}
