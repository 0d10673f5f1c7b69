package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.process.HttpCall;
import io.ringdaemon.daemon.process.HttpUrl;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Sends the request of a webhook. */
public interface Poster {
  Poster REAL = HttpCall::post;

  /** Never fails. Cancelling the result ends the request. */
  CompletableFuture<HttpCall.Ended> post(
      HttpUrl url, Map<String, String> headers, String json, Duration limit);
}
