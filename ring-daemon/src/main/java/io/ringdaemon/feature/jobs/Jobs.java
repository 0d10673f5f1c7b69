package io.ringdaemon.feature.jobs;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.ringdaemon.daemon.runtime.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.time.World;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.api.Gauges;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Access;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Router;
import io.ringdaemon.web.page.FeaturePage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Jobs that run on one host (docs/jobs.md). */
public final class Jobs implements Feature {
  private final World world;
  private final JobRings rings;
  private final JobErrors errors;
  private final JobHooks hooks;
  private final RefusedJobs refused;
  private final JobApi api;

  Jobs(JobRings rings, JobErrors errors, JobHooks hooks, RefusedJobs refused) {
    this.world = rings.world();
    this.rings = rings;
    this.api = new JobApi(rings, errors);
    this.errors = errors;
    this.hooks = hooks;
    this.refused = refused;
  }

  /** Reads the saved jobs, so it blocks. */
  public static Feature start(
      NodeContext node, Map<String, RingRuntime> rings, RefusedJobs refused) {
    JobRings started = JobRings.start(node, rings);
    return new Jobs(
        started,
        JobErrors.start(node),
        new JobHooks(started, node.config().jobs(), node.metrics()),
        refused);
  }

  @Override
  public Optional<Summary> summary() {
    List<JobStatus> jobs = rings.jobs();
    return jobs.isEmpty() && refused.problem().isEmpty()
        ? Optional.empty()
        : Optional.of(summary(jobs));
  }

  private Summary summary(List<JobStatus> jobs) {
    List<Finding> problems = new ArrayList<>();
    refused.problem().ifPresent(problems::add);
    problem(
            jobs.stream().filter(JobStatus::overdue),
            "overdue",
            "No host has begun them in time.",
            "Check cron and the units on the hosts. If a job is no longer needed: ring-daemon jobs NAME --remove")
        .ifPresent(problems::add);
    problem(
            jobs.stream().filter(JobStatus::failing),
            "failing",
            "Their last run failed.",
            "See where and why: ring-daemon jobs NAME")
        .ifPresent(problems::add);
    Map<String, List<JobStatus>> warning =
        jobs.stream().filter(JobStatus::warns).collect(Collectors.groupingBy(JobStatus::status));
    for (String status : List.of("lost", "stopped")) {
      problem(
              warning.getOrDefault(status, List.of()).stream(),
              status,
              "Their last run may not have finished its work.",
              "See where and why: ring-daemon jobs NAME")
          .ifPresent(problems::add);
    }
    problem(
            warning.getOrDefault("conflict", List.of()).stream(),
            "in conflict",
            "A line didn't run, because one with another --every or a service has its name.",
            "Give each line its own name. See which: ring-daemon jobs NAME")
        .ifPresent(problems::add);
    rings.rings().forEach(ring -> addProblems(ring, problems));
    errors
        .failure()
        .ifPresent(
            why ->
                problems.add(
                    new Finding(
                        Finding.Level.WARNING,
                        "errors not saved",
                        "The standard error of failed jobs can't be saved: " + why + ".",
                        "It is lost when this daemon restarts.",
                        "Fix data_dir.")));
    for (String failure : hooks.failures()) {
      problems.add(
          new Finding(
              Finding.Level.WARNING,
              "hook failed",
              "A hook of jobs failed: " + failure,
              "An event may have reached nobody.",
              "Fix the cause. This ends when the hook next succeeds here, or the daemon restarts."));
    }
    return new Summary("Jobs", "/jobs", problems);
  }

  private static void addProblems(JobRing ring, List<Finding> problems) {
    ring.file()
        .flatMap(JobFile::failure)
        .ifPresent(
            why ->
                problems.add(
                    new Finding(
                        Finding.Level.WARNING,
                        "not saved",
                        "Jobs can't be saved: " + why + ".",
                        "Without voters they can run twice if all daemons restart. With voters none begins unless most can save it.",
                        "Fix data_dir.")));
    if (ring.file().filter(it -> it.usesReserve() && it.failure().isEmpty()).isPresent()) {
      problems.add(
          new Finding(
              Finding.Level.WARNING,
              "disk full",
              "Jobs couldn't be saved, so the space reserved for them is used up.",
              "None begins if most voters can't save it.",
              "Free space in data_dir, and restart the daemon."));
    }
    ring.member()
        .flatMap(JobMember::obstacle)
        .ifPresent(
            why ->
                problems.add(
                    new Finding(
                        Finding.Level.WARNING,
                        "waiting",
                        "Jobs wait, because " + why + ".",
                        "None begins until then.",
                        "Start the missing voters, and check their data_dir: see docs/jobs.md.")));
  }

