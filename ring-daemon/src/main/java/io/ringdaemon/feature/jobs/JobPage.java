package io.ringdaemon.feature.jobs;

import io.ringdaemon.job.JobStatus;
import io.ringdaemon.job.internal.RunReasons;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.text.Failures;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.page.Address;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.FeaturePage.Output;
import io.ringdaemon.web.page.Table;
import io.ringdaemon.web.page.Tile;
import io.ringdaemon.web.page.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Shows one job: its status, its runs and skipped turns, and the standard error of a failed run.
 * Its address has a query, because {@code /jobs/ring} is the page of a ring.
 *
 * @param operator whether the reader may see standard error
 */
record JobPage(Feature.Summary summary, JobView job, boolean operator) {
  /** A run or skipped turns. {@code error}: the address of its standard error, or empty. */
  private record Event(
      String host,
      long due,
      long from,
      long to,
      Level level,
      String result,
      String note,
      String duration,
      String error) {}

  /** With the standard error of the run {@code epoch}, or else of the latest that failed. */
  CompletionStage<FeaturePage> show(String epoch, JobErrors errors) {
    Optional<JobRun> failed =
        runs(State.FAILED)
            .filter(it -> Long.toString(it.getEpoch()).equals(epoch))
            .findFirst()
            .or(() -> runs(State.FAILED).findFirst());
    if (failed.isEmpty() || !operator) {
      return CompletableFuture.completedStage(
          page(failed.map(run -> output(run, "Only operators can see it.", ""))));
    }
    JobRun run = failed.get();
    return errors
        .of(job, run)
        .thenApply(text -> output(run, text.isEmpty() ? "None was kept." : "", text))
        .exceptionally(failure -> output(run, Failures.message(failure), ""))
        .thenApply(output -> page(Optional.of(output)));
  }

  private Stream<JobRun> runs(State state) {
    return job.job().getRunsList().stream().filter(it -> it.getState() == state);
  }

  private Output output(JobRun run, String note, String text) {
    return new Output(
        "Standard error",
        "Of the failed run that began on %s at %s. %s"
            .formatted(Wording.shown(run.getNode()), when(run.getBegan()).utc(), note),
        text.replace("\t", "    "));
  }

  private FeaturePage page(Optional<Output> output) {
    List<Event> events =
        Stream.concat(
                job.job().getRunsList().stream().map(this::event),
                job.skips().stream().map(JobPage::event))
            .sorted(Comparator.comparingLong(Event::from).reversed())
            .toList();
    Table<Event> history =
        new Table<>("Latest runs", "No runs.", events)
            .time("Began", now(), it -> Instant.ofEpochMilli(it.from))
            .status("Result", Event::level, Event::result, Event::note)
            .text("Host", Event::host)
            .text("Duration", Event::duration);
    if (events.stream().anyMatch(it -> it.due > 0)) {
      history.text("Due", it -> utc(it.due));
    }
    if (operator && runs(State.FAILED).count() > 1) {
      history.link("Error", it -> it.error.isEmpty() ? "" : "Show", it -> "", Event::error);
    }
    Timeline timeline = Timeline.of(events.stream().map(this::span).toList(), now());
    return new FeaturePage(
        summary,
        job.isService() ? "A service on one host." : "A cron job, " + schedule(job) + ".",
        findings(),
        tiles(),
        List.of(history),
        Optional.of(
            new FeaturePage.Item(
                job.name(),
                address(job),
                Optional.empty(),
                actions(job),
                output.stream().toList(),
                timeline)));
  }

  /** The job's problems, as the list of jobs has them, if they are graver than its status. */
  private List<Finding> findings() {
    Finding verdict = verdict();
    return Stream.concat(
            JobProblems.ofJobs(List.of(job)).stream()
                .filter(it -> it.level().compareTo(verdict.level()) > 0),
            Stream.of(verdict))
        .toList();
  }

  private Finding verdict() {
    JobRun run = job.decisive();
    String last =
        "%s on %s at %s. %s"
            .formatted(
                run.getEnded() == 0 ? "A run began" : "A run ended",
                Wording.shown(run.getNode()),
                When.at(Instant.ofEpochMilli(Math.max(run.getBegan(), run.getEnded())), now()),
                cause(run));
    String action =
        switch (job.status()) {
          case PAUSED ->
              "It was paused%s. Until it is resumed, only \"ring-daemon job --now\" runs it."
                  .formatted(job.pause().orElseThrow().text(now()));
          case OVERDUE -> "No host has begun it in time. Check cron and the units on the hosts.";
          case CONFLICT, OVERLAPPED, SKIPPED ->
              job.status().reason(job.job(), job.now()).orElse("");
          case LOST, STOPPED ->
              job.warns() ? "It may not have finished its work." : "It waits for a host.";
          case UNKNOWN ->
              "This node hears no leader. Without one, a service stops after its lease.";
          case HEALTHY, FAILING -> "";
        };
    String status = JobProblems.adjective(job.status());
    return Finding.banner(
        level(job), job.warns() ? status : "", job.name() + " is " + status + ".", last, action);
  }

