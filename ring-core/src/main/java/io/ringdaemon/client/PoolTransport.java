package io.ringdaemon.client;

import java.io.IOException;
import java.time.Duration;

/** How a {@link Worker} reaches its daemon. Any thread, and two at once. */
@FunctionalInterface
public interface PoolTransport {
  /** The status and the body of a response. That of an error is a problem in JSON. */
  record Response(int status, String json) {}

  /**
   * Sends a request.
   *
   * @param json the body; may be empty
   * @throws IOException there was no answer within {@code timeout}
   */
  Response send(String method, String path, String json, Duration timeout) throws IOException;
}
