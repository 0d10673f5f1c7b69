package io.ringdaemon.job;

import io.ringdaemon.command.Result;
import io.ringdaemon.internal.UnknownOutcomeException;
import io.ringdaemon.job.JobCodec.LeaderRequest;
import io.ringdaemon.member.LeaderCommands;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.table.Attempts;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;

/**
 * Sends a pause, resumption or removal to the leader until it is decided. Once an attempt may have
 * taken effect, later ones say so, and the leader refuses them if they {@linkplain
 * JobEdits#mayUndoOthers may undo another edit}. Confined to the loop.
 */
final class EditAttempts extends Attempts<Result<JobResult>> {
  private static final Duration PAUSE = Duration.ofMillis(250);

  private final World world;
  private final LeaderCommands<LeaderRequest, JobResult> commands;
  private final JobRequest edit;
  private final long digestBefore;
  private final long until; // elapsed nanoseconds
  private final CompletableFuture<JobResult> answer;

  /**
   * Prepares an edit.
   *
   * @param known the job as this node has it before the first attempt
   * @param answer see {@link JobMember#submit}
   */
  EditAttempts(
      World world,
      LeaderCommands<LeaderRequest, JobResult> commands,
      JobRequest edit,
      Job known,
      Duration wait,
      CompletableFuture<JobResult> answer) {
    super(world.loop(), commands::retryId);
    this.world = world;
    this.commands = commands;
    this.edit = edit;
    this.digestBefore = JobEdits.digest(known);
    this.until = world.nanoTime() + wait.toNanos();
    this.answer = answer;
  }

  void submit() {
    var _ = run().thenAccept(last -> report(last.answer().orElseThrow()));
  }

  @Override
  protected CompletionStage<Result<JobResult>> send(String id) {
    JobRequest sent = mayBeMade() ? edit.toBuilder().setDigestBefore(digestBefore).build() : edit;
    return answer.isDone()
        ? CompletableFuture.completedFuture(Result.refused("", "The client has gone"))
        : commands
            .submit(new LeaderRequest(sent), id, List.of(), "")
            .exceptionally(EditAttempts::failed);
  }

  private static Result<JobResult> failed(Throwable failure) {
    Throwable cause = Failures.unwrapped(failure);
    return cause instanceof TimeoutException || cause instanceof UnknownOutcomeException
        ? Result.unknown("", Failures.message(cause))
        : Result.refused("", Failures.message(cause));
  }

  @Override
  protected boolean isUnknown(Attempt<Result<JobResult>> attempt) {
    return attempt.answer().orElseThrow().outcome() == Result.Outcome.UNANSWERED;
  }

  @Override
  protected Optional<Duration> pauseAfter(Attempt<Result<JobResult>> attempt) {
    boolean isUndecided = attempt.answer().orElseThrow().effect().isEmpty();
    return Optional.of(PAUSE)
        .filter(any -> isUndecided && !answer.isDone() && until - world.nanoTime() > 0);
  }

  private void report(Result<JobResult> result) {
    Optional<JobResult> certain =
        result
            .effect()
            .filter(it -> !mayBeMade() || it.getDecision() == JobResult.Decision.GRANTED);
    if (certain.isPresent()) {
      answer.complete(certain.get());
    } else if (mayBeMade()) {
      String cause =
          result.cause() == Result.Cause.UNWRITABLE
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