  private List<Tile> tiles() {
    JobRun last = job.last();
    List<JobRun> all = job.job().getRunsList();
    long failed = runs(State.FAILED).count();
    return List.of(
        new Tile(
            job.running() ? "Runs on" : "Last ran on",
            Wording.shown(last.getNode()),
            "epoch " + last.getEpoch()),
        job.nextDue().isPresent()
            ? new Tile("Next due", untilNext(job), utc(job.nextDue().getAsLong()))
            : new Tile("Began", when(last.getBegan()).relative(), when(last.getBegan()).utc()),
        new Tile(
            "Failed runs",
            failed + " of " + all.size(),
            job.failing() ? job.failures() + " in a row" : "the latest are kept",
            job.failing() ? "alarm" : ""),
        new Tile("Ring", job.ring().name(), job.ring().strength()));
  }

  private Event event(JobRun run) {
    return new Event(
        run.getNode(),
        run.getDue(),
        run.getBegan(),
        run.getState() == State.RUNNING ? job.now() : Math.max(run.getBegan(), run.getEnded()),
        switch (run.getState()) {
          case SUCCEEDED -> run.getOverlapped() ? Level.WARNING : Level.WELL;
          case FAILED -> Level.ALARM;
          case LOST -> Level.WARNING;
          case RUNNING, BEGUN, STOPPED, UNRECOGNIZED -> Level.NOTICE;
        },
        job.state(run) + (run.getOverlapped() ? ", overlapped" : ""),
        cause(run),
        duration(run, job.now()),
        run.getState() == State.FAILED ? address(job).with("run", "" + run.getEpoch()).href() : "");
  }

  private static Event event(JobSkip skip) {
    return new Event(
        "nobody",
        skip.getFirstDue(),
        skip.getFirst(),
        skip.getLast(),
        skip.getCause() == JobSkip.Cause.PAUSED ? Level.NOTICE : Level.WARNING,
        skip.getCount() > 1 ? "skipped " + Wording.number(skip.getCount()) + " times" : "skipped",
        skip.getReason(),
        "",
        "");
  }

  private Timeline.Span span(Event event) {
    return new Timeline.Span(
        event.host,
        Instant.ofEpochMilli(event.from),
        Instant.ofEpochMilli(event.to),
        event.level,
        when(event.from).utc() + ": " + event.result);
  }

  private static String cause(JobRun run) {
    String code = run.getExitCode() == 0 ? "" : "Exit code " + run.getExitCode() + ". ";
    return (code
            + (run.getReason().isEmpty()
                ? ""
                : Wording.stop(
                    Wording.capital(Wording.sentence(RunReasons.masked(run.getReason())))))
            + (run.getUnrenewed() && !run.getOverlapped()
                ? " It counted as lost for a while."
                : ""))
        .strip();
  }

  private Instant now() {
    return Instant.ofEpochMilli(job.now());
  }

  private When when(long millis) {
    return When.of(Instant.ofEpochMilli(millis), now());
  }

  /** Empty for 0. */
  static String utc(long millis) {
    Instant moment = Instant.ofEpochMilli(millis);
    return millis == 0 ? "" : When.of(moment, moment).utc();
  }

  /** Empty if the job has no due times. */
  static String untilNext(JobView job) {
    if (job.nextDue().isEmpty()) {
      return "";
    }
    return When.relative(Duration.ofMillis(job.now() - job.nextDue().getAsLong()));
  }

  static Address address(JobView job) {
    return new Address("/jobs").with("job", job.name());
  }

  static String schedule(JobView job) {
    return job.isService() ? "service" : "every " + job.every();
  }

  static Level level(JobView job) {
    return job.warns()
        ? Level.WARNING
        : job.status() == JobStatus.HEALTHY ? Level.WELL : Level.NOTICE;
  }

  /** Empty if nobody reports the run's end. */
  static String duration(JobRun run, long now) {
    long end = run.getState() == State.RUNNING ? now : run.getEnded();
    return end == 0 ? "" : Wording.age(Duration.ofMillis(end - run.getBegan()));
  }

  static List<Table.Action> actions(JobView job) {
    if (!job.job().getPaused()) {
      return List.of(
          action("Pause", job)
              .doing("Pause stops a service, and starts no further run of a cron job."));
    }
    return List.of(
        action("Resume", job).doing("Resume lets a paused job run again."),
        action("Remove", job)
            .losing(
                "This deletes the history of %s, with %s."
                    .formatted(job.name(), Wording.count(job.job().getRunsCount(), "run", "runs")),
                "It also ends the pause. If a host still asks for the job, it runs again."));
  }

  private static Table.Action action(String verb, JobView job) {
    return new Table.Action(
        verb, job.name(), Map.of("job", job.name(), "action", verb.toLowerCase(Locale.ROOT)));
  }
}
