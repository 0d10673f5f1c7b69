package io.ringdaemon.snapshot.internal;

import io.ringdaemon.command.Result;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.proto.SnapshotRequest;
import io.ringdaemon.proto.SnapshotResult;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The transfers of one table that are under way on this node. It takes their steps in order, and
 * answers a repeated step without executing it again. A refused result tells the client to begin a
 * new transfer.
 *
 * <p>Confined to the loop. <b>Bounds:</b> {@link #MAX_TRANSFERS}, each until it has had no step for
 * {@link #MAX_IDLE}.
 */
final class Transfers<V> {
  private static final int MAX_TRANSFERS = 2;
  private static final Duration MAX_IDLE = Duration.ofSeconds(15);

  /** A transfer with its latest step. {@code askedAt}: elapsed nanoseconds. */
  private record Open<V>(
      CompletionStage<Transfer<V>> transfer,
      int step,
      CompletionStage<SnapshotResult> answer,
      long askedAt) {}

  private final World world;
  private final SnapshotTable<V> table;
  private final Map<Long, Open<V>> open = new HashMap<>();

  Transfers(World world, SnapshotTable<V> table) {
    this.world = world;
    this.table = table;
  }

  /** Never fails. */
  CompletionStage<Result<SnapshotResult>> next(SnapshotRequest step) {
    long id = step.getTransfer();
    if (step.getStep() == 0 && !open.containsKey(id)) {
      if (open.size() >= MAX_TRANSFERS) {
        return refused("other snapshots are being saved or restored");
      }
      begin(id, step.getAction());
    }
    Open<V> before = open.get(id);
    if (before == null || (step.getStep() != before.step && step.getStep() != before.step + 1)) {
      return refused("the leader has changed, or the last step was too long ago");
    }
    CompletionStage<SnapshotResult> answer =
        step.getStep() == before.step
            ? before.answer
            : before.answer.thenCompose(done -> before.transfer).thenCompose(it -> it.next(step));
    open.put(id, new Open<>(before.transfer, step.getStep(), answer, world.nanoTime()));
    return answer.handle((result, failure) -> {
      if (failure != null
          || (step.getAction() == SnapshotRequest.Action.READ
              ? !result.getMore()
              : step.getLast())) {
        open.remove(id);
      }
      return failure == null ? Result.done("", result) : failed(Failures.unwrapped(failure));
    });
  }

  private void begin(long id, SnapshotRequest.Action action) {
    open.put(
        id,
        new Open<>(
            table.committed().thenApply(version -> new Transfer<>(world, table, action, version)),
            -1,
            CompletableFuture.completedFuture(SnapshotResult.getDefaultInstance()),
            world.nanoTime()));
    dropWhenIdle(id);
  }

  private void dropWhenIdle(long id) {
    Open<V> transfer = open.get(id);
    Duration left =
        transfer == null ? Duration.ZERO : MAX_IDLE.minusNanos(world.nanoTime() - transfer.askedAt);
    if (left.toMillis() > 0) {
      world.loop().after(left, () -> dropWhenIdle(id));
    } else {
      open.remove(id);
    }
  }

  private static CompletionStage<Result<SnapshotResult>> refused(String why) {
    return CompletableFuture.completedFuture(Result.refused("", why));
  }

  private static Result<SnapshotResult> failed(Throwable cause) {
    String why = Failures.message(cause);
    if (cause instanceof MalformedValueException) {
      why = "The snapshot has an entry that this release can't read: " + why + ".";
    } else if (!(cause instanceof SnapshotRefusedException)) {
      return Result.refused("", why);
    }
    return Result.done("", SnapshotResult.newBuilder().setRefusal(why).build());
  }
}
