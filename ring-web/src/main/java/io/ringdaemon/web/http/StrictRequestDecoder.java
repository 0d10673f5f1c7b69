package io.ringdaemon.web.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Netty's decoder with small limits. The head of a request is decoded only when it is complete and
 * within the limits, so an incomplete head takes no more memory than its bytes. A request with both
 * Content-Length and Transfer-Encoding is refused instead of corrected, because a proxy may
 * interpret it differently.
 *
 * <p>While {@linkplain #pause paused} it decodes nothing: a client that sends further requests in
 * advance uses at most {@link #MAX_AHEAD} bytes and one read.
 *
 * <p><b>Threading:</b> confined to the channel's event loop.
 */
final class StrictRequestDecoder extends HttpRequestDecoder {
  /** A paused decoder that has buffered more than this stops reading from the socket. */
  static final int MAX_AHEAD = 8 << 10;

  private static final int LONG_LINE = 1 << 10;

  /** Drops trailers, because nothing uses them. */
  private static final HttpHeadersFactory NO_TRAILERS =
      new HttpHeadersFactory() {
        @Override
        public HttpHeaders newHeaders() {
          return new DefaultHttpHeaders() {
            @Override
            public HttpHeaders add(CharSequence name, Object value) {
              return this;
            }

            @Override
            public HttpHeaders add(String name, Object value) {
              return this;
            }
          };
        }

        @Override
        public HttpHeaders newEmptyHeaders() {
          return newHeaders();
        }
      };

  private final HttpLimits limits;
  private @Nullable ChannelHandlerContext ctx;
  private boolean paused;
  private boolean discarding;
  private boolean decoding;
  private boolean inBody;

  /**
   * Number of complete lines of the unfinished head, their bytes, and the bytes of the first line.
   */
  private int lines;

  private int scanned;
  private int firstLine;
  private boolean hasLargeBuffer;

  StrictRequestDecoder(HttpLimits limits) {
    super(
        new HttpDecoderConfig()
            .setMaxInitialLineLength(limits.line())
            .setMaxHeaderSize(limits.headers())
            .setHeadersFactory(DefaultHttpHeadersFactory.headersFactory())
            .setTrailersFactory(NO_TRAILERS)
            .setAllowDuplicateContentLengths(false)
            .setStrictLineParsing(true)
            .setUseRfc9112TransferEncoding(true));
    this.limits = limits;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) throws Exception {
    ctx = added;
    super.handlerAdded(added);
  }

  /** Stops decoding until {@link #resume}. */
  void pause() {
    paused = true;
  }

  /** Continues decoding. Data that was buffered meanwhile is decoded in a separate task. */
  void resume() {
    paused = false;
    ChannelHandlerContext context = ctx;
    if (context != null && !context.isRemoved()) {
      context.channel().config().setAutoRead(true);
      if (actualReadableBytes() > 0) {
        context.executor().execute(() -> decodeBuffered(context));
      }
    }
  }

  private void decodeBuffered(ChannelHandlerContext context) {
    if (decoding || context.isRemoved()) {
      return; // the running channelRead() decodes the buffered data
    }
    try {
      channelRead(context, Unpooled.EMPTY_BUFFER);
      channelReadComplete(context);
    } catch (Exception e) {
      context.fireExceptionCaught(e);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
    boolean wasDecoding = decoding;
    decoding = true;
    try {
      super.channelRead(context, message);
    } finally {
      decoding = wasDecoding;
    }
  }

  /** Netty's decoder requests more data whenever it has decoded nothing, even while paused. */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) throws Exception {
    if (paused && !context.channel().config().isAutoRead()) {
      context.fireChannelReadComplete();
    } else {
      super.channelReadComplete(context);
    }
  }

  /** Drops all further data from the client. */
  void discard() {
    discarding = true;
    resume();
  }

  /** Memory of the buffer with undecoded data. */
  int bufferedBytes() {
    return actualReadableBytes() == 0 ? 0 : internalBuffer().capacity();
  }

  /**
   * Whether the decoder has decoded a long line. Netty's decoder keeps a buffer as large as the
   * longest line for its whole lifetime.
   */
  boolean hasLargeBuffer() {
    return hasLargeBuffer;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws Exception {
    if (discarding) {
      in.skipBytes(in.readableBytes());
    } else if (paused) {
      if (in.readableBytes() > MAX_AHEAD) {
        context.channel().config().setAutoRead(false);
      }
    } else if (inBody) {
      super.decode(context, in, out);
      inBody = !endsRequest(out);
    } else {
      decodeHead(context, in, out);
    }
  }

  private void decodeHead(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws Exception {
    try {
      if (!headIsComplete(in)) {
        return;
      }
    } catch (HttpProblem refused) {
      discarding = true;
      in.skipBytes(in.readableBytes());
      HttpMessage invalid = createInvalidMessage();
      invalid.setDecoderResult(DecoderResult.failure(refused));
      out.add(invalid);
      return;
    }
    lines = 0;
    scanned = 0;
    super.decode(context, in, out);
    inBody = !out.isEmpty() && !endsRequest(out);
    // Chunk sizes are lines, too, and can be long.
    hasLargeBuffer |=
        inBody
            && out.getFirst() instanceof HttpMessage head
            && HttpUtil.isTransferEncodingChunked(head);
  }

  private static boolean endsRequest(List<Object> out) {
    return !out.isEmpty() && out.getLast() instanceof LastHttpContent;
  }

  /** Whether {@code in} begins with a complete head. Throws as soon as a limit is exceeded. */
  private boolean headIsComplete(ByteBuf in) {
    while (lines == 0 && in.isReadable() && isLineEnd(in.getByte(in.readerIndex()))) {
      in.skipBytes(1); // RFC 9112, 2.2: empty lines before a request are ignored
    }
    while (true) {
      int from = in.readerIndex() + scanned;
      int newline = in.indexOf(from, in.writerIndex(), (byte) '\n');
      int length = (newline < 0 ? in.writerIndex() : newline + 1) - from;
      if (length == 0 || (length == 1 && in.getByte(from) == '\r')) {
        return false; // no data, or an incomplete line end
      }
      byte first = in.getByte(from);
      boolean last = newline >= 0 && isLineEnd(first) && length <= 2;
      hasLargeBuffer |= length > LONG_LINE;
      if (lines == 0) {
        checkFirstLine(first, length);
      } else if (!last) {
        checkHeader(first, scanned - firstLine + length);
      }
      if (newline < 0 || last) {
        return last;
      }
      lines++;
      scanned += length;
      firstLine = lines == 1 ? scanned : firstLine;
    }
  }

  private void checkFirstLine(byte first, int length) {
    if (first <= ' ') { // Netty would skip it, and find another end of the head
      throw HttpProblem.badRequest("This isn't a well-formed HTTP request.");
    }
    if (length > limits.line()) {
      throw new HttpProblem(414, "The request line can have up to " + limits.line() + " bytes.");
    }
  }

  private void checkHeader(byte first, int size) {
    if (first == ' ' || first == '\t') { // RFC 9112, 5.2
      throw HttpProblem.badRequest("Headers can't continue on the next line.");
    }
    if (lines > limits.headerCount()) {
      throw new HttpProblem(431, "A request can have up to " + limits.headerCount() + " headers.");
    }
    if (size > limits.headers()) {
      throw new HttpProblem(431, "Headers can have up to " + limits.headers() + " bytes.");
    }
  }

  private static boolean isLineEnd(byte b) {
    return b == '\r' || b == '\n';
  }

  @Override
  protected void handleTransferEncodingChunkedWithContentLength(HttpMessage message) {
    throw new IllegalArgumentException("both Content-Length and Transfer-Encoding");
  }
}