  private static Optional<Finding> problem(
      Stream<JobStatus> jobs, String word, String effect, String action) {
    List<String> names = jobs.map(JobStatus::name).toList();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                Finding.Level.WARNING,
                names.size() + " " + word,
                "Jobs that are %s: %s.".formatted(word, Wording.names(names)),
                effect,
                action));
  }

  @Override
  public void routes(Router router, DaemonState state) {
    String job = "/api/v1/jobs/{job}";
    router
        .get("/jobs", request -> page(request).thenApply(page -> page.render(state, request)))
        .post("/jobs", api::fromPage)
        .get("/api/v1/jobs", HttpHandler.now(api::list))
        .get(job, HttpHandler.now(api::one))
        .on("GET", job + "/runs/{epoch}/stderr", Access.CHANGE, api::stderr)
        .on("DELETE", job, request -> api.change(request.pathParam("job"), JobRequest.Verb.REMOVE))
        .post(
            job + "/pause", request -> api.change(request.pathParam("job"), JobRequest.Verb.PAUSE))
        .post(
            job + "/resume",
            request -> api.change(request.pathParam("job"), JobRequest.Verb.RESUME))
        .on("POST", job + "/begin", Access.WORK, api::begin)
        .on("POST", job + "/renew", Access.WORK, api::renew)
        .on("POST", job + "/end", Access.WORK, api::end);
  }

  private CompletionStage<FeaturePage> page(Request request) {
    List<JobStatus> jobs = rings.jobs();
    if (!request.query().has("job")) {
      return CompletableFuture.completedStage(JobsPage.of(summary(jobs), jobs, world.now()));
    }
    JobStatus job =
        jobs.stream()
            .filter(it -> it.name().equals(request.query().text("job")))
            .findFirst()
            .orElseThrow(() -> HttpProblem.notFound("There is no such job."));
    return new JobPage(summary(jobs), job, request.mayChange())
        .show(request.query().text("run"), errors);
  }

  @Override
  public Optional<MultiCollector> metrics() {
    return Optional.of(
        () ->
            new Gauges<>(rings.jobs(), job -> Labels.of("name", job.name()))
                .add(
                    "ring_daemon_job_running",
                    "1 while a host runs the job.",
                    job -> job.last().getState() == JobRun.State.RUNNING ? 1 : 0)
                .add(
                    "ring_daemon_job_overdue",
                    "1 if the job should have begun by now.",
                    job -> job.overdue() ? 1 : 0)
                .add(
                    "ring_daemon_job_failures",
                    "Runs that failed in a row; 0 while the job is paused.",
                    JobStatus::failures)
                .add(
                    "ring_daemon_job_warning",
                    "1 if the job is failing, overdue or in conflict, or a cron job's last run was lost or stopped.",
                    job -> job.warns() ? 1 : 0)
                .add(
                    "ring_daemon_job_last_begin_timestamp_seconds",
                    "When the last run began.",
                    job -> job.last().getBegan() / 1e3)
                .add(
                    "ring_daemon_job_last_end_timestamp_seconds",
                    "When the last run ended; 0 if it hasn't.",
                    job -> job.last().getEnded() / 1e3)
                .build());
  }

  @Override
  public List<String> work() {
    return rings
        .members()
        .flatMap(it -> it.running().stream())
        .map(name -> "The job " + name + " still runs here.")
        .toList();
  }

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.supplyAsync(hooks::stop, world.loop())
        .thenCompose(ended -> ended)
        .thenRunAsync(
            () -> {
              rings.rings().forEach(JobRing::stop);
              errors.stop();
            },
            world.loop());
  }
}
