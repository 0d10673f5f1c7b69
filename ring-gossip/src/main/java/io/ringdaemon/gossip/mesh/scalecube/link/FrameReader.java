package io.ringdaemon.gossip.mesh.scalecube.link;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.TooLongFrameException;
import io.ringdaemon.gossip.mesh.security.ConnectionFailure;
import io.ringdaemon.gossip.mesh.security.SealedSession;
import io.ringdaemon.gossip.mesh.wire.Wire;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Splits the bytes of a connection into frames: 4 bytes length (big-endian), then the frame. Bytes
 * are copied out of Netty's buffers as they arrive, so unfinished frames hold no direct memory.
 *
 * <p><b>Bounds:</b> frames of {@link #SMALL} bytes until the peer has introduced itself, then of
 * {@link Wire#MAX_FRAME}; {@link Memory} for the unfinished frames of all connections.
 *
 * <p><b>Threading:</b> confined to the thread of its channel.
 */
final class FrameReader extends ChannelInboundHandlerAdapter {
  static final int SMALL = 4 << 10;
  private static final int LENGTH_BYTES = 4;

  /**
   * Memory for the unfinished frames of all connections. Small frames don't count, so pings always
   * get through. If there is no memory for a large frame, the connections with the oldest
   * unfinished frames are closed. So a client that announces frames without sending them can't
   * block others. Confined to the loop, which reads all introduced connections.
   */
  static final class Memory {
    static final int MAX = 16 << 20;

    private final Set<FrameReader> unfinished = new LinkedHashSet<>(); // oldest first
    private long bytes;

    private void reserve(FrameReader reader, int length) {
      while (bytes + length > MAX) {
        FrameReader oldest = unfinished.iterator().next();
        release(oldest);
        oldest.outOfMemory();
      }
      unfinished.add(reader);
      bytes += length;
    }

    private void release(FrameReader reader) {
      if (reader.introduced && unfinished.remove(reader)) {
        bytes -= reader.length;
      }
    }
  }

  private final Memory memory;
  private boolean introduced;
  private @Nullable ChannelHandlerContext context;
  private int lengthBytes; // of the length that have arrived
  private int length;
  private byte @Nullable [] frame; // null while the length arrives
  private int filled;
  private boolean closed;

  FrameReader(Memory memory) {
    this.memory = memory;
  }

  /** The peer's introduction was accepted: large frames are allowed. */
  void introduced() {
    introduced = true;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
  }

  @Override
  public void channelRead(ChannelHandlerContext from, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    try {
      while (bytes.isReadable() && !closed) {
        if (frame == null) {
          length = length << 8 | bytes.readUnsignedByte();
          if (++lengthBytes == LENGTH_BYTES) {
            frame = begin();
          }
        } else {
          int count = Math.min(bytes.readableBytes(), length - filled);
          bytes.readBytes(frame, filled, count);
          filled += count;
        }
        if (frame != null && filled == length) {
          finish(from, frame);
        }
      }
    } finally {
      bytes.release();
    }
  }

  private byte[] begin() {
    int most = SealedSession.OVERHEAD + (introduced ? Wire.MAX_FRAME : SMALL);
    if (length < 0 || length > most) {
      closed = true;
      throw new TooLongFrameException("a frame of " + Integer.toUnsignedString(length) + " bytes");
    }
    if (length > SMALL + SealedSession.OVERHEAD) {
      memory.reserve(this, length);
    }
    return new byte[length];
  }

  private void finish(ChannelHandlerContext from, byte[] finished) {
    memory.release(this);
    frame = null;
    filled = 0;
    length = 0;
    lengthBytes = 0;
    from.fireChannelRead(finished);
  }

  private void outOfMemory() {
    closed = true;
    frame = null;
    ChannelHandlerContext own = context;
    if (own != null) {
      own.fireUserEventTriggered(ConnectionFailure.of("memory"));
      var _ = own.close();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext from) {
    memory.release(this);
    closed = true;
    frame = null;
    from.fireChannelInactive();
  }
}
