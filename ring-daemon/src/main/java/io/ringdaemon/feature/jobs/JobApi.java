package io.ringdaemon.feature.jobs;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ringdaemon.daemon.work.GuardWatch;
import io.ringdaemon.internal.UnknownOutcomeException;
import io.ringdaemon.job.DaylightSaving;
import io.ringdaemon.job.JobRules;
import io.ringdaemon.job.internal.JobTickets;
import io.ringdaemon.job.internal.RunReasons;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.time.PeerClocks;
import io.ringdaemon.time.internal.OverloadedException;
import io.ringdaemon.time.internal.WorkQueue;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.http.HeapBudget;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The routes of jobs. Only a host that may run the job gets a 2xx status, so {@code curl -f} is
 * enough for a crontab.
 */
record JobApi(JobRings rings, JobErrors errors, GuardWatch guards, Supplier<String> uuids) {
  private static final Duration BEGIN_WAIT = Duration.ofMinutes(1);
  private static final Duration CHANGE_WAIT = Duration.ofSeconds(3);

  /** Outlasts the failure of a leader. */
  private static final Duration EDIT_WAIT = Duration.ofSeconds(4);

  private static final Pattern DAYS = Pattern.compile("(\\d{1,3})d");
  private static final Pattern UNIQUE_NAME = Pattern.compile("[!-~]{1,64}");
  private static final String YEAR = "8784h";

  private static final int MAX_APPLICATION = 64;

  /** A number of ten digits is a time of this century in seconds, and one of 1970 otherwise. */
  private static final int DIGITS_OF_SECONDS = 10;

  private record Granted(
      String job, long epoch, long leaseMillis, @Nullable String stop, @Nullable String warning) {}

  private record Ended(String warning) {}

  private record RunJson(
      long epoch,
      String host,
      String state,
      String beganAt,
      @Nullable String endedAt,
      @Nullable Integer exitCode,
      @Nullable String reason,
      @Nullable String dueAt,
      @Nullable String application,
      boolean unstarted,
      boolean unrenewed,
      boolean overlapped) {}

  private record SkipJson(
      String cause,
      String reason,
      @Nullable String host,
      String firstAt,
      String lastAt,
      long count,
      long afterEpoch,
      @Nullable String firstDueAt,
      @Nullable String lastDueAt) {}

  private record StderrJson(String job, long epoch, String host, String stderr) {}

  private record JobJson(
      String job,
      @Nullable String every,
      String status,
      int failures,
      String ring,
      String strength,
      @Nullable String nextDueAt,
      @Nullable String pausedAt,
      @Nullable String pausedBy,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String outdated,
      List<RunJson> runs,
      List<SkipJson> skips) {}

  private record ListJson(
      @Nullable String ring,
      @Nullable String strength,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String outdated,
      List<JobJson> jobs) {}

  Response list(Request request) {
    return Json.withList(
        new ListJson(
            rings.forNewJobs().map(JobRing::name).orElse(null),
            rings.forNewJobs().map(JobRing::strength).orElse(null),
            rings.whyOutdated().orElse(null),
            List.of()),
        rings.jobs().stream().filter(job -> request.mayUse(job.name())).toList(),
        job -> json(job, 1));
  }

  Response one(Request request) {
    return Json.response(200, json(named(request), Integer.MAX_VALUE));
  }

  private JobView named(Request request) {
    return rings
        .job(request.pathParam("job"))
        .orElseThrow(() -> HttpProblem.notFound("There is no such job."));
  }

  CompletionStage<Response> stderr(Request request) {
    JobView job = named(request);
    JobRun run =
        job.job().getRunsList().stream()
            .filter(it -> Long.toString(it.getEpoch()).equals(request.pathParam("epoch")))
            .findFirst()
            .orElseThrow(() -> HttpProblem.notFound("The job has no such run."));
    return errors
        .of(job, run)
        .thenApply(text ->
            Json.response(200, new StderrJson(job.name(), run.getEpoch(), run.getNode(), text)));
  }

