package io.ringdaemon.spring;

import io.ringdaemon.client.Worker;
import java.io.IOException;

/** Makes workers of pools that reach the daemon as the properties below {@code ring-daemon} say. */
public interface RingPools {
  /**
   * Like {@link Worker#of}. Return the started worker as a bean, so that Spring closes it.
   *
   * @throws IOException {@code ring-daemon.ca-file} can't be used
   */
  Worker.Builder worker(String pool) throws IOException;
}
