package io.ringdaemon.client;

import java.time.Duration;

/**
 * The time for which this process leads, as a {@link LeaderTask} gets it. Any thread can use it.
 */
public final class Term {
  private final Item lead;

  Term(Item lead) {
    this.lead = lead;
  }

  /** Higher with each term. Give it to your storage, so that it can refuse a former leader. */
  public long epoch() {
    return lead.epoch();
  }

  /**
   * Whether this process still leads. Once it is false, it stays false. It reads the clock, so it
   * is false right after a long freeze.
   */
  public boolean held() {
    return lead.held();
  }

  /** Sleeps, but only while this process leads. Returns {@link #held}. */
  public boolean await(Duration duration) throws InterruptedException {
    try {
      return lead.await(duration);
    } catch (InterruptedException e) {
      if (held()) {
        throw e;
      }
      return false; // the end of the term has interrupted the task
    }
  }

  /**
   * Ends the term early, to stop work on other threads: {@link #held} turns false, and {@link
   * #await} returns. Another candidate leads when the task has returned.
   */
  public void end() {
    lead.stop();
  }

  @Override
  public String toString() {
    return "term " + epoch();
  }
}
