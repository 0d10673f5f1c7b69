package io.ringdaemon.pool;

import io.ringdaemon.command.Result;
import io.ringdaemon.member.LeaderCommands;
import io.ringdaemon.pool.PoolCodec.LeaderRequest;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.table.Attempts;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Sends one request to the leader until there is a decision, the time is up, or its client has
 * gone.
 *
 * <p>If an attempt of an edit may have taken effect, another follows only if the leader can
 * recognize it by its {@link Receipts}. Unless that one succeeds, the outcome stays unknown.
 * Confined to the loop.
 */
final class PoolAttempts extends Attempts<PoolResult> {
  static final Duration PAUSE = Duration.ofMillis(250);

  private static final PoolResult UNKNOWN =
      Decisions.of(
              Decision.WAIT,
              "The leader's answer is missing, so the change may or may not be made. Check before you repeat it.")
          .toBuilder()
          .setUnknown(true)
          .build();

  private final LeaderCommands<LeaderRequest, PoolResult> commands;
  private final BooleanSupplier givesUp;
  private final long receiptsBefore;
  private final PoolRequest request;

  /** {@code known}: the pool as this node has it before the first attempt. */
  PoolAttempts(
      World world,
      LeaderCommands<LeaderRequest, PoolResult> commands,
      Pool known,
      BooleanSupplier givesUp,
      PoolRequest request) {
    super(world.loop(), commands::retryId);
    this.commands = commands;
    this.givesUp = givesUp;
    this.receiptsBefore = Receipts.digest(known);
    this.request = request;
  }

  /** Never fails. */
  CompletionStage<PoolResult> submit() {
    return run()
        .thenApply(last -> last.answer().orElseThrow())
        .thenApply(it -> mayBeMade() && it.getDecision() != Decision.DONE ? unknownAfter(it) : it);
  }

  @Override
  protected CompletionStage<PoolResult> send(String id) {
    return once(
        commands,
        mayBeMade() ? request.toBuilder().setReceiptsBefore(receiptsBefore).build() : request,
        id);
  }

  @Override
  protected boolean isUnknown(Attempt<PoolResult> attempt) {
    return attempt.answer().orElseThrow().getUnknown();
  }

  @Override
  protected Optional<Duration> pauseAfter(Attempt<PoolResult> attempt) {
    boolean isLast =
        attempt.answer().orElseThrow().getDecision() != Decision.WAIT
            || givesUp.getAsBoolean()
            || (mayBeMade() && request.getEditId() == 0);
    return isLast ? Optional.empty() : Optional.of(PAUSE);
  }

  private static PoolResult unknownAfter(PoolResult last) {
    return Result.Cause.parse(last.getReason()) == Result.Cause.UNWRITABLE && !last.getUnknown()
        ? UNKNOWN.toBuilder()
            .setReason(
                last.getReason()
                    + " The change may or may not be made. Check before you repeat it.")
            .build()
        : UNKNOWN;
  }

  /** A single attempt, which never fails. {@code id} is empty for a new one. */
  static CompletionStage<PoolResult> once(
      LeaderCommands<LeaderRequest, PoolResult> commands, PoolRequest request, String id) {
    LeaderRequest command = new LeaderRequest(request);
    return commands
        .submit(command, id, List.of(), "")
        .handle((result, failure) -> {
          if (!command.isRepeatable()
              && (failure != null || result.outcome() == Result.Outcome.UNANSWERED)) {
            return UNKNOWN;
          }
          return failure == null
              ? result.effect().orElseGet(() -> Decisions.undecided(result.why()))
              : Decisions.undecided(Failures.message(failure));
        });
  }
}
