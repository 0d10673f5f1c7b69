package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.config.JobsConfig;
import io.ringdaemon.daemon.hooks.EventHooks;
import io.ringdaemon.election.Election;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs hooks when a job begins to fail, becomes overdue or recovers. The leader first stores the
 * event in the job, so neither a restart nor the next leader repeats it.
 *
 * <p><b>Not guaranteed:</b> an event is lost if the leader crashes before its hooks have run.
 *
 * <p><b>Threading:</b> confined to the loop, unless a method says otherwise. <b>Bounds:</b> one
 * event at a time; the others are found in the jobs again.
 */
final class JobHooks {
  private static final JsonMapper JSON = new JsonMapper();
  private static final Duration POLL = Duration.ofSeconds(1);
  private static final Duration REPORT_WAIT = Duration.ofMinutes(1);
  private static final Duration STOP_WAIT = Duration.ofSeconds(1);
  private static final String FAILURE = "failure";
  private static final String OVERDUE = "overdue";
  private static final String RECOVERY = "recovery";

  private final World world;
  private final JobRings rings;
  private final JobsConfig config;
  private final EventHooks hooks;
  private CompletionStage<?> running = CompletableFuture.completedFuture(null);
  private boolean stopped;

  /** Any thread. */
  JobHooks(JobRings rings, JobsConfig config, Metrics metrics) {
    this.world = rings.world();
    this.rings = rings;
    this.config = config;
    this.hooks = new EventHooks(world, "jobs", metrics);
    if (config.enabled()) {
      world.loop().execute(this::poll);
    }
  }

  /** The event that hasn't been reported yet. */
  static Optional<String> event(JobStatus job) {
    String reported = job.job().getReported().isEmpty() ? RECOVERY : job.job().getReported();
    boolean service = job.every().isEmpty();
    boolean runs = job.last().getState() == JobRun.State.RUNNING;
    String event;
    if (job.overdue() && !(service && job.failing())) { // that one pauses between its attempts
      event = OVERDUE;
    } else if (job.job().getPaused() || (!service && runs && reported.equals(OVERDUE))) {
      event = reported; // until a run has ended
    } else if (job.warns()) {
      event = FAILURE;
    } else {
      event = job.status().equals("healthy") ? RECOVERY : reported;
    }
    return Optional.of(event).filter(it -> !it.equals(reported));
  }

  private void poll() {
    if (stopped) {
      return;
    }
    List<JobStatus> due =
        rings.rings().stream().anyMatch(JobHooks::leads)
            ? rings.jobs().stream().filter(it -> leads(it.ring()) && event(it).isPresent()).toList()
            : List.of();
    if (due.isEmpty()) {
      world.loop().after(POLL, this::poll);
      return;
    }
    // By chance, so that a job that keeps changing doesn't hold up the others.
    JobStatus job = due.get(world.chance().nextInt(due.size()));
    running =
        report(job, event(job).orElseThrow())
            .whenCompleteAsync(
                (ran, failure) ->
                    world.loop().after(failure == null && ran ? Duration.ZERO : POLL, this::poll),
                world.loop());
  }

  private static boolean leads(JobRing ring) {
    return ring.ring().election().filter(Election::leads).isPresent();
  }

  private CompletionStage<Boolean> report(JobStatus job, String event) {
    JobRequest request =
        JobRequest.newBuilder()
            .setVerb(JobRequest.Verb.REPORT)
            .setName(job.name())
            .setEvent(event)
            .setIndex(job.job().getIndex())
            .setRun(JobRun.newBuilder().setHolder(Long.toHexString(world.chance().nextLong())))
            .build();
    CompletableFuture<JobResult> answer = new CompletableFuture<>();
    job.ring().member().orElseThrow().submit(request, REPORT_WAIT, answer);
    return answer.thenCompose(
        result ->
            result.getDecision() == JobResult.Decision.GRANTED
                ? hooks
                    .run(described(job, event), config.hooks("on_" + event))
                    .thenApply(it -> true)
                : CompletableFuture.completedFuture(false));
  }

  /** Without the standard error, which only operators may see. */
  private EventHooks.Event described(JobStatus job, String event) {
    JobRun run = event.equals(FAILURE) ? job.decisive() : job.last();
    String status = event.equals(OVERDUE) ? OVERDUE : job.status();
    String reason =
        job.conflict()
            .filter(any -> status.equals("conflict"))
            .map(JobSkip::getReason)
            .orElse(run.getReason());
    String exitCode = run.hasExitCode() ? Integer.toString(run.getExitCode()) : "";
    String text =
        "Job %s: %s. Last run: %s on %s%s. %s"
            .formatted(
                job.name(),
                status,
                JobStatus.state(run),
                run.getNode(),
                exitCode.isEmpty() ? "" : ", exit code " + exitCode,
                reason)
            .strip();
    String ring = job.ring().name();
    return new EventHooks.Event(
        ring,
        "jobs.on_" + event,
        text,
        Map.of(
            "JOB_EVENT", event,
            "JOB_NAME", job.name(),
            "JOB_STATUS", status,
            "JOB_HOST", run.getNode(),
            "JOB_EPOCH", Long.toString(run.getEpoch()),
            "JOB_EXIT_CODE", exitCode,
            "JOB_REASON", reason,
            "JOB_TEXT", text,
            "RING", ring),
        JSON.createObjectNode()
            .put("event", "job_" + event)
            .put("ring", ring)
            .put("job", job.name())
            .put("status", status)
            .put("host", run.getNode())
            .put("epoch", run.getEpoch())
            .put("exitCode", run.hasExitCode() ? Integer.valueOf(run.getExitCode()) : null)
            .put("reason", reason)
            .put("text", text)
            .put("time", world.now().toString())
            .toString());
  }

  /** The hooks whose last run failed, one line each. Any thread. */
  List<String> failures() {
    return hooks.failures();
  }

  /** Completes when the hooks that run have ended. They get a second. */
  CompletionStage<Void> stop() {
    stopped = true;
    CompletableFuture<Void> ended = new CompletableFuture<>();
    running.whenComplete((ran, failure) -> ended.complete(null));
    world.loop().after(STOP_WAIT, () -> ended.complete(null));
    return ended.thenRun(hooks::stop);
  }
}
