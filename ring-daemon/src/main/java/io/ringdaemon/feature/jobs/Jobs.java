package io.ringdaemon.feature.jobs;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.ringdaemon.daemon.hooks.HookThread;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.tables.Fullness;
import io.ringdaemon.daemon.tables.RingForNewJobs;
import io.ringdaemon.daemon.tables.SnapshotSource;
import io.ringdaemon.daemon.work.GuardWatch;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.time.World;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Work;
import io.ringdaemon.web.api.Gauges;
import io.ringdaemon.web.http.Access;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.FeatureRoutes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Jobs that run on one host (docs/jobs.md). */
public final class Jobs implements Feature, SnapshotSource {
  private final World world;
  private final String self;
  private final JobRings rings;
  private final JobErrors errors;
  private final JobHooks hooks;
  private final RefusedJobs refused;
  private final JobApi api;
  private final Offers offers;

  Jobs(
      String self,
      JobRings rings,
      JobErrors errors,
      JobHooks hooks,
      RefusedJobs refused,
      GuardWatch guards,
      Supplier<String> uuids) {
    this.world = rings.world();
    this.self = self;
    this.rings = rings;
    this.api = new JobApi(rings, errors, guards, uuids);
    this.errors = errors;
    this.offers = new Offers(world::nanoTime);
    this.hooks = hooks;
    this.refused = refused;
  }

  /** Reads the saved jobs, so it blocks. */
  public static List<Feature> start(
      NodeContext node, Map<String, RingRuntime> rings, RefusedJobs refused) {
    JobRings started = JobRings.start(node, rings);
    Jobs jobs =
        new Jobs(
            node.self().name(),
            started,
            JobErrors.start(node),
            new JobHooks(
                started,
                node.config().jobs(),
                new HookThread(node.world(), "jobs", node.hooks(), node.metrics())),
            refused,
            GuardWatch.of(node.config().quickFailover(), node.answers()),
            node.threads()::uuid);
    Fullness fullness =
        new Fullness(
            node.metrics(),
            "jobs",
            () -> started.members().mapToDouble(JobMember::fullness).max().orElse(0),
            "At 100 %, a job with a new name doesn't run.",
            "Remove those that no host asks for any more with \"ring-daemon jobs NAME --remove\".");
    return List.of(jobs, fullness);
  }

  @Override
  public Optional<Summary> summary() {
    List<JobView> jobs = rings.jobs();
    return jobs.isEmpty()
            && refused.problems().isEmpty()
            && rings.problems().isEmpty()
            && rings
                .members()
                .allMatch(it ->
                    it.obstacle().isEmpty()
                        && it.leftOut().isEmpty()
                        && it.servicesWaitUntil().isEmpty())
        ? Optional.empty()
        : Optional.of(summary(jobs));
  }

  private Summary summary(List<JobView> jobs) {
    List<Finding> problems = new ArrayList<>();
    problems.addAll(refused.problems());
    problems.addAll(rings.problems());
    problems.addAll(JobProblems.ofJobs(jobs));
    rings.rings().forEach(ring -> problems.addAll(JobProblems.ofRing(ring, jobs)));
    errors.failure().map(JobProblems::errorsNotSaved).ifPresent(problems::add);
    JobProblems.undelivered(jobs, hooks.retrying()).ifPresent(problems::add);
    hooks.failures().forEach(failure -> problems.add(JobProblems.hookFailed(failure)));
    problems.addAll(JobNotices.of(jobs));
    return new Summary("Jobs", "/jobs", problems).withCard(() -> JobsPage.card(jobs));
  }

  @Override
  public List<Finding> findingsFor(Predicate<String> mayUse) {
    List<JobView> own = rings.jobs().stream().filter(job -> mayUse.test(job.name())).toList();
    List<Finding> found = new ArrayList<>(JobProblems.ofJobs(own));
    found.addAll(JobNotices.of(own));
    Finding.inventory("jobs", own.stream().map(JobView::name).toList()).ifPresent(found::add);
    return found;
  }

  @Override
  public void routes(Router router, DaemonState state) {
    String job = "/api/v1/jobs/{job}";
    var page =
        new FeatureRoutes(
            state, request -> page(request).thenApply(it -> it.outdated(rings.whyOutdated())));
    router
        .get("/jobs", page)
        .post("/jobs", page.form(api::fromPage))
        .get("/api/v1/jobs", HttpHandler.now(api::list))
        .post(
            "/api/v1/job-table/fold",
            request -> api.change(request, JobMember.ENTRIES, JobRequest.Verb.FOLD))
        .get(job, HttpHandler.now(api::one))
        .on("GET", job + "/runs/{epoch}/stderr", Access.CHANGE, api::stderr)
        .on("DELETE", job, this::remove)
        .post(
            job + "/pause",
            request -> api.change(request, request.pathParam("job"), JobRequest.Verb.PAUSE))
        .post(
            job + "/resume",
            request -> api.change(request, request.pathParam("job"), JobRequest.Verb.RESUME))
        .on(
            "POST",
            job + "/begin",
            Access.WORK,
            request -> offers.onBegin(request, api.begin(request)))
        .on(
            "POST",
            job + "/renew",
            Access.WORK,
            request -> offers.onRenewal(request, api.renew(request)))
        .on("POST", job + "/end", Access.WORK, api::end)
        .on(
            "POST",
            job + "/fail",
            Access.WORK,
            request -> offers.onFailedStart(request, api.fail(request)));
  }

