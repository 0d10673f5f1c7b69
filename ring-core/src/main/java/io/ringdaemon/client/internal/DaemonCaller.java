package io.ringdaemon.client.internal;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;

/**
 * Sends requests with JSON to one daemon, whose URL is its {@code toString}. The library and the
 * commands each have one, because they explain failures in their own words. Any thread.
 */
public interface DaemonCaller extends Closeable {
  /**
   * Returns the body of a success.
   *
   * @param json the body of the request; may be empty
   * @throws RefusedException the daemon has answered with an error
   */
  String call(String method, String path, String json, Duration timeout) throws IOException;

  /** Ends the requests that wait, and makes later ones fail. */
  @Override
  void close();
}
