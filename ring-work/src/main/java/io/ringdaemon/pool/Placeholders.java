package io.ringdaemon.pool;

import io.ringdaemon.command.Result;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.table.SharedTable;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The entry that stands for a large pool in the table of pools. It says that the pool's own entry
 * counts. Its form is stored: a pool that is being removed, with a worker that no request could
 * add.
 */
final class Placeholders {
  /** The ID of a placeholder's workers begins with this. */
  private static final String ABSENT_WORKER = "needs a newer release ";

  /** No request can ask for so long a lease. */
  private static final long IMPOSSIBLE_LEASE = Duration.ofMinutes(12).toMillis();

  private Placeholders() {}

  /**
   * Stores the placeholder of an entry that has been stored. Each leader does that once, because
   * one that it has found may exist on too few voters. The result is false if the pool has changed
   * in the main table since the version {@code before}.
   */
  static CompletionStage<Result<Boolean>> store(StoredTable main, Pool before, Pool entry) {
    return main.shared()
        .applyTo(
            entry.name(),
            state -> {
              Pool stored = state.table().pool(entry.name());
              if (isPlaceholder(stored)
                  ? stored.record().getTerm() >= state.votedEpoch()
                  : !stored.isSameVersion(before)) {
                return SharedTable.Outcome.unchanged(isPlaceholder(stored), state);
              }
              PoolRecord.Builder head =
                  stored.next(state.votedEpoch(), entry.version(), entry.record().getTimestamp());
              return StoredTable.writing(List.of(placeholder(head)), true, state);
            });
  }

  private static Pool placeholder(PoolRecord.Builder head) {
    long forever = Duration.ofDays(36_500).toMillis();
    head.addWorkers(
        PoolWorker.newBuilder().setId(ABSENT_WORKER + "00").setIncarnation("-").setLease(forever));
    return new Pool(head.setClosing(true).setCount(1).addHolders(1).addEpochs(1).build());
  }

  /** Only the first worker counts, because releases up to 0.11.0 have stored a hundred. */
  static boolean isPlaceholder(Pool pool) {
    return !pool.workers().isEmpty()
        && pool.workers().getFirst().getLease() > IMPOSSIBLE_LEASE
        && pool.workers().getFirst().getId().startsWith(ABSENT_WORKER);
  }
}
