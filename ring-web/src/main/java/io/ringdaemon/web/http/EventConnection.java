package io.ringdaemon.web.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends events to a client until it disconnects, reads too slowly, or the server stops. A client
 * reads too slowly if its channel isn't writable when there is another event to send; its
 * connection is closed and counted. A client that is sent only the latest state is dropped if it
 * reads nothing between two heartbeats.
 *
 * <p><b>Threading:</b> confined to the channel's event loop, except {@link #send}, {@link
 * #sendLatest} and {@link #end}. <b>Bounds:</b> for each client, the channel's high water mark and
 * one event. Long events of {@link #sendLatest} are shared by all clients and count once in {@link
 * SharedState#reserve}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // failed writes close the connection
final class EventConnection implements EventStream.Sink {
  private final ChannelHandlerContext ctx;
  private final SharedState shared;
  private final ScheduledFuture<?> heartbeat;
  private Runnable onClose = () -> {};
  private boolean closed;

  /** Supplies the next event, once the client has read everything before. */
  private @Nullable Supplier<Optional<EventStream.EncodedEvent>> latest;

  /** The remaining chunks of a long event. */
  private ChunkedResponse.@Nullable Chunks chunks;

  private boolean scheduled;
  private boolean progress; // whether anything was sent since the last heartbeat

  /** Created before the head of the response is written. */
  EventConnection(ChannelHandlerContext ctx, SharedState shared) {
    this.ctx = ctx;
    this.shared = shared;
    long millis = shared.limits.heartbeat().toMillis();
    this.heartbeat =
        ctx.executor()
            .scheduleAtFixedRate(this::onHeartbeat, millis, millis, TimeUnit.MILLISECONDS);
  }

  void open(EventStream stream) {
    Runnable closeStream = stream.open(this);
    if (closed) {
      closeStream.run();
    } else {
      onClose = closeStream;
    }
  }

  @Override
  public void send(EventStream.Event event) {
    if (ctx.executor().inEventLoop()) {
      write(event.text());
      return;
    }
    try {
      ctx.executor().execute(() -> write(event.text()));
    } catch (RejectedExecutionException stopped) {
      return; // the server has stopped and closed all connections
    }
  }

  @Override
  public void sendLatest(Supplier<Optional<EventStream.EncodedEvent>> next) {
    if (ctx.executor().inEventLoop()) {
      latest = next;
      continueSending();
      return;
    }
    try {
      ctx.executor().execute(() -> HttpConnection.runOrClose(ctx, () -> sendLatest(next)));
    } catch (RejectedExecutionException stopped) {
      return; // the server has stopped and closed all connections
    }
  }

  /**
   * Sends the next chunk or event if the channel is writable. Called whenever the channel becomes
   * writable again.
   */
  void continueSending() {
    if (closed || scheduled || !ctx.channel().isWritable()) {
      return;
    }
    if (chunks != null) {
      scheduled = true;
      // Not execute(): Netty runs such tasks for up to a second before it reads from clients again.
      ctx.executor()
          .schedule(() -> HttpConnection.runOrClose(ctx, this::nextChunk), 0, TimeUnit.NANOSECONDS);
    } else if (latest != null) {
      Optional<EventStream.EncodedEvent> next = latest.get();
      latest = null;
      next.ifPresent(event -> sendEvent(event.bytes()));
    }
  }

  private void sendEvent(Body.Bytes event) {
    if (event.length() <= ChunkedResponse.CHUNK) {
      write(Unpooled.wrappedBuffer(event.array()));
      return;
    }
    chunks = shared.chunks(event);
    if (chunks == null) {
      drop(); // too much is queued for slow clients; this one will reconnect
    } else {
      continueSending();
    }
  }

  private void nextChunk() {
    scheduled = false;
    ChunkedResponse.Chunks sending = chunks;
    if (closed || sending == null) {
      return;
    }
    write(sending.next());
    if (!sending.hasNext()) {
      endChunks();
    }
    continueSending();
  }

  private void endChunks() {
    if (chunks != null) {
      chunks.close();
      chunks = null;
    }
  }

  private void onHeartbeat() {
    if (chunks == null && latest == null) {
      write(":\n\n");
    } else if (!progress && !ctx.channel().isWritable()) {
      drop();
    }
    progress = false;
  }

  private void write(String text) {
    if (closed) {
      return;
    }
    if (ctx.channel().isWritable()) {
      write(ByteBufUtil.writeUtf8(ctx.alloc(), text));
    } else {
      drop();
    }
  }

  private void write(ByteBuf bytes) {
    progress = true;
    ctx.writeAndFlush(new DefaultHttpContent(bytes))
        .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
  }

  private void drop() {
    if (!closed) {
      shared.droppedStreams.increment();
      close();
      ctx.close();
    }
  }

  /** Ends the response, then closes the connection. */
  @Override
  public void end() {
    if (!ctx.executor().inEventLoop()) {
      try {
        ctx.executor().execute(this::end);
      } catch (RejectedExecutionException stopped) {
        return; // the server has stopped and closed all connections
      }
    } else if (!closed) {
      close();
      ctx.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT)
          .addListener(ChannelFutureListener.CLOSE);
    }
  }

  /** Stops sending and notifies the stream. Idempotent. */
  void close() {
    if (!closed) {
      closed = true;
      heartbeat.cancel(false);
      latest = null;
      endChunks();
      onClose.run();
    }
  }
}
