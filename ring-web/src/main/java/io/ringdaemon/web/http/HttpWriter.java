package io.ringdaemon.web.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Encodes responses. Adds the headers that all responses have: a mark of this program, and security
 * and caching rules for browsers.
 */
final class HttpWriter {
  private static final String POLICY =
      "default-src 'none'; style-src 'self'; img-src 'self' data:; script-src 'self'; "
          + "connect-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'";

  /** A response can replace each of these. */
  private static final SortedMap<String, String> COMMON =
      byName(
          "X-Content-Type-Options: nosniff",
          "Content-Security-Policy: " + POLICY,
          "X-Ring-Daemon: yes", // lets commands check that they reached a ring-daemon
          "X-Frame-Options: DENY",
          "Referrer-Policy: same-origin",
          "Cross-Origin-Opener-Policy: same-origin",
          "Cross-Origin-Resource-Policy: same-origin",
          "vary: Accept, Accept-Encoding",
          "cache-control: no-store");

  private static final byte[] COMMON_LINES = lines(COMMON);

  private HttpWriter() {}

  private static SortedMap<String, String> byName(String... lines) {
    SortedMap<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (String line : lines) {
      String[] parts = line.split(": ", 2);
      headers.put(parts[0], parts[1]);
    }
    return headers;
  }

  static FullHttpResponse continueResponse() {
    return new DefaultFullHttpResponse(
        HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER);
  }

  /**
   * A whole response as it is sent. Netty's objects and handlers for it would take longer than a
   * lookup of owners.
   */
  static ByteBuf encode(
      ByteBufAllocator memory,
      Response response,
      boolean headOnly,
      boolean keepAlive,
      boolean http10) {
    int status = response.status();
    boolean hasBody = status != 204 && status != 304;
    StringBuilder text = new StringBuilder(256);
    text.append("HTTP/1.1 ")
        .append(status)
        .append(' ')
        .append(status < 400 ? Response.reason(status) : reason(response))
        .append("\r\n");
    boolean overrides = false;
    for (Map.Entry<String, String> header : response.headers().entrySet()) {
      append(text, header.getKey(), header.getValue());
      overrides |= COMMON.containsKey(header.getKey());
    }
    byte[] body = Body.Bytes.NONE.array();
    if (hasBody && response.body() instanceof Body.Bytes content) {
      append(text, "content-length", Integer.toString(content.length()));
      body = headOnly ? body : content.array();
    }
    if (!keepAlive || http10) {
      append(text, "connection", keepAlive ? "keep-alive" : "close");
    }
    byte[] own = text.toString().getBytes(StandardCharsets.US_ASCII);
    byte[] common = overrides ? commonLinesBesides(response) : COMMON_LINES;
    return memory
        .ioBuffer(own.length + common.length + body.length)
        .writeBytes(own)
        .writeBytes(common)
        .writeBytes(body);
  }

  private static String reason(Response error) {
    return printable(
        error.headers().getOrDefault(Response.REASON, Response.reason(error.status())));
  }

  private static byte[] commonLinesBesides(Response response) {
    Map<String, String> others = new TreeMap<>(COMMON);
    response.headers().keySet().forEach(others::remove);
    return lines(others);
  }

  /** The end of a head: these headers, and an empty line. */
  private static byte[] lines(Map<String, String> headers) {
    StringBuilder text = new StringBuilder();
    headers.forEach((name, value) -> append(text, name, value));
    return text.append("\r\n").toString().getBytes(StandardCharsets.US_ASCII);
  }

  private static void append(StringBuilder text, String name, String value) {
    text.append(name).append(": ").append(printable(value)).append("\r\n");
  }

  /** A whole response for {@link ResponseCompressor}. */
  static FullHttpResponse compressible(
      Response response, Body.Bytes body, boolean keepAlive, boolean http10) {
    FullHttpResponse message =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(response.status()),
            Unpooled.wrappedBuffer(body.array()));
    putAll(message.headers(), response);
    HttpUtil.setContentLength(message, body.length());
    if (!keepAlive || http10) {
      message
          .headers()
          .set(
              HttpHeaderNames.CONNECTION,
              keepAlive ? HttpHeaderValues.KEEP_ALIVE : HttpHeaderValues.CLOSE);
    }
    return message;
  }

  /** The head of an event stream. */
  static HttpResponse eventHead(Response response, boolean http10) {
    HttpResponse message = head(response, false, http10);
    message.headers().set("X-Accel-Buffering", "no"); // otherwise nginx buffers events
    return message;
  }

  /**
   * The head of a response that is sent in chunks. HTTP/1.0 has no chunks: there, the end of the
   * connection marks the end of the body.
   */
  static HttpResponse head(Response response, boolean keepAlive, boolean http10) {
    HttpResponse message =
        new DefaultHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(response.status()));
    putAll(message.headers(), response);
    if (!keepAlive) {
      message.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    }
    if (!http10) {
      message.headers().set(HttpHeaderNames.TRANSFER_ENCODING, HttpHeaderValues.CHUNKED);
    }
    return message;
  }

  private static void putAll(HttpHeaders headers, Response response) {
    COMMON.forEach(headers::set);
    response.headers().forEach((name, value) -> headers.set(name, printable(value)));
  }

  /**
   * Replaces characters other than printable ASCII, so that a value chosen by an instance can't add
   * headers.
   */
  private static String printable(String value) {
    boolean plain = true;
    for (int i = 0; i < value.length() && plain; i++) {
      plain = value.charAt(i) >= 0x20 && value.charAt(i) < 0x7f;
    }
    if (plain) {
      return value;
    }
    StringBuilder replaced = new StringBuilder(value.length());
    value.chars().map(c -> c >= 0x20 && c < 0x7f ? c : '?').forEach(c -> replaced.append((char) c));
    return replaced.toString();
  }
}