  private static JobJson json(JobView job, int runs) {
    return new JobJson(
        job.name(),
        Json.orNull(job.every()),
        job.status().word(),
        job.failures(),
        job.ring().name(),
        job.ring().strength(),
        timeOrNull(job.nextDue().orElse(0)),
        timeOrNull(job.pause().map(JobView.Pause::at).orElse(0L)),
        Json.orNull(job.pause().map(JobView.Pause::by).orElse("")),
        job.ring().whyOutdated().get().orElse(null),
        job.job().getRunsList().stream().limit(runs).map(run -> json(job, run)).toList(),
        job.skips().stream().limit(runs).map(JobApi::json).toList());
  }

  private static SkipJson json(JobSkip skip) {
    return new SkipJson(
        JobView.word(skip.getCause()),
        skip.getReason(),
        Json.orNull(skip.getNode()),
        Json.time(Instant.ofEpochMilli(skip.getFirst())),
        Json.time(Instant.ofEpochMilli(skip.getLast())),
        skip.getCount(),
        skip.getAfter(),
        timeOrNull(skip.getFirstDue()),
        timeOrNull(skip.getLastDue()));
  }

  private static RunJson json(JobView job, JobRun run) {
    return new RunJson(
        run.getEpoch(),
        run.getNode(),
        job.state(run),
        Json.time(Instant.ofEpochMilli(run.getBegan())),
        timeOrNull(run.getEnded()),
        run.hasExitCode() ? run.getExitCode() : null,
        Json.orNull(RunReasons.masked(run.getReason())),
        timeOrNull(run.getDue()),
        Json.orNull(run.getApplication()),
        run.getUnstarted(),
        run.getUnrenewed(),
        run.getOverlapped());
  }

  private static @Nullable String timeOrNull(long millis) {
    return millis == 0 ? null : Json.time(Instant.ofEpochMilli(millis));
  }

  CompletionStage<Response> begin(Request request) {
    Params query = request.query();
    if (!query.has("every")
        && (!query.has("holder") || flag(query, "now") || flag(query, "retry"))) {
      throw HttpProblem.invalidParameter(
          "every",
          "A cron job needs \"every\", the period of its schedule, such as 24h. A service needs \"holder\".");
    }
    if (rings.job(request.pathParam("job")).isEmpty()) {
      HeapBudget.require(0);
    }
    JobRequest.Builder begin =
        of(request, Verb.BEGIN)
            .setEvery(period(query))
            .setOverdue(millis(query, "overdue", "1s", YEAR))
            .setWaited(millis(query, "waited", "0s", YEAR))
            .setRetry(flag(query, "retry"))
            .setNow(flag(query, "now"))
            .setByHand(flag(query, "by_hand"))
            .setPolling(flag(query, "polling"));
    long now = rings.world().now().toEpochMilli();
    begin.setShift(DaylightSaving.shift(ZoneId.systemDefault(), now, begin.getEvery()));
    long stopTime = millis(query, "stop_time", "0s", "1h");
    long lease =
        millis(query, "lease", GoDuration.print(LeaseTimes.MIN), GoDuration.print(LeaseTimes.MAX));
    if (lease > 0 && query.has("every")) {
      throw HttpProblem.invalidParameter(
          "lease", "Only a service has a \"lease\". Leave out \"every\".");
    }
    begin
        .getRunBuilder()
        .setLease(lease)
        .setKillDelay(lease > 0 ? stopTime : 0)
        .setStopTime(lease + stopTime);
    readCaller(query, begin.getRunBuilder().setAccount(request.accountName()));
    readDueTimes(query, begin);
    if (!query.has("holder")) {
      begin.getRunBuilder().setState(State.BEGUN).setHolder(uuids.get());
    }
    return submit(
        begin,
        query.has("wait") ? Duration.ofMillis(millis(query, "wait", "0s", "5m")) : BEGIN_WAIT);
  }

  private static void readCaller(Params query, JobRun.Builder run) {
    run.setApplication(Printable.text(query.text("application"), MAX_APPLICATION, '?'));
    if (query.has("process")) {
      run.setProcess(Hashes.fnv64(uniqueName(query, "process").getBytes(StandardCharsets.UTF_8)));
    }
  }