  /** A job that was only ever refused is in no table. */
  private CompletionStage<Response> remove(Request request) {
    String name = request.pathParam("job");
    return refused.remove(name) && rings.job(name).isEmpty()
        ? Response.empty(204).now()
        : api.change(request, name, JobRequest.Verb.REMOVE);
  }

  private CompletionStage<FeaturePage> page(Request request) {
    List<JobView> jobs = rings.jobs();
    if (!request.query().has("job")) {
      return CompletableFuture.completedStage(JobsPage.of(summary(jobs), jobs, world.now()));
    }
    JobView job =
        jobs.stream()
            .filter(it -> it.name().equals(request.query().text("job")))
            .findFirst()
            .orElseThrow(() -> HttpProblem.notFound("There is no such job."));
    return new JobPage(summary(jobs), job, request.mayChange())
        .show(request.query().text("run"), errors);
  }

  @Override
  public Optional<MultiCollector> metrics() {
    return Optional.of(() ->
        new Gauges<>(rings.jobs(), job -> Labels.of("name", job.name()))
            .add(
                "ring_daemon_job_running",
                "1 while a host runs the job.",
                job -> job.running() ? 1 : 0)
            .add(
                "ring_daemon_job_overdue",
                "1 if the job should have begun by now.",
                job -> job.overdue() ? 1 : 0)
            .add(
                "ring_daemon_job_failures",
                "Runs that failed in a row; 0 while the job is paused.",
                JobView::failures)
            .add(
                "ring_daemon_job_warning",
                "1 if the job is failing, overdue, in conflict, overlapped, skipped or unknown, or a cron job's last run was lost or stopped.",
                job -> job.warns() ? 1 : 0)
            .add(
                "ring_daemon_job_last_begin_timestamp_seconds",
                "When the last run began.",
                job -> job.last().getBegan() / 1e3)
            .add(
                "ring_daemon_job_last_end_timestamp_seconds",
                "When the last run ended; 0 if it hasn't.",
                job -> job.last().getEnded() / 1e3)
            .addSome(
                "ring_daemon_job_paused_timestamp_seconds",
                "Only for a paused job: when it was paused, and by whom. 0 if that wasn't stored.",
                job ->
                    job.pause()
                        .map(it -> new Gauges.Sample(it.at() / 1e3, Labels.of("by", it.by()))))
            .build());
  }

  @Override
  public List<Place> snapshotPlaces() {
    JobRing first = rings.forNewJobs().orElseThrow(() -> new HttpProblem(422, JobRing.NO_RING));
    List<Place> places = new ArrayList<>(List.of(place(first, List.of())));
    for (JobRing ring : rings.rings().stream().filter(it -> !it.equals(first)).toList()) {
      List<String> names =
          rings.jobs().stream().filter(job -> job.ring().equals(ring)).map(JobView::name).toList();
      if (!names.isEmpty()) {
        places.add(place(ring, names));
      }
    }
    return places;
  }

  private Place place(JobRing ring, List<String> only) {
    Optional<String> alone = rings.lone().flatMap(it -> it.refusal(ring.ring()));
    if (alone.isPresent()) {
      throw new HttpProblem(503, alone.get());
    }
    return new Place(
        "jobs",
        ring.name(),
        only,
        ring.member().orElseThrow(() -> new HttpProblem(422, ring.refusal()))::transfer);
  }

  @Override
  public List<Work> work() {
    Set<String> running = new TreeSet<>();
    rings.members().forEach(it -> running.addAll(it.running()));
    List<Work> work = new ArrayList<>();
    for (JobView job : rings.jobs()) {
      boolean runsHere = running.remove(job.name());
      Work.Offer offer = offers.of(job, runsHere);
      work.add(
          new JobWork(job, self)
              .asWork(
                  runsHere ? activity(job.name()) : "",
                  refused.has(job.name()) && !runsHere ? Work.Offer.REFUSED : offer));
    }
    // A job's first run can begin before this daemon's copy of the table has the job.
    for (String name : running) {
      var share = new Work.Share(activity(name), Work.Offer.NONE, Work.Parts.NONE);
      work.add(new Work(Work.Kind.CRON_JOB, name, Work.Places.NONE, share));
    }
    return work;
  }

  private static String activity(String job) {
    return "The job " + job + " still runs here.";
  }

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.supplyAsync(hooks::stop, world.loop())
        .thenCompose(ended -> ended)
        .thenRunAsync(
            () -> {
              rings.newJobs().ifPresent(RingForNewJobs::stop);
              rings.rings().forEach(JobRing::stop);
              errors.stop();
            },
            world.loop());
  }
}
