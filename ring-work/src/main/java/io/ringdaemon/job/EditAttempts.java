package io.ringdaemon.job;

import io.ringdaemon.command.Result;
import io.ringdaemon.internal.UnknownOutcomeException;
import io.ringdaemon.job.JobCodec.LeaderRequest;
import io.ringdaemon.member.LeaderCommands;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.table.DiskWait;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;

/**
 * Sends a pause, resumption or removal to the leader until it is decided. Once an attempt may have
 * taken effect, later ones say so, and the leader refuses them if they {@linkplain
 * JobEdits#mayUndoOthers may undo another edit}. Confined to the loop.
 *
 * @param digestBefore of the job as this node has it before the first attempt
 * @param until elapsed nanoseconds
 * @param answer see {@link JobMember#submit}
 */
record EditAttempts(
    World world,
    LeaderCommands<LeaderRequest, JobResult> commands,
    long digestBefore,
    long until,
    CompletableFuture<JobResult> answer) {
  private static final Duration PAUSE = Duration.ofMillis(250);

  void send(JobRequest edit) {
    send(edit, commands.retryId());
  }

  private void send(JobRequest edit, String id) {
    if (!answer.isDone()) {
      var unused =
          commands
              .submit(new LeaderRequest(edit), id, List.of(), "")
              .exceptionally(EditAttempts::failed)
              .thenAccept(result -> onResult(edit, id, result));
    }
  }

  private static Result<JobResult> failed(Throwable failure) {
    Throwable cause = Failures.unwrapped(failure);
    return cause instanceof TimeoutException || cause instanceof UnknownOutcomeException
        ? Result.unknown("", Failures.message(cause))
        : Result.refused("", Failures.message(cause));
  }

  private void onResult(JobRequest edit, String id, Result<JobResult> result) {
    boolean mayBeMade = edit.hasDigestBefore() || result.outcome() == Result.Outcome.UNANSWERED;
    if (result
        .effect()
        .filter(it -> !mayBeMade || it.getDecision() == JobResult.Decision.GRANTED)
        .isPresent()) {
      answer.complete(result.effect().orElseThrow());
    } else if (result.effect().isEmpty() && until - world.nanoTime() > 0) {
      JobRequest next = mayBeMade ? edit.toBuilder().setDigestBefore(digestBefore).build() : edit;
      // The first repeat has the same ID, so that its leader refuses the original if that is late.
      String nextId = mayBeMade && !edit.hasDigestBefore() ? id : commands.retryId();
      world.loop().after(PAUSE, () -> send(next, nextId));
    } else if (mayBeMade) {
      String cause =
          result.outcome() == Result.Outcome.REFUSED && result.why().startsWith(DiskWait.UNWRITABLE)
              ? result.why()
              : "The answer of the leader or the store is missing";
      String why = Result.unknown("", cause).why();
      answer.completeExceptionally(
          new TimeoutException(why).initCause(new UnknownOutcomeException(why)));
    } else {
      answer.completeExceptionally(new TimeoutException(result.why()));
    }
  }
}
