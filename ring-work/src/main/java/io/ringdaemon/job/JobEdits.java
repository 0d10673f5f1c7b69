package io.ringdaemon.job;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.EditStamp;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.table.internal.EditStamps;
import io.ringdaemon.table.internal.UndoneEdits;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.LongStream;

/** Pauses, resumptions and removals as the edits of a job that {@link UndoneEdits} protects. */
record JobEdits(Function<JobRequest, CompletionStage<JobResult>> send)
    implements UndoneEdits.Kind<Job> {
  static boolean isEdit(JobRequest request) {
    return request.getVerb() == Verb.PAUSE
        || request.getVerb() == Verb.RESUME
        || request.getVerb() == Verb.REMOVE;
  }

  /** Changes with each edit and each new run. */
  static long digest(Job job) {
    return LongStream.of(
            job.getPaused() ? 1 : 0,
            job.getPausedAt(),
            job.getResumed(),
            job.getRemoved() ? -job.getIndex() : job.getRuns(0).getEpoch())
        .reduce(0, (sum, part) -> Hashes.mixed(sum + part));
  }

  /**
   * Whether this repeats an edit, and could undo what somebody has done since its first attempt.
   */
  static boolean mayUndoOthers(Job job, JobRequest edit) {
    return edit.hasDigestBefore()
        && edit.getDigestBefore() != digest(job)
        && edit.getVerb() != verb(job);
  }

  /** On the leader: applies an edit, and stamps it. */
  static JobResult apply(Job job, JobRequest edit, NodeLife leader, long now) {
    boolean again = edit.getUndoneCount() > 0;
    List<EditStamp> before = again ? edit.getUndoneList() : job.getEditsList();
    if (again
        && (!EditStamps.include(before, job.getEditsList())
            || (edit.getVerb() == Verb.REMOVE && hasRunSince(job, before)))) {
      return JobRules.result(Decision.REFUSED, job, EditStamps.EDITED_SINCE);
    }
    JobResult.Builder result = JobRules.apply(job, edit, now, false).toBuilder();
    if (result.getDecision() == Decision.GRANTED) {
      result
          .getJobBuilder()
          .clearEdits()
          .addAllEdits(EditStamps.add(before, leader, Math.max(job.getIndex() + 1, now)));
    }
    return result.build();
  }

  /** Such a run would have created a removed job anew. */
  private static boolean hasRunSince(Job job, List<EditStamp> edits) {
    return !job.getRemoved() && job.getRuns(0).getEpoch() > EditStamps.latest(edits);
  }

  @Override
  public String title(Job job) {
    return "job " + job.getName();
  }

  @Override
  public List<EditStamp> stamps(Job job) {
    return job.getEditsList();
  }

  @Override
  public boolean isInEffect(Job edited, Job current) {
    if (edited.getRemoved()) {
      return current.getRemoved() || hasRunSince(current, stamps(edited));
    }
    // A removal that an early release has stored has no stamps.
    return edited.getPaused() == current.getPaused()
        || (current.getRemoved() && current.getEditsCount() == 0);
  }

  @Override
  public boolean mayHaveUnstampedEdit(Job edited, Job current) {
    return current.getResumed() > edited.getResumed() && !edited.getRemoved();
  }

  @Override
  public CompletionStage<Boolean> redo(Job edited) {
    return send.apply(
            JobRequest.newBuilder()
                .setName(edited.getName())
                .setVerb(verb(edited))
                .setActor(edited.getPausedBy())
                .addAllUndone(stamps(edited))
                .build())
        .handle((result, failure) -> failure == null && result.getDecision() == Decision.GRANTED);
  }

  private static Verb verb(Job edited) {
    if (edited.getRemoved()) {
      return Verb.REMOVE;
    }
    return edited.getPaused() ? Verb.PAUSE : Verb.RESUME;
  }

  @Override
  public String describe(Job edited) {
    return "ring-daemon jobs %s --%s"
        .formatted(edited.getName(), verb(edited).name().toLowerCase(Locale.ROOT));
  }
}
