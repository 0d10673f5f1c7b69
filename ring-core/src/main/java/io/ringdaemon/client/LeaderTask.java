package io.ringdaemon.client;

/**
 * The work that only one process may do at a time. A {@link Candidate} calls it once for each term.
 */
@FunctionalInterface
public interface LeaderTask {
  /**
   * Works while the term is {@linkplain Term#held held}. When the term ends, the thread is
   * interrupted, and this method should return within the stop time. While the candidate's lease is
   * renewed, nobody else leads before it has returned. Returning or throwing earlier gives way to
   * another candidate.
   */
  void run(Term term) throws Exception;
}
