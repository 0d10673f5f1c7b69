package io.ringdaemon.web.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.AsciiString;

/**
 * Encodes responses. Adds the headers that all responses have: a mark of this program, and security
 * and caching rules for browsers.
 */
final class HttpWriter {
  private static final String POLICY =
      "default-src 'none'; style-src 'self'; img-src 'self' data:; script-src 'self'; "
          + "connect-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'";

  /** Names are constants, and {@link #printable} checks the values. */
  private static final HttpHeadersFactory UNCHECKED =
      DefaultHttpHeadersFactory.headersFactory().withValidation(false);

  private static final HttpHeaders COMMON_HEADERS =
      encoded(
          "X-Content-Type-Options: nosniff",
          "Content-Security-Policy: " + POLICY,
          "X-Ring-Daemon: yes", // lets commands check that they reached a ring-daemon
          "X-Frame-Options: DENY",
          "Referrer-Policy: same-origin",
          "Cross-Origin-Opener-Policy: same-origin",
          "Cross-Origin-Resource-Policy: same-origin",
          "vary: Accept, Accept-Encoding",
          "cache-control: no-store");

  private HttpWriter() {}

  /** Netty copies an {@link AsciiString} as a whole, and other text character by character. */
  private static HttpHeaders encoded(String... lines) {
    HttpHeaders headers = UNCHECKED.newHeaders();
    for (String line : lines) {
      String[] parts = line.split(": ", 2);
      headers.add(AsciiString.of(parts[0]), AsciiString.of(parts[1]));
    }
    return headers;
  }

  static FullHttpResponse continueResponse() {
    return new DefaultFullHttpResponse(
        HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER);
  }

  static FullHttpResponse encode(
      Response response, boolean headOnly, boolean keepAlive, boolean http10) {
    Body.Bytes content = response.body() instanceof Body.Bytes bytes ? bytes : null;
    ByteBuf body =
        headOnly || content == null
            ? Unpooled.EMPTY_BUFFER
            : Unpooled.wrappedBuffer(content.array());
    FullHttpResponse message =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(response.status()),
            body,
            UNCHECKED.newHeaders(),
            EmptyHttpHeaders.INSTANCE);
    HttpHeaders headers = message.headers();
    putAll(headers, response);
    if (response.status() != 204 && response.status() != 304 && content != null) {
      headers.setInt(HttpHeaderNames.CONTENT_LENGTH, content.length());
    }
    if (!keepAlive) {
      headers.set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    } else if (http10) {
      headers.set(HttpHeaderNames.CONNECTION, HttpHeaderValues.KEEP_ALIVE);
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
    headers.set(COMMON_HEADERS);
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
