package io.ringdaemon.web.http;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.ByteArrayOutputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** A response. Immutable. */
public record Response(int status, Map<String, String> headers, Body body) {
  /**
   * A header of errors that is also the phrase of the status line: some clients only report that.
   */
  public static final String REASON = "X-Ring-Reason";

  public Response {
    headers = Map.copyOf(headers);
  }

  /** Sends events until the client disconnects. */
  public static Response events(EventStream stream) {
    return of(200, "text/event-stream", stream);
  }

  /** Sends a body that is generated while it is sent. */
  public static Response streamed(int status, String contentType, StreamedBody body) {
    return of(status, contentType, body);
  }

  /**
   * A successful answer whose size follows the data. A short one is sent as a whole. A long one is
   * begun again and streamed, unless the {@link HeapBudget} refuses it.
   */
  public static Response ofAnySize(String contentType, StreamedBody body) {
    ByteArrayOutputStream start = new ByteArrayOutputStream();
    BooleanSupplier writeMore = body.begin(start);
    while (writeMore.getAsBoolean()) {
      if (start.size() > ChunkedResponse.CHUNK) {
        HeapBudget.require(start.size());
        return streamed(200, contentType, body);
      }
    }
    return of(200, contentType, new Body.Bytes(start.toByteArray()));
  }

  public static Response of(int status, String contentType, String text) {
    return of(status, contentType, Body.Bytes.of(text));
  }

  public static Response of(int status, String contentType, Body body) {
    return new Response(status, Map.of("Content-Type", contentType), body);
  }

  public static Response text(int status, String body) {
    return of(status, "text/plain; charset=utf-8", body);
  }

  public static Response html(int status, String body) {
    return of(status, "text/html; charset=utf-8", body);
  }

  public static Response json(int status, String body) {
    return of(status, "application/json", body);
  }

  /** The standard phrase of a status, as "Bad Request". */
  public static String reason(int status) {
    return HttpResponseStatus.valueOf(status).reasonPhrase();
  }

  /**
   * An error response of the server itself, not of a route, as problem+json.
   *
   * @param detail a sentence that says what is wrong
   */
  public static Response problem(int status, String detail) {
    String json =
        "{\"type\":\"about:blank\",\"title\":\"%s\",\"status\":%d,\"detail\":\"%s\"}\n"
            .formatted(reason(status), status, escaped(detail));
    return of(status, "application/problem+json", json);
  }

  /** For a string of JSON. Control characters become question marks. */
  private static String escaped(String text) {
    return text.replace("\\", "\\\\").replace("\"", "\\\"").replaceAll("\\p{Cntrl}", "?");
  }

  /** A temporary error, with a {@code Retry-After} header. */
  static Response busy(int status, String detail) {
    return problem(status, detail).with("Retry-After", "5");
  }

  /** Without a body. */
  public static Response empty(int status) {
    return new Response(status, Map.of(), Body.Bytes.NONE);
  }

  public Response with(String header, String value) {
    return with(Map.of(header, value));
  }

  public Response with(Map<String, String> more) {
    Map<String, String> all = new HashMap<>(headers);
    all.putAll(more);
    return new Response(status, all, body);
  }

  /** The response as a completed stage. */
  public CompletionStage<Response> now() {
    return CompletableFuture.completedStage(this);
  }
}
