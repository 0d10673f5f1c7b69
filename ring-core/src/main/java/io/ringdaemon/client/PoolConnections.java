package io.ringdaemon.client;

import io.ringdaemon.text.Failures;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * A worker's connections to its daemon. <b>Threading:</b> any thread. <b>Bounds:</b> one for each
 * request under way.
 */
final class PoolConnections implements PoolTransport, Closeable {
  private final DaemonAddress daemon;
  private final Queue<DaemonConnection> idle = new ConcurrentLinkedQueue<>();
  private volatile boolean closed;

  PoolConnections(DaemonAddress daemon) {
    this.daemon = daemon;
  }

  @Override
  public Response send(String method, String path, String json, Duration timeout)
      throws IOException {
    DaemonConnection connection =
        Optional.ofNullable(idle.poll()).orElseGet(() -> new DaemonConnection(daemon));
    try {
      return new Response(200, connection.call(method, path, json, timeout));
    } catch (RefusedException e) {
      if (e.status() == 403) {
        daemon.token().readAgain(); // the connection does that only after a 401
      }
      return new Response(
          e.status(), Json.write(Map.of("type", e.type(), "detail", Failures.message(e))));
    } catch (IOException e) {
      throw new IOException(daemon + ": " + Failures.message(e), e);
    } finally {
      idle.add(connection);
      if (closed) {
        close();
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    idle.forEach(DaemonConnection::close);
  }
}
