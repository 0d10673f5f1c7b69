package io.ringdaemon.feature.pools.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpLimits;
import io.ringdaemon.web.http.HttpServer;
import io.ringdaemon.web.http.Response;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ListUploadTest {
  /** The daemon stores the list only after it was asked for the progress. */
  @Test
  @Tag("slow")
  void showsProgressUntilTheListIsStored() {
    CompletableFuture<Response> stored = new CompletableFuture<>();
    HttpHandler handler =
        request -> {
          if (request.path().equals("/api/v1/pools/cameras/upload")) {
            stored.complete(Response.json(200, "{\"added\": 7}"));
          }
          return request.method().equals("PUT")
              ? stored
              : Response.json(200, "{\"percentStored\": 40}").now();
        };
    HttpServer server =
        new HttpServer(handler, Metrics.noop(), HttpLimits.DEFAULTS, Optional::empty);
    try {
      int port = server.start("127.0.0.1", 0).toCompletableFuture().join().getPort();

      Outcome outcome =
          Outcome.of("pool", "cameras", "--count=2000", "--yes", "--url=http://127.0.0.1:" + port);

      assertThat(outcome.err()).startsWith("Storing the list: 40 %");
      assertThat(outcome.out()).contains("7 added");
    } finally {
      server.stop().toCompletableFuture().join();
    }
  }
}