  private static void readDueTimes(Params query, JobRequest.Builder begin) {
    long due = unixMillis(query, "due");
    long next = unixMillis(query, "next");
    if (due > 0 && JobRules.isService(begin)) {
      throw HttpProblem.invalidParameter(
          "due",
          "Only a cron job has a due time. Add \"every\", the shortest pause of its schedule.");
    }
    if (next > 0 && (due == 0 || next <= due)) {
      throw HttpProblem.invalidParameter(
          "next", "\"next\" is the due time after \"due\", so it needs \"due\" and must be later.");
    }
    if (due > 0 && !begin.getNow()) {
      begin.getRunBuilder().setDue(due).setNext(next > 0 ? next : due + begin.getEvery());
    }
  }

  /** 0 if it is missing. */
  private static long unixMillis(Params query, String name) {
    long time = number(query, name, "a time in Unix milliseconds, such as 1767225600000", 14);
    if (Long.toString(time).length() == DIGITS_OF_SECONDS) {
      throw HttpProblem.invalidParameter(
          name, "\"%s\" looks like Unix seconds. Send milliseconds.".formatted(name));
    }
    return time;
  }

  private static long epoch(Params query) {
    return number(query, "epoch", "the number that \"begin\" has answered", 18);
  }

  /** 0 if it is missing. */
  private static long number(Params query, String name, String meaning, int maxDigits) {
    String text = query.text(name);
    if (query.has(name) && (!text.matches("[1-9]\\d*") || text.length() > maxDigits)) {
      throw HttpProblem.invalidParameter(
          name,
          "\"%s\" must be %s, but is \"%s\"."
              .formatted(name, meaning, Printable.text(text, 40, '?')));
    }
    return text.isEmpty() ? 0 : Long.parseLong(text);
  }

  CompletionStage<Response> renew(Request request) {
    JobRequest.Builder renewal = of(request, Verb.RENEW);
    renewal
        .getRunBuilder()
        .setEpoch(epoch(request.query()))
        .setExiting(flag(request.query(), "exiting"));
    CompletionStage<Response> response = submit(renewal, Duration.ZERO);
    guards.watch(request.query(), "the job " + renewal.getName(), () -> endCrashed(renewal));
    return response;
  }

  /** Completes with whether the leader has decided. */
  private CompletionStage<Boolean> endCrashed(JobRequest.Builder renewal) {
    JobRequest end =
        JobRequest.newBuilder()
            .setVerb(Verb.END)
            .setName(renewal.getName())
            .setRun(JobRules.crashed(renewal.getRun()))
            .build();
    CompletableFuture<JobResult> result = new CompletableFuture<>();
    enqueue(end, Duration.ZERO, result);
    return result.thenApply(it -> it.getDecision() != JobResult.Decision.WAIT);
  }

  CompletionStage<Response> end(Request request) {
    JobRequest.Builder end =
        withResult(request, Verb.END).setWaited(millis(request.query(), "waited", "0s", YEAR));
    JobRun.Builder run = end.getRunBuilder().setEpoch(epoch(request.query()));
    guards.forget(request.query());
    if (flag(request.query(), "unstarted")) {
      run.setHolder(uniqueName(request.query(), "holder"))
          .setState(State.STOPPED)
          .setUnstarted(true);
    } else if (flag(request.query(), "lost")) {
      run.setState(State.LOST);
    } else if (flag(request.query(), "stopped")) {
      run.setState(State.STOPPED);
    } else {
      run.setState(failed(run) ? State.FAILED : State.SUCCEEDED);
    }
    return submit(end, CHANGE_WAIT);
  }

  /** Records a run whose command can't be started. */
  CompletionStage<Response> fail(Request request) {
    return submit(
        withResult(request, Verb.FAIL)
            .setEvery(period(request.query()))
            .setOverdue(millis(request.query(), "overdue", "1s", YEAR)),
        CHANGE_WAIT);
  }

