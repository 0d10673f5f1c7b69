package io.ringdaemon.feature.jobs;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The jobs of this host whose requests the daemon refuses for their credential. Cron discards what
 * {@code job} prints, so nothing else would tell. Requests from other hosts don't count, so that
 * strangers can't raise a warning.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> 100 jobs, and a line of the log a second.
 */
public final class RefusedJobs {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Pattern WORK =
      Pattern.compile("/api/v1/jobs/([^/]+)/(?:begin|renew|end|fail)");
  private static final int MAX_JOBS = 100;
  private static final int MAX_NAME = 128;
  private static final long LOG_PAUSE = Duration.ofSeconds(1).toNanos();

  /** A nightly job is still reported the next day. */
  private static final long RETENTION = Duration.ofHours(24).toNanos();

  private static final String ACTION =
      "Run them as root or as a user in the group ring-daemon-workers, or give them a worker's token that may use their names: see docs/security.md, \"Local commands\".";

  private final LongSupplier nanoTime;
  private final String ownAddress;
  private final Map<String, Long> refusedAt = BoundedMap.fifo(MAX_JOBS);
  private long loggedAt;

  /** {@code ownAddress}: where HTTP listens. */
  public RefusedJobs(LongSupplier nanoTime, String ownAddress) {
    this.nanoTime = nanoTime;
    this.ownAddress = ownAddress;
    loggedAt = nanoTime.getAsLong() - LOG_PAUSE;
  }

  /** Answers as {@code routes} do. The routes of jobs never see a request that is refused. */
  public HttpHandler watch(HttpHandler routes) {
    return new HttpHandler() {
      @Override
      public CompletionStage<Response> handle(Request request) {
        CompletionStage<Response> answer = routes.handle(request);
        if (request.method().equals("POST")) {
          var unused =
              answer.thenAccept(
                  response ->
                      record(request.path(), request.caller().address(), response.status()));
        }
        return answer;
      }

      @Override
      public boolean isUrgent(Request request) {
        return routes.isUrgent(request);
      }
    };
  }

  void record(String path, String from, int status) {
    Matcher work = WORK.matcher(path);
    if (work.matches() && (from.equals(ownAddress) || HostPort.isLoopback(from))) {
      record(Printable.text(work.group(1), MAX_NAME, '?'), status);
    }
  }

  private synchronized void record(String job, int status) {
    long now = nanoTime.getAsLong();
    if (status == 401 || status == 403) {
      refusedAt.put(job, now);
      if (now - loggedAt >= LOG_PAUSE) {
        loggedAt = now;
        LOG.log(
            System.Logger.Level.WARNING,
            "job={0} is refused: it has no token that may run it (docs/security.md)",
            job);
      }
    } else if (status < 300 || status == 409) {
      refusedAt.remove(job);
    }
  }

  synchronized Optional<Finding> problem() {
    refusedAt.values().removeIf(at -> nanoTime.getAsLong() - at > RETENTION);
    if (refusedAt.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Finding.Level.WARNING,
            refusedAt.size() + " refused",
            "Jobs that this daemon refuses, because they have no token that may run them: %s."
                .formatted(Wording.names(List.copyOf(refusedAt.keySet()))),
            "They don't run on this host. This ends when they ask with such a token, or a day after the last refusal.",
            ACTION));
  }
}
