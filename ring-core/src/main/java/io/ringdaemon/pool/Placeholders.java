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
 * counts, and keeps an older leader from giving out items under that name.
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

  /**
   * To an older leader this is a pool that is being removed, but whose only item is never released.
   * Its workers never expire, and leave no room for a real one even if somebody gives it a list.
   */
  private static Pool placeholder(PoolRecord.Builder head) {
    long forever = Duration.ofDays(36_500).toMillis();
    for (int i = 0; i < PoolLimits.MAX_WORKERS; i++) {
      head.addWorkers(
          PoolWorker.newBuilder()
              .setId(ABSENT_WORKER + "%02d".formatted(i))
              .setIncarnation("-")
              .setLease(forever));
    }
    return new Pool(head.setClosing(true).setCount(1).addHolders(1).addEpochs(1).build());
  }

  /** An older leader keeps these workers, whatever else it changes. */
  static boolean isPlaceholder(Pool pool) {
    return !pool.workers().isEmpty()
        && pool.workers().get(0).getLease() > IMPOSSIBLE_LEASE
        && pool.workers().get(0).getId().startsWith(ABSENT_WORKER);
  }
}
