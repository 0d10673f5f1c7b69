package io.ringdaemon.web.http;

import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Answers requests. Called on the server's threads, for several requests at a time. Must not block:
 * if a response has to wait for something, its stage completes later. If the client disconnects
 * first, the stage's future is cancelled.
 */
@FunctionalInterface
public interface HttpHandler {
  CompletionStage<Response> handle(Request request);

  /** Whether {@code request} is handled before earlier requests that only read. */
  default boolean isUrgent(Request request) {
    return false;
  }

  /** A handler that need not wait. */
  static HttpHandler now(Function<Request, Response> answer) {
    return request -> answer.apply(request).now();
  }
}
