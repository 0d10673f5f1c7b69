package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.hooks.EventHooks;
import io.ringdaemon.job.JobStatus;
import io.ringdaemon.job.internal.RunReasons;
import io.ringdaemon.proto.JobEvent;
import io.ringdaemon.proto.JobRun;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import tools.jackson.databind.json.JsonMapper;

/** Finds the events in the status of a job, and describes them for hooks. */
final class JobEvents {
  private static final JsonMapper JSON = new JsonMapper();

  /** Each kind has an option with its hooks. */
  enum Kind {
    FAILURE,
    OVERDUE,
    RECOVERY;

    /** A job without an event so far counts as recovered. */
    static Kind of(String word) {
      return Stream.of(values()).filter(it -> it.word().equals(word)).findAny().orElse(RECOVERY);
    }

    String word() {
      return JobView.word(this);
    }

    String option() {
      return "on_" + word();
    }
  }

  private JobEvents() {}

  /** The event that hasn't been stored yet. */
  static Optional<Kind> due(JobView job) {
    Kind last = Kind.of(job.job().getReported());
    return Optional.of(current(job, last)).filter(kind -> kind != last);
  }

  /** Returns {@code last} where the status says nothing new. */
  private static Kind current(JobView job, Kind last) {
    // A failing service pauses between its attempts, so it is often overdue as well.
    if (job.overdue() && !(job.isService() && job.failing())) {
      return Kind.OVERDUE;
    }
    boolean awaitsResult = !job.isService() && job.running() && last == Kind.OVERDUE;
    if (job.job().getPaused() || job.unconfirmed() || awaitsResult) {
      return last;
    }
    if (job.warns()) {
      return Kind.FAILURE;
    }
    return job.status() == JobStatus.HEALTHY ? Kind.RECOVERY : last;
  }

  /** What is stored of an event. It lacks the standard error, which only operators may see. */
  static JobEvent of(JobView job, Kind kind) {
    JobRun run = kind == Kind.FAILURE ? job.decisive() : job.last();
    JobStatus status = kind == Kind.OVERDUE ? JobStatus.OVERDUE : job.status();
    JobRun.Builder kept =
        JobRun.newBuilder()
            .setEpoch(run.getEpoch())
            .setNode(run.getNode())
            .setState(run.getState());
    return JobEvent.newBuilder()
        .setId(job.job().getIndex())
        .setKind(kind.word())
        .setStatus(status.word())
        .setRun(run.hasExitCode() ? kept.setExitCode(run.getExitCode()) : kept)
        .setReason(status.reason(job.job(), job.now()).orElse(RunReasons.masked(run.getReason())))
        .setTime(job.now())
        .build();
  }

  /** The same for every attempt, on every leader. */
  static String id(JobView job, JobEvent event) {
    return job.name() + "/" + event.getId();
  }

  static EventHooks.Event described(JobView job, JobEvent event) {
    JobRun run = event.getRun();
    String reason = RunReasons.masked(event.getReason());
    String exitCode = run.hasExitCode() ? Integer.toString(run.getExitCode()) : "";
    String text =
        "Job %s: %s. Last run: %s on %s%s. %s"
            .formatted(
                job.name(),
                event.getStatus(),
                JobView.word(run.getState()),
                run.getNode(),
                exitCode.isEmpty() ? "" : ", exit code " + exitCode,
                reason)
            .strip();
    String ring = job.ring().name();
    return new EventHooks.Event(
        ring,
        "jobs." + Kind.of(event.getKind()).option(),
        text,
        Map.of(
            "JOB_EVENT", event.getKind(),
            "JOB_EVENT_ID", id(job, event),
            "JOB_NAME", job.name(),
            "JOB_STATUS", event.getStatus(),
            "JOB_HOST", run.getNode(),
            "JOB_EPOCH", Long.toString(run.getEpoch()),
            "JOB_EXIT_CODE", exitCode,
            "JOB_REASON", reason,
            "JOB_TEXT", text,
            "RING", ring),
        JSON.createObjectNode()
            .put("id", id(job, event))
            .put("event", "job_" + event.getKind())
            .put("ring", ring)
            .put("job", job.name())
            .put("status", event.getStatus())
            .put("host", run.getNode())
            .put("epoch", run.getEpoch())
            .put("exitCode", run.hasExitCode() ? Integer.valueOf(run.getExitCode()) : null)
            .put("reason", reason)
            .put("text", text)
            .put("time", Instant.ofEpochMilli(event.getTime()).toString()));
  }
}
