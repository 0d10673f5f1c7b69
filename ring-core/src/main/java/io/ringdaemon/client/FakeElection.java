package io.ringdaemon.client;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * Runs a {@link LeaderTask} in a unit test, without a daemon. The test begins and ends its terms.
 *
 * <p><b>Threading:</b> one thread; the task has its own.
 */
public final class FakeElection implements AutoCloseable {
  private static final String LEAD = "the lead";

  private final FakePool pool;

  public FakeElection(LeaderTask task) {
    this.pool = new FakePool(lead -> task.run(new Term(lead)), true);
    FakeRules.announce(FakeElection.class, "leads");
  }

  /** Starts the task, with a higher epoch than before. */
  public Term elect() {
    return new Term(pool.grant(LEAD));
  }

  /**
   * Ends the term, interrupts the task, and waits for it.
   *
   * @throws ExecutionException with what the task has thrown
   * @throws TimeoutException the task hasn't returned within 10 s
   */
  public void depose() throws InterruptedException, ExecutionException, TimeoutException {
    pool.revoke(LEAD);
  }

  /** Ends the term, without waiting for the task. */
  @Override
  public void close() {
    pool.close();
  }
}