  /** Reads how a run has ended, and keeps the standard error of a failure on this host. */
  private JobRequest.Builder withResult(Request request, Verb verb) {
    JobRequest.Builder result = of(request, verb);
    JobRun.Builder run =
        result.getRunBuilder().setReason(RunReasons.of(request.query().text("reason")));
    request
        .query()
        .first("exit_code")
        .ifPresent(code -> {
          if (!code.matches("\\d{1,3}")) {
            throw HttpProblem.invalidParameter(
                "exit_code", "\"exit_code\" must be a number from 0 to 255.");
          }
          run.setExitCode(Integer.parseInt(code));
        });
    String stderr = request.query().text("stderr");
    if (failed(run) && !stderr.isEmpty() && JobRules.isName(result.getName())) {
      // Before the leader is asked, so that it is also kept if the run is recorded as lost.
      errors.keep(
          result.getName(),
          run.getHolder().isEmpty() ? lastHolder(request) : run.getHolder(),
          stderr);
    }
    return result;
  }

  private static boolean failed(JobRun.Builder run) {
    return run.getExitCode() != 0 || !run.getReason().isEmpty();
  }

  /** An end without a holder is that of this host's latest run. */
  private String lastHolder(Request request) {
    return named(request).job().getRunsList().stream()
        .filter(errors::isLocal)
        .map(JobRun::getHolder)
        .findFirst()
        .orElseThrow(() -> HttpProblem.notFound("The job has no such run on this host."));
  }

  CompletionStage<Response> change(Request request, String name, Verb verb) {
    return submit(
        JobRequest.newBuilder().setVerb(verb).setName(name).setActor(request.actor()), EDIT_WAIT);
  }

  /** Completes with what the page says afterwards. */
  CompletionStage<String> fromPage(Request request) {
    Verb verb =
        Map.of("pause", Verb.PAUSE, "resume", Verb.RESUME, "remove", Verb.REMOVE)
            .get(request.form().text("action"));
    if (verb == null) {
      throw HttpProblem.invalidParameter("action", "Use pause, resume or remove.");
    }
    String job = request.form().text("job");
    return change(request, job, verb)
        .thenApply(done -> "The job %s was %sd.".formatted(job, request.form().text("action")));
  }

  private static JobRequest.Builder of(Request request, Verb verb) {
    boolean hasHolder = verb == Verb.RENEW || verb == Verb.FAIL || request.query().has("holder");
    String holder = hasHolder ? uniqueName(request.query(), "holder") : "";
    return JobRequest.newBuilder()
        .setVerb(verb)
        .setName(request.pathParam("job"))
        .setGraceful(flag(request.query(), "graceful") && !request.query().has("every"))
        .setRun(JobRun.newBuilder().setHolder(holder));
  }

  private static String uniqueName(Params query, String name) {
    if (!UNIQUE_NAME.matcher(query.text(name)).matches()) {
      throw HttpProblem.invalidParameter(
          name,
          "The \"%s\" must be a unique name of 1 to 64 ASCII characters, without spaces."
              .formatted(name));
    }
    return query.text(name);
  }

  /** In milliseconds; 0 for a service. */
  static long period(Params query) {
    return millis(query, "every", "1s", YEAR);
  }

  static boolean flag(Params query, String name) {
    return query.first(name).filter(value -> !value.matches("(?i)false|no|0")).isPresent();
  }

  /** 0 if it is missing. */
  private static long millis(Params query, String name, String min, String max) {
    return query
        .first(name)
        .map(text ->
            duration(text)
                .filter(it ->
                    it.compareTo(duration(min).orElseThrow()) >= 0
                        && it.compareTo(duration(max).orElseThrow()) <= 0)
                .orElseThrow(() ->
                    HttpProblem.invalidParameter(
                        name, "\"%s\" must be a duration from %s to %s.".formatted(name, min, max)))
                .toMillis())
        .orElse(0L);
  }

  /** Schedules are often written in days, which Go's durations lack. */
  static Optional<Duration> duration(String text) {
    Matcher days = DAYS.matcher(text);
    return days.matches()
        ? Optional.of(Duration.ofDays(Long.parseLong(days.group(1))))
        : GoDuration.parse(text);
  }

