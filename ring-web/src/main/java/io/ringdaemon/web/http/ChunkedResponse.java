package io.ringdaemon.web.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Sends a long body as fast as the client reads it. Between two chunks the event loop serves other
 * connections, so that short responses don't wait for long ones.
 *
 * <p><b>Threading:</b> confined to the channel's event loop. <b>Bounds:</b> for each client, the
 * channel's high water mark and one chunk. For all clients together, {@link HttpLimits#unsent} and
 * one chunk for each, so that slow clients don't block fast ones.
 */
@SuppressWarnings("FutureReturnValueIgnored") // writes: listeners receive the result
final class ChunkedResponse {
  static final int CHUNK = 32 << 10;

  /** A body that is split into chunks. */
  interface Chunks {
    /** The next chunk, about {@link #CHUNK} bytes. The caller releases it. */
    ByteBuf next();

    boolean hasNext();

    /** Whether the memory of the chunks is already counted in {@link SharedState#reserve}. */
    boolean alreadyCounted();

    /** Called once, when no more chunks are needed. */
    void close();
  }

  private final ChannelHandlerContext ctx;
  private final SharedState shared;
  private final Consumer<ChannelFuture> onLastWrite;
  private final Chunks chunks;
  private int unsent;
  private long pause; // nanoseconds before each chunk
  private boolean scheduled;
  private boolean ended;

  /**
   * Created before the head is written. {@code onLastWrite} receives the future of the last write.
   */
  ChunkedResponse(
      ChannelHandlerContext ctx,
      SharedState shared,
      Chunks chunks,
      Consumer<ChannelFuture> onLastWrite) {
    this.ctx = ctx;
    this.shared = shared;
    this.chunks = chunks;
    this.onLastWrite = onLastWrite;
  }

  /**
   * Sends the next chunk if the channel is writable. Called at the beginning, and whenever the
   * channel becomes writable again.
   */
  void continueSending() {
    if (!ended && !scheduled && ctx.channel().isWritable()) {
      scheduled = true;
      // Not execute(): Netty runs such tasks for up to a second before it reads from clients again.
      ctx.executor()
          .schedule(() -> HttpConnection.runOrClose(ctx, this::next), pause, TimeUnit.NANOSECONDS);
    }
  }

  private void next() {
    scheduled = false;
    if (ended || !ctx.channel().isActive()) {
      return;
    }
    if (chunks.hasNext()) {
      int reserved = unsent == 0 ? 0 : CHUNK;
      if (reserved > 0 && !shared.reserve(reserved)) {
        return; // onSent() tries again
      }
      long began = ctx.executor().ticker().nanoTime();
      ByteBuf chunk = nextCounted(reserved);
      int size = countedSize(chunk);
      ChannelFuture written = ctx.writeAndFlush(new DefaultHttpContent(chunk));
      if (!chunks.alreadyCounted()) {
        pause = shared.longAnswers.pauseAfter(began, ctx.executor().ticker().nanoTime());
      }
      written.addListener(done -> onSent(size));
    }
    if (chunks.hasNext()) {
      continueSending();
    } else {
      ended = true;
      onLastWrite.accept(ctx.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT));
    }
  }

  /** The next chunk counts instead of {@code reserved}. If it can't be generated, nothing does. */
  private ByteBuf nextCounted(int reserved) {
    int size = 0;
    try {
      ByteBuf chunk = chunks.next();
      size = countedSize(chunk);
      return chunk;
    } finally {
      unsent += size;
      shared.unsent.addAndGet(size - reserved);
    }
  }

  private int countedSize(ByteBuf chunk) {
    return chunks.alreadyCounted() ? 0 : chunk.readableBytes();
  }

  private void onSent(int size) {
    unsent -= size;
    shared.unsent.addAndGet(-size);
    continueSending();
  }

  /** Called when the response was sent, or the client has disconnected. */
  void close() {
    ended = true;
    chunks.close();
  }
}
