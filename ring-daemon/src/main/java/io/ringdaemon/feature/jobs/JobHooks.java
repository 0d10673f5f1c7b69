package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.config.JobsConfig;
import io.ringdaemon.daemon.hooks.EventHooks;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/**
 * Runs hooks when a job begins to fail, becomes overdue or recovers. The leader stores each event
 * in its job, and removes it when the hooks have heard of it. So the next leader continues where
 * this one stopped.
 *
 * <p><b>Not guaranteed:</b> that a hook runs only once. If the leader stops before it has stored a
 * success, the next one repeats the event, with the same id.
 *
 * <p><b>Threading:</b> confined to the loop, unless a method says otherwise. <b>Bounds:</b> one
 * event is stored and one hook runs at a time, apart from the attempts that {@link Deliveries} lets
 * overlap. The other events are found in the jobs again.
 */
final class JobHooks {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration POLL = Duration.ofSeconds(1);

  /** Without hooks, a leader only removes the expired events of leaders that had some. */
  private static final Duration POLL_WITHOUT_HOOKS = Duration.ofMinutes(10);

  private static final Duration STORE_WAIT = Duration.ofSeconds(5);
  private static final Duration STOP_WAIT = Duration.ofSeconds(1);

  private final World world;
  private final JobRings rings;
  private final JobsConfig config;
  private final EventHooks hooks;
  private final Deliveries deliveries;
  private final Map<String, String> failures = new ConcurrentSkipListMap<>(); // by option and place
  private final Map<String, EventSearch> searches = new HashMap<>(); // by ring
  private volatile Optional<String> retrying = Optional.empty();
  private CompletionStage<?> running = CompletableFuture.completedFuture(null);
  private boolean stopped;

  /** The last tables in which no job had an event to deliver. */
  private List<JobTable> delivered = List.of();

  /** Any thread. */
  JobHooks(JobRings rings, JobsConfig config, EventHooks hooks) {
    this.world = rings.world();
    this.rings = rings;
    this.config = config;
    this.hooks = hooks;
    this.deliveries = new Deliveries(config);
    // Two loops, so that a hook that hangs doesn't keep the next events from being stored.
    if (config.enabled()) {
      world.loop().execute(() -> repeat(() -> storeNextEvent(jobsWithEvents())));
    }
    world.loop().execute(() -> repeat(() -> deliverNext(jobsToDeliver())));
  }

  /** Repeats {@code step} at once if it has achieved something, and otherwise after a pause. */
  private void repeat(Supplier<CompletionStage<Boolean>> step) {
    if (stopped) {
      return;
    }
    Duration pause = config.enabled() ? POLL : POLL_WITHOUT_HOOKS;
    CompletionStage<Boolean> begun = CompletableFuture.completedFuture(false);
    try {
      begun = step.get();
    } finally { // the loop reports an exception
      var _ =
          begun.whenComplete((achieved, failure) ->
              world
                  .loop()
                  .after(failure == null && achieved ? Duration.ZERO : pause, () -> repeat(step)));
    }
  }

  /** Those that this node decides on. */
  private List<JobView> ownJobs() {
    return rings.rings().stream().anyMatch(JobRing::decides)
        ? rings.jobs().stream().filter(job -> job.ring().decides()).toList()
        : List.of();
  }

  /** The same, or none if it is known without reading them that they have no events. */
  private List<JobView> jobsToDeliver() {
    List<JobTable> tables =
        rings.rings().stream()
            .filter(JobRing::decides)
            .flatMap(ring -> ring.member().stream().map(JobMember::table))
            .toList();
    if (tables.equals(delivered)
        || tables.stream()
            .flatMap(table -> table.entries().stream())
            .allMatch(entry -> entry.job().getUndeliveredCount() == 0)) {
      delivered = tables;
      return List.of();
    }
    return ownJobs();
  }

  /** Those of the jobs that this node decides on whose next event isn't stored yet. */
  private List<JobView> jobsWithEvents() {
    List<JobView> due = new ArrayList<>();
    for (JobRing ring : rings.rings()) {
      if (ring.decides() && ring.member().isPresent()) {
        EventSearch search = searches.computeIfAbsent(ring.name(), any -> new EventSearch());
        due.addAll(search.next(ring.member().get().table(), name -> withEvent(ring, name)));
      } else {
        searches.remove(ring.name());
      }
    }
    return due;
  }

