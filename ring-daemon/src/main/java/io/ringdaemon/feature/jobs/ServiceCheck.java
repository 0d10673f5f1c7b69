package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Ticker;
import io.ringdaemon.daemon.process.HttpCall;
import io.ringdaemon.daemon.process.HttpUrl;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Checks a service once a second while it runs on this host. Never blocks, because the same thread
 * renews the lease.
 */
final class ServiceCheck {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_FAILURES = 3;

  private final HttpUrl url;
  private final Duration startTime;
  private final Ticker ticker;
  private long started;
  private long sent;
  private @Nullable CompletableFuture<HttpCall.Ended> pending;
  private boolean passedOnce;
  private int failures;
  private String reason = "";

  /** Failures count once the check has passed, or after {@code startTime}. */
  ServiceCheck(String url, Duration startTime, Ticker ticker) {
    try {
      this.url = HttpUrl.of(URI.create(url));
    } catch (IllegalArgumentException invalid) {
      throw new CommandFailure(
          ExitCode.USAGE, "Invalid --check: use a URL such as http://127.0.0.1:8000/ready.");
    }
    this.startTime = startTime;
    this.ticker = ticker;
    this.started = ticker.nanoTime();
    this.sent = started;
  }

  void restart() {
    started = ticker.nanoTime();
    pending = null;
    passedOnce = false;
    failures = 0;
  }

  /** Must be called several times a second. Returns {@link #failure}. */
  Optional<String> poll() {
    if (pending != null && pending.isDone()) {
      reason = pending.join().failure();
      pending = null;
      passedOnce |= reason.isEmpty();
      failures =
          !reason.isEmpty() && (passedOnce || ticker.since(started).compareTo(startTime) >= 0)
              ? failures + 1
              : 0;
    }
    if (pending == null && ticker.since(sent).compareTo(INTERVAL) >= 0) {
      sent = ticker.nanoTime();
      pending =
          CompletableFuture.completedFuture(url).thenComposeAsync(it -> HttpCall.get(it, INTERVAL));
    }
    return failure();
  }

  /** Whether the check hasn't passed yet in this run. */
  boolean isStarting() {
    return !passedOnce;
  }

  /** Why the service must stop; empty if it needn't. */
  Optional<String> failure() {
    return failures < MAX_FAILURES
        ? Optional.empty()
        : Optional.of("Its check failed three times: " + reason + ".");
  }
}
