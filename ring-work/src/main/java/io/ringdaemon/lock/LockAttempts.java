package io.ringdaemon.lock;

import io.ringdaemon.command.Result;
import io.ringdaemon.member.LeaderCommands;
import io.ringdaemon.table.Attempts;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.Backoff;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;

/**
 * Sends a command to the leader while there is none, or its answer is missing. Confined to the
 * loop.
 */
final class LockAttempts extends Attempts<Result<LockResult>> {
  /** How long commands wait for a leader; as in Consul. */
  private static final Duration HOLD = Duration.ofSeconds(7);

  /**
   * How long a new session waits for a leader that is slow to answer. Clients such as {@code consul
   * lock} give up if it fails, and creating it again does no harm.
   */
  private static final Duration SESSION_HOLD = Duration.ofSeconds(30);

  private static final Duration FIRST_PAUSE = Duration.ofMillis(100);

  private static final Duration MAX_PAUSE = Duration.ofMillis(400);

  private final World world;
  private final LeaderCommands<LockCommand, LockResult> commands;
  private final LockCommand command;
  private final String actor;
  private final long began;
  private final Backoff pauses;

  LockAttempts(
      World world,
      LeaderCommands<LockCommand, LockResult> commands,
      LockCommand command,
      String actor) {
    super(world.loop(), commands::retryId);
    this.world = world;
    this.commands = commands;
    this.command = command;
    this.actor = actor;
    this.began = world.nanoTime();
    this.pauses = new Backoff(world.chance(), FIRST_PAUSE, MAX_PAUSE);
  }

  /** See {@link LockMember#submit}. */
  CompletionStage<Result<LockResult>> submit() {
    boolean writes =
        !(command instanceof LockCommand.Transaction transaction) || transaction.writes();
    return run()
        .thenApply(last -> writes && isRefused(last) ? firstUnknown().orElse(last) : last)
        .thenCompose(last ->
            last.answer()
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> CompletableFuture.failedFuture(last.failure().orElseThrow())));
  }

  @Override
  protected CompletionStage<Result<LockResult>> send(String id) {
    return commands.submit(command, id, List.of(), actor);
  }

  @Override
  protected boolean sendsAlike() {
    return true;
  }

  @Override
  protected boolean isUnknown(Attempt<Result<LockResult>> attempt) {
    return attempt.failure().filter(TimeoutException.class::isInstance).isPresent();
  }

  private static boolean isRefused(Attempt<Result<LockResult>> attempt) {
    return attempt.answer().filter(it -> it.outcome() == Result.Outcome.REFUSED).isPresent();
  }

  @Override
  protected Optional<Duration> pauseAfter(Attempt<Result<LockResult>> attempt) {
    Duration hold =
        isUnknown(attempt) && command instanceof LockCommand.CreateSession ? SESSION_HOLD : HOLD;
    long left = began + hold.toNanos() - world.nanoTime();
    return left > 0 && (isUnknown(attempt) || isRefused(attempt))
        ? Optional.of(Duration.ofNanos(Math.min(left, pauses.next().toNanos())))
        : Optional.empty();
  }
}