  private Optional<JobView> withEvent(JobRing ring, String name) {
    return rings.job(name).filter(job -> job.ring().equals(ring) && JobEvents.due(job).isPresent());
  }

  private CompletionStage<Boolean> storeNextEvent(List<JobView> due) {
    if (due.isEmpty()) {
      return CompletableFuture.completedStage(false);
    }
    // By chance, so that a job that keeps changing doesn't hold up the others.
    JobView job = due.get(world.chance().nextInt(due.size()));
    JobEvents.Kind kind = JobEvents.due(job).orElseThrow();
    JobRequest.Builder report =
        JobRequest.newBuilder()
            .setVerb(JobRequest.Verb.REPORT)
            .setEvent(kind.word())
            .setIndex(job.job().getIndex())
            .setRun(JobRun.newBuilder().setHolder(Long.toHexString(world.chance().nextLong())));
    boolean hasHooks = !config.hooks(kind.option()).isEmpty();
    return submit(job, hasHooks ? report.setDelivery(JobEvents.of(job, kind)) : report);
  }

  private CompletionStage<Boolean> deliverNext(List<JobView> jobs) {
    if (jobs.stream().allMatch(job -> job.job().getUndeliveredCount() == 0)) {
      retrying = Optional.empty();
    }
    Deliveries.Step step = deliveries.next(jobs, millis()).orElse(null);
    CompletionStage<Boolean> achieved = CompletableFuture.completedStage(false);
    switch (step) {
      case Deliveries.Step.Attempt attempt -> {
        achieved =
            hooks
                .attempt(JobEvents.described(attempt.job(), attempt.event()), attempt.hook())
                .thenApplyAsync(failure -> onAttempt(attempt, failure), world.loop());
        if (attempt.mayOverlap()) {
          deliveries.onOverlapping(attempt);
          return CompletableFuture.completedStage(true);
        }
      }
      case Deliveries.Step.Store store ->
          achieved =
              submit(
                  store.job(),
                  JobRequest.newBuilder()
                      .setVerb(JobRequest.Verb.DELIVERED)
                      .setDelivery(store.progress()));
      case null -> {}
    }
    running = achieved;
    return achieved;
  }

  private boolean onAttempt(Deliveries.Step.Attempt attempt, Optional<EventHooks.Failure> failure) {
    String place = attempt.event().getKind() + " " + attempt.place();
    boolean givenUp = deliveries.onAttempt(attempt, failure, millis());
    if (failure.isEmpty()) {
      failures.remove(place);
    } else if (givenUp) {
      failures.put(place, failure.get().text());
      LOG.log(
          System.Logger.Level.WARNING,
          "The event {0} isn''t repeated: {1}.",
          JobEvents.id(attempt.job(), attempt.event()),
          failure.get().text());
    } else {
      retrying = failure.map(EventHooks.Failure::text);
    }
    return true;
  }

  private static CompletionStage<Boolean> submit(JobView job, JobRequest.Builder request) {
    CompletableFuture<JobResult> answer = new CompletableFuture<>();
    job.ring()
        .member()
        .orElseThrow()
        .submit(request.setName(job.name()).build(), STORE_WAIT, answer);
    return answer.thenApply(result -> result.getDecision() == JobResult.Decision.GRANTED);
  }

  /** The hooks that have failed for good and haven't succeeded since, one line each. Any thread. */
  List<String> failures() {
    return List.copyOf(failures.values());
  }

  /** The last failure of a webhook that this leader will repeat. Any thread. */
  Optional<String> retrying() {
    return retrying;
  }

  /** Completes when the hook that runs has ended. It gets a second. */
  CompletionStage<Void> stop() {
    stopped = true;
    CompletableFuture<Void> ended = new CompletableFuture<>();
    running.whenComplete((ran, failure) -> ended.complete(null));
    world.loop().after(STOP_WAIT, () -> ended.complete(null));
    return ended.thenRun(hooks::stop);
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
