package io.ringdaemon.web.http;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The request that a connection is handling. Confined to the event loop. */
final class IncomingRequest {
  private static final Set<String> WITHOUT_BODY = Set.of("GET", "HEAD", "DELETE", "OPTIONS");

  /** Memory of a request and of a header, in addition to their text: measured, rounded up. */
  private static final int REQUEST_BYTES = 1024;

  private static final int HEADER_BYTES = 128;

  private static final int SMALL_CHUNKS_ALLOWED = 1000;
  private static final int MIN_AVERAGE_CHUNK = 64;

  final String uri;
  final boolean headOnly;
  final boolean keepAlive;

  /** Whether the client speaks HTTP/1.0. */
  final boolean http10;

  final boolean expectsContinue;
  final String acceptEncoding;
  final CompletableFuture<Body.Bytes> wholeBody = new CompletableFuture<>();

  /** Whether all of it was read. {@link #wholeBody} may complete later, in the request's turn. */
  boolean hasArrived;

  private ByteArrayOutputStream body = new ByteArrayOutputStream(0); // until it is whole
  private int bodyBytes;
  private final int headBytes;
  private int chunks;

  IncomingRequest(HttpRequest head) {
    uri = head.uri();
    headOnly = head.method().name().equals("HEAD");
    keepAlive = HttpUtil.isKeepAlive(head);
    http10 = head.protocolVersion().equals(HttpVersion.HTTP_1_0);
    expectsContinue = HttpUtil.is100ContinueExpected(head);
    acceptEncoding = String.join(",", head.headers().getAll(HttpHeaderNames.ACCEPT_ENCODING));
    headBytes = memory(head);
    if (!hasBody(head)) {
      hasArrived = true;
      wholeBody.complete(Body.Bytes.NONE);
    }
  }

  private static int memory(HttpRequest head) {
    int bytes = REQUEST_BYTES + head.uri().length();
    for (Map.Entry<String, String> header : head.headers()) {
      bytes += HEADER_BYTES + header.getKey().length() + header.getValue().length();
    }
    return bytes + Params.memory(head.uri());
  }

  private static boolean hasBody(HttpRequest head) {
    return HttpUtil.isTransferEncodingChunked(head) || HttpUtil.getContentLength(head, 0L) > 0;
  }

  /** Why the request is refused before it reaches the handler; null if it is valid. */
  static @Nullable HttpProblem validate(HttpRequest head, HttpLimits limits) {
    if (head.decoderResult().isFailure()) {
      Throwable cause = head.decoderResult().cause();
      return cause instanceof HttpProblem known
          ? known
          : cause instanceof TooLongFrameException
              ? new HttpProblem(431, "Headers can have up to " + limits.headers() + " bytes.")
              : HttpProblem.badRequest("This isn't a well-formed HTTP request.");
    }
    if (!head.protocolVersion().equals(HttpVersion.HTTP_1_1)
        && !head.protocolVersion().equals(HttpVersion.HTTP_1_0)) {
      return new HttpProblem(505, "This server uses HTTP/1.1.");
    }
    List<String> hosts = head.headers().getAll(HttpHeaderNames.HOST);
    boolean http10 = head.protocolVersion().equals(HttpVersion.HTTP_1_0);
    if (hosts.size() > 1 || (hosts.isEmpty() && !http10)) {
      return HttpProblem.badRequest("A request must have exactly one Host header.");
    }
    if (hasBody(head) && WITHOUT_BODY.contains(head.method().name())) {
      return new HttpProblem(413, head.method().name() + " can't have a request body.");
    }
    if (HttpUtil.getContentLength(head, 0L) > limits.body(head.uri())) {
      return tooLarge(limits.body(head.uri()));
    }
    return null;
  }

  static HttpProblem tooLarge(int limit) {
    return new HttpProblem(413, "A request body can have up to " + limit + " bytes.");
  }

  /** The request without its body. {@code reader} reads the body when the handler needs it. */
  static Request toRequest(HttpRequest head, Caller caller, Request.BodyReader reader) {
    Map<String, String> headers = new HashMap<>();
    for (Map.Entry<String, String> header : head.headers()) {
      headers.merge(
          header.getKey().toLowerCase(Locale.ROOT),
          header.getValue(),
          (earlier, later) -> earlier + ", " + later);
    }
    return Request.of(head.method().name(), pathAndQuery(head.uri()), headers, caller, reader);
  }

  /** The path and query of the request target, which may be a full URL. */
  private static String pathAndQuery(String uri) {
    if (uri.startsWith("/") || uri.equals("*")) {
      return uri;
    }
    int authority = uri.indexOf("://");
    if (authority < 0) {
      throw HttpProblem.badRequest("The path must start with a slash.");
    }
    int path = uri.indexOf('/', authority + 3);
    return path < 0 ? "/" : uri.substring(path);
  }

  /**
   * Adds a part of the body. Throws if the chunks are so small that decoding them would delay other
   * clients.
   */
  void addBody(ByteBuf bytes) {
    chunks++;
    if (chunks > SMALL_CHUNKS_ALLOWED + bodyBytes / MIN_AVERAGE_CHUNK) {
      throw HttpProblem.badRequest("The chunks of the request body are too small.");
    }
    bodyBytes += bytes.readableBytes();
    try {
      bytes.readBytes(body, bytes.readableBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  int bodyBytes() {
    return bodyBytes;
  }

  /**
   * Memory of the data received so far. The body counts twice, because handlers convert it to text.
   */
  int memory() {
    return headBytes + 2 * bodyBytes;
  }

  /** Frees the part of the body that has arrived. */
  void dropBody() {
    body = new ByteArrayOutputStream(0);
    bodyBytes = 0;
  }

  void completeBody() {
    byte[] whole = body.toByteArray();
    body = new ByteArrayOutputStream(0);
    wholeBody.complete(new Body.Bytes(whole));
  }
}
