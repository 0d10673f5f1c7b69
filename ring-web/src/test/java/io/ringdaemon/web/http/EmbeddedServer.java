package io.ringdaemon.web.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.ringdaemon.metrics.Metrics;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** The server's real pipeline without sockets; all connections share their limits. */
final class EmbeddedServer {
  final SharedState shared;
  private final List<EmbeddedChannel> clients = new ArrayList<>();

  EmbeddedServer(HttpHandler handler, HttpLimits limits) {
    shared = new SharedState(handler, limits, Metrics.noop(), () -> false);
  }

  /** A new client. Its time passes only when the test advances it. */
  EmbeddedChannel connect() {
    EmbeddedChannel channel = new Client();
    channel.freezeTime();
    HttpServer.addHandlers(channel.pipeline(), shared);
    channel.pipeline().fireChannelActive();
    clients.add(channel);
    return channel;
  }

  /**
   * Runs tasks one after the other until none is due, as a real event loop does. Netty's channel
   * also runs them in the middle of another task's write.
   */
  private static final class Client extends EmbeddedChannel {
    private boolean running;

    @Override
    public void runPendingTasks() {
      if (running) {
        return;
      }
      running = true;
      try {
        do {
          super.runPendingTasks();
        } while (hasPendingTasks());
      } finally {
        running = false;
      }
    }
  }

  /** Disconnects all clients, and releases what they haven't read. */
  void close() {
    clients.forEach(EmbeddedChannel::finishAndReleaseAll);
  }

  static void send(EmbeddedChannel client, String text) {
    send(client, text.getBytes(StandardCharsets.ISO_8859_1));
  }

  static void send(EmbeddedChannel client, byte[] bytes) {
    client.writeInbound(Unpooled.copiedBuffer(bytes));
    client.runPendingTasks();
  }

  /** What the server has sent since the last call. */
  static String received(EmbeddedChannel client) {
    client.runPendingTasks();
    StringBuilder text = new StringBuilder();
    for (ByteBuf part = client.readOutbound(); part != null; part = client.readOutbound()) {
      text.append(part.toString(StandardCharsets.ISO_8859_1));
      part.release();
    }
    return text.toString();
  }
}
