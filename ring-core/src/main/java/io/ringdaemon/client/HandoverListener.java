package io.ringdaemon.client;

/**
 * Moves an application's data when the ring changes. For each {@link Handover} it should:
 *
 * <ol>
 *   <li>fetch the {@linkplain Handover#gained gained} ranges from all {@linkplain Handover#peers
 *       peers},
 *   <li>send each {@linkplain Handover#lost lost} key to its {@linkplain Handover#holders holders},
 *   <li>delete the keys that it has sent, if they are still lost.
 * </ol>
 *
 * <p>It runs on a thread of its own, one call at a time, and may block. Changes that arrive
 * meanwhile become one call. The thread is interrupted when the client is closed.
 */
@FunctionalInterface
public interface HandoverListener {
  /**
   * Returns when the data has been moved.
   *
   * @throws Exception it hasn't; the listener is called again soon, with the latest view
   */
  void handOver(Handover change) throws Exception;
}
