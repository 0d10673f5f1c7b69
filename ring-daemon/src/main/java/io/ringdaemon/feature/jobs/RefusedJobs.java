package io.ringdaemon.feature.jobs;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Body;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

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
      "Give them a worker's token that this host knows. Jobs that belong to no team can instead run as root or in the group ring-daemon-workers: see docs/security.md, \"Local commands\".";

  /** The account that has asked. {@link #NONE} unless it was refused for its prefixes. */
  record Limit(String account, List<String> prefixes) {
    static final Limit NONE = new Limit("", List.of());

    private static Limit in(JsonNode problem) {
      return new Limit(
          problem.path("account").asString(""),
          problem.path("prefixes").valueStream().map(JsonNode::asString).toList());
    }
  }

  private record Refusal(long at, Limit limit) {}

  private final LongSupplier nanoTime;
  private final String ownAddress;
  private final Map<String, Refusal> refusals = BoundedMap.fifo(MAX_JOBS);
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
          var _ =
              answer.thenAccept(response -> {
                JsonNode problem = problemIn(response);
                if (!problem.has("user")) { // without accounts, a warning names the user
                  record(
                      request.path(),
                      request.caller().address(),
                      response.status(),
                      Limit.in(problem));
                }
              });
        }
        return answer;
      }

      @Override
      public boolean isUrgent(Request request) {
        return routes.isUrgent(request);
      }
    };
  }

  private static JsonNode problemIn(Response response) {
    return response.status() == 403
            && response.headers().containsValue("application/problem+json")
            && response.body() instanceof Body.Bytes body
        ? JsonTree.read(body.array())
        : JsonTree.NODES.missingNode();
  }

  void record(String path, String from, int status, Limit limit) {
    Matcher work = WORK.matcher(path);
    if (work.matches() && (from.equals(ownAddress) || HostPort.isLoopback(from))) {
      record(Printable.text(work.group(1), MAX_NAME, '?'), status, limit);
    }
  }

  private synchronized void record(String job, int status, Limit limit) {
    long now = nanoTime.getAsLong();
    if (status == 401 || status == 403) {
      refusals.put(job, new Refusal(now, limit));
      if (now - loggedAt >= LOG_PAUSE) {
        loggedAt = now;
        LOG.log(
            System.Logger.Level.WARNING,
            "A job is refused: it has no token that may run it (docs/security.md). job={0}",
            job);
      }
    } else if (status < 300 || status == 409) {
      refusals.remove(job);
      // The team may have added the prefix that it had forgotten.
      refusals
          .entrySet()
          .removeIf(it ->
              it.getValue().limit.prefixes.stream()
                  .anyMatch(prefix -> job.equals(prefix + it.getKey())));
    }
  }

  synchronized boolean has(String job) {
    return refusals.containsKey(job);
  }

  /** Ends the warning of a job. Returns whether there was one. */
  synchronized boolean remove(String job) {
    return refusals.remove(job) != null;
  }

  /** One for each limited account, and one for all other refusals. */
  synchronized List<Finding> problems() {
    refusals.values().removeIf(it -> nanoTime.getAsLong() - it.at > RETENTION);
    Map<Limit, List<String>> jobs = new LinkedHashMap<>();
    refusals.forEach(
        (job, it) -> jobs.computeIfAbsent(it.limit, any -> new ArrayList<>()).add(job));
    return jobs.entrySet().stream().map(it -> problem(it.getKey(), it.getValue())).toList();
  }

  private static Finding problem(Limit limit, List<String> jobs) {
    boolean isLimited = !limit.equals(Limit.NONE);
    String cause =
        isLimited
            ? "the account %s may not use their names".formatted(limit.account)
            : "they have no token that may run them";
    return new Finding(
        ProblemCode.WORK_REFUSED,
        Finding.Level.WARNING,
        jobs.size() + " refused",
        "Jobs that this daemon refuses, because %s: %s.".formatted(cause, Wording.names(jobs)),
        "They don't run on this host. This ends when they are let in, or a day after the last refusal. If no other job has that name, \"ring-daemon jobs NAME --remove\" on this host ends it too.",
        isLimited
            ? "Give them names that begin with \"%s\"."
                .formatted(String.join("\" or \"", limit.prefixes))
            : ACTION);
  }
}
