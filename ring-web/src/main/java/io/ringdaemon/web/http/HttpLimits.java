package io.ringdaemon.web.http;

import java.time.Duration;
import java.util.regex.Pattern;

/**
 * Limits of the server. Limits of memory and connections apply to all clients together.
 *
 * @param line maximum bytes of a request's first line
 * @param headers maximum bytes of all headers of a request, line ends included
 * @param headerCount maximum number of headers
 * @param body maximum bytes of a body
 * @param requests maximum memory of large requests that aren't answered yet
 * @param unsent maximum bytes queued for slow clients; a single response may exceed it
 * @param connections maximum open connections; beyond that, the one that has waited longest for a
 *     request is closed
 * @param handshake time limit for a TLS handshake
 * @param requestTimeout time limit for receiving a request
 * @param writeTimeout time limit for a client to read data that was sent to it
 * @param grace how long {@code stop} waits for requests in progress
 * @param streams maximum open event streams
 * @param heartbeat interval of comments on event streams
 */
public record HttpLimits(
    int line,
    int headers,
    int headerCount,
    int body,
    long requests,
    long unsent,
    int connections,
    Duration handshake,
    Duration requestTimeout,
    Duration writeTimeout,
    Duration grace,
    int streams,
    Duration heartbeat) {
  private static final Pattern LIST = Pattern.compile("/api/v1/pools/[^/?]+(\\?.*)?");
  private static final int LIST_FACTOR = 7;

  public static final HttpLimits DEFAULTS =
      new HttpLimits(
          16 << 10,
          16 << 10,
          100,
          1 << 20,
          16 << 20,
          64 << 20,
          4096,
          Duration.ofSeconds(5),
          Duration.ofSeconds(30),
          Duration.ofSeconds(30),
          Duration.ofSeconds(2),
          2000,
          Duration.ofSeconds(5));

  /**
   * The maximum bytes of a body for this target. A pool's list comes in one request, so it has
   * more.
   */
  int body(String uri) {
    return LIST.matcher(uri).matches() ? LIST_FACTOR * body : body;
  }

  /** The same limits with another maximum of connections. */
  public HttpLimits withConnections(int max) {
    return new HttpLimits(
        line,
        headers,
        headerCount,
        body,
        requests,
        unsent,
        max,
        handshake,
        requestTimeout,
        writeTimeout,
        grace,
        streams,
        heartbeat);
  }
}
