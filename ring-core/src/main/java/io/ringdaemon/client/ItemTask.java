package io.ringdaemon.client;

/** The work on one item of a pool. A {@link Worker} calls it in a thread for each item. */
@FunctionalInterface
public interface ItemTask {
  /**
   * Works while the item is {@linkplain Item#held held}, and returns within the worker's stop time
   * after that; then its thread is interrupted. While the worker's lease is renewed, no other
   * worker gets the item before this method has returned. Returning earlier releases the item.
   * After an exception it is called again, and after the third another worker gets the item.
   */
  void run(Item item) throws Exception;
}