  private CompletionStage<Response> submit(JobRequest.Builder request, Duration wait) {
    if (!JobRules.isName(request.getName())) {
      throw HttpProblem.invalidParameter(
          "job",
          "A job's name has up to 128 letters, digits and characters of ._@:- and begins with a letter or digit.");
    }
    CompletableFuture<JobResult> result = new CompletableFuture<>();
    CompletableFuture<Response> response =
        result.handle((decided, failure) -> {
          if (failure instanceof HttpProblem || failure instanceof OverloadedException) {
            throw new CompletionException(failure);
          }
          if (failure != null && failure.getCause() instanceof UnknownOutcomeException unknown) {
            throw unknown;
          }
          if (failure != null) {
            throw new HttpProblem(
                503,
                "No leader has decided: %s. See \"ring-daemon status\"."
                    .formatted(Failures.message(failure).replaceFirst("\\.$", "")));
          }
          return response(request.build(), withClockWarning(request, decided));
        });
    JobRequest asked = request.build();
    if (!JobTickets.of(asked).isEnd()) {
      var _ = response.whenComplete((sent, clientGone) -> result.cancel(false));
    }
    enqueue(asked, wait, result);
    return response;
  }

  private void enqueue(JobRequest request, Duration wait, CompletableFuture<JobResult> result) {
    WorkQueue.of(rings.world().loop())
        .submit(
            JobTickets.of(request).withBytes(request.getSerializedSize()),
            result,
            () -> rings.submit(request, wait, result));
  }

  /**
   * Cron follows the host's clock. While the daemon ignores that clock, it refuses turns that are
   * due by it.
   */
  private JobResult withClockWarning(JobRequest.Builder request, JobResult result) {
    if (request.getVerb() != Verb.BEGIN || result.getDecision() != JobResult.Decision.REFUSED) {
      return result;
    }
    long ahead =
        rings
            .job(request.getName())
            .map(job -> rings.world().now().toEpochMilli() - job.now())
            .orElse(0L);
    long hours = Math.round((double) ahead / Duration.ofHours(1).toMillis());
    return hours < PeerClocks.FAR.toHours() / 2
        ? result
        : result.toBuilder()
            .setWarning(
                "This host's clock is %d hours ahead of the time that the daemon has kept, so it isn't used for turns. If it is right, this turn may have no run. See \"ring-daemon status\"."
                    .formatted(hours))
            .build();
  }

  private static Response response(JobRequest request, JobResult result) {
    Verb verb = request.getVerb();
    Job job = result.getJob();
    return switch (result.getDecision()) {
      case GRANTED ->
          verb == Verb.BEGIN || verb == Verb.RENEW
              ? Json.response(
                  200,
                  new Granted(
                      job.getName(),
                      job.getRuns(0).getEpoch(),
                      result.getLeaseLeft(),
                      Json.orNull(result.getReason()),
                      Json.orNull(result.getWarning())))
              : done(request, result);
      case WAIT -> throw new HttpProblem(409, result.getReason()).ofType("job-waiting");
      case REFUSED, UNRECOGNIZED -> throw refusal(result);
      case NOT_FOUND -> throw HttpProblem.notFound(result.getReason());
      case FULL -> throw new HttpProblem(422, result.getReason());
    };
  }

  /** A program that sends no epoch may take only 204 for a success. */
  private static Response done(JobRequest request, JobResult result) {
    return request.getRun().getEpoch() == 0 || result.getWarning().isEmpty()
        ? Response.empty(204)
        : Json.response(200, new Ended(result.getWarning()));
  }

  private static HttpProblem refusal(JobResult result) {
    HttpProblem refusal =
        new HttpProblem(409, result.getReason())
            .ofType("job-refused")
            .with("skipped", result.getSkipped())
            .with("drained", result.getDrained());
    return result.getWarning().isEmpty() ? refusal : refusal.with("warning", result.getWarning());
  }
}
