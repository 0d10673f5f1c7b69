package io.ringdaemon.feature.targets;

import io.ringdaemon.daemon.process.HttpDialer;
import io.ringdaemon.daemon.process.HttpUrl;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Reads the content of a URL as a stream, so that a long list of targets is never in memory twice.
 * One time limit covers the connection, all redirects and the whole content.
 */
final class Download {
  private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);

  /** As many as Prometheus follows. The client itself would stop sooner. */
  private static final int MAX_REDIRECTS = 10;

  private static final HttpDialer CLIENT =
      new HttpDialer(() -> HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY));

  /** Reads the content. */
  interface Parser {
    void parse(InputStream content) throws IOException;
  }

  private Download() {}

  /** Fails unless the last response has the status 200. */
  static void read(String address, Duration limit, Parser parser) throws IOException {
    long end = System.nanoTime() + limit.toNanos();
    URL url = URI.create(address).toURL();
    for (int redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      HttpResponse<InputStream> response = send(checked(url), left(end));
      if (response.statusCode() == 200) {
        parseWithin(left(end), response.body(), parser);
        return;
      }
      response.body().close();
      url = redirect(url, response);
    }
    throw new IOException("more than " + MAX_REDIRECTS + " redirects");
  }

  /** The wait for a response ends with its headers, so a timer closes content that is too slow. */
  private static void parseWithin(Duration left, InputStream content, Parser parser)
      throws IOException {
    var parsed = new CompletableFuture<String>();
    var _ =
        parsed
            .orTimeout(left.toNanos(), TimeUnit.NANOSECONDS)
            .exceptionally(_ -> {
              closeQuietly(content);
              return "";
            });
    try (content) {
      parser.parse(content);
    } catch (IOException | RuntimeException failure) {
      if (parsed.isCompletedExceptionally()) {
        throw new HttpTimeoutException("the content is too slow");
      }
      throw failure;
    } finally {
      parsed.complete("");
    }
  }

  private static Duration left(long end) {
    return Duration.ofNanos(Math.max(1, end - System.nanoTime()));
  }

  private static HttpUrl checked(URL url) throws IOException {
    try {
      return HttpUrl.of(url.toURI());
    } catch (URISyntaxException malformed) {
      throw new IOException("a redirect to an invalid URL: " + malformed.getReason(), malformed);
    } catch (IllegalArgumentException unusable) {
      throw new IOException(
          url.getProtocol() + " needs a host name of letters, digits, dots and dashes", unusable);
    }
  }

  private static HttpResponse<InputStream> send(HttpUrl url, Duration limit) throws IOException {
    HttpRequest.Builder request = HttpRequest.newBuilder().header("Accept", "application/json");
    var response = CLIENT.send(url, request, limit, BodyHandlers.ofInputStream());
    try {
      return response.get(limit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof IOException cause ? cause : new IOException(failed);
    } catch (TimeoutException silent) {
      throw new HttpTimeoutException("no response");
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the daemon is stopping");
    } finally {
      response.cancel(true); // does nothing to a response that has come
    }
  }

  @SuppressWarnings("deprecation") // URI.resolve drops the last part of the path for "?page=2"
  private static URL redirect(URL from, HttpResponse<?> response) throws IOException {
    Optional<String> location = response.headers().firstValue("Location");
    if (!REDIRECTS.contains(response.statusCode()) || location.isEmpty()) {
      throw new IOException("status " + response.statusCode());
    }
    URL next = new URL(from, location.get());
    if (!next.getProtocol().equals("https") && !next.getProtocol().equals(from.getProtocol())) {
      throw new IOException("a redirect from " + from.getProtocol() + " to " + next.getProtocol());
    }
    return next;
  }

  private static void closeQuietly(InputStream content) {
    try {
      content.close();
    } catch (IOException ignored) {
      // the reader is told of the timeout
    }
  }
}
