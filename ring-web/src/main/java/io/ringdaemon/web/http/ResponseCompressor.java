package io.ringdaemon.web.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.compression.StandardCompressionOptions;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContentCompressor;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Compresses responses of at least 1 KiB if the client accepts that. Doesn't compress event
 * streams, because events must not be delayed. Doesn't compress long responses while many of them
 * are being sent, because each needs its own memory and CPU time for compression.
 */
final class ResponseCompressor extends HttpContentCompressor {
  static final int MIN_BYTES = 1 << 10;
  private static final int MAX_CHUNKED = 32;
  private static final String EVENTS = "text/event-stream";

  /** Takes half the time of the default, 6. Responses are a few percent larger. */
  private static final int LEVEL = 4;

  private final SharedState shared;

  ResponseCompressor(SharedState shared) {
    super(
        MIN_BYTES,
        StandardCompressionOptions.gzip(LEVEL, 15, 8),
        StandardCompressionOptions.deflate(LEVEL, 15, 8));
    this.shared = shared;
  }

  /** Requests are announced by {@link #expect}, because most responses don't pass this handler. */
  @Override
  public boolean acceptInboundMessage(Object message) {
    return false;
  }

  /** Must precede each response that passes the compressor of {@code pipeline}. */
  static void expect(ChannelPipeline pipeline, String acceptEncoding) {
    ChannelHandlerContext ctx = pipeline.context(ResponseCompressor.class);
    HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/");
    request.headers().set(HttpHeaderNames.ACCEPT_ENCODING, acceptEncoding);
    try {
      ((ResponseCompressor) ctx.handler()).decode(ctx, request, new ArrayList<>());
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  protected @Nullable Result beginEncode(HttpResponse response, String acceptEncoding)
      throws Exception {
    boolean compressibleChunks =
        HttpUtil.isTransferEncodingChunked(response)
            && !response.headers().contains(HttpHeaderNames.CONTENT_TYPE, EVENTS, true)
            && shared.chunkedResponses.get() < MAX_CHUNKED;
    boolean compressible = response instanceof FullHttpResponse || compressibleChunks;
    return compressible && response.headers().contains(HttpHeaderNames.CONTENT_TYPE)
        ? super.beginEncode(response, acceptEncoding)
        : null;
  }
}
