package io.ringdaemon.pool;

import com.google.protobuf.ByteString;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.proto.PoolPositions;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;

/**
 * What a worker is told. The leader names no items if the worker has them already. In a large pool
 * it only names their positions, and the worker's daemon looks up names and data. Pure.
 */
final class Answers {
  private Answers() {}

  /** {@code pool} must be a version that the voters have stored. */
  static PoolResult of(Policy policy, Pool pool, PoolRenewal renewal) {
    Optional<PoolWorker> worker = pool.incarnationOf(renewal.getWorker());
    if (worker.isEmpty() || WorkerState.of(worker.get()) == WorkerState.EVICTED) {
      return policy
          .refusalWhileMissing(pool.name())
          .filter(any -> pool.isRemoved())
          .orElse(Decisions.ENDED);
    }
    Map<String, Grant> grants = pool.grantsOf(worker.get().getId());
    PoolResult.Builder answer =
        PoolResult.newBuilder()
            .setDecision(Decision.DONE)
            .setVersion(pool.version())
            .setLease(worker.get().getLease())
            .setDigest(digest(grants));
    if (policy.omitsKnownItems() && answer.getDigest() == renewal.getKnown()) {
      answer.setUnchanged(true);
    } else if (pool.isLarge()) {
      answer.setPositions(positions(pool.record(), pool.workers().indexOf(worker.get()) + 1));
    } else {
      grants.forEach((item, grant) -> put(answer, item, grant.epoch(), grant.recalled()));
    }
    return answer.build();
  }

  /** The entry of a large pool arrives by gossip, so the answer to an edit only has to name it. */
  static PoolResult outlined(PoolResult answer) {
    PoolRecord entry = answer.getPool();
    PoolRecord.Builder outline =
        PoolRecord.newBuilder()
            .setName(entry.getName())
            .setIndex(entry.getIndex())
            .setListed(entry.getListed())
            .setSettings(entry.getSettings())
            .addAllWorkers(entry.getWorkersList());
    return answer.getLarge() ? answer.toBuilder().setPool(outline).build() : answer;
  }

  /**
   * Never 0. It needn't cover the data, because a change that concerns the work means another
   * epoch.
   */
  private static long digest(Map<String, Grant> grants) {
    long sum = 0;
    for (Map.Entry<String, Grant> entry : grants.entrySet()) {
      Grant grant = entry.getValue();
      sum +=
          Hashes.mixed(
              Hashes.mixed(2 * grant.epoch() + (grant.recalled() ? 1 : 0))
                  + entry.getKey().hashCode());
    }
    return sum | 1;
  }

  private static void put(PoolResult.Builder answer, String item, long epoch, boolean recalled) {
    if (recalled) {
      answer.putRelease(item, epoch);
    } else {
      answer.putHold(item, epoch);
    }
  }

  private static PoolPositions positions(PoolRecord pool, int holder) {
    PoolPositions.Builder positions =
        PoolPositions.newBuilder()
            .addAllPieces(pool.getPiecesList())
            .addAllUnlistedPieces(pool.getUnlistedPiecesList());
    BitSet inPool = BitSet.valueOf(pool.getRecalled().asReadOnlyByteBuffer());
    BitSet recalled = new BitSet();
    for (int i = 0; i < pool.getHoldersCount(); i++) {
      if (pool.getHolders(i) == holder) {
        recalled.set(positions.getPositionsCount(), inPool.get(i));
        positions.addPositions(i).addEpochs(pool.getEpochs(i));
      }
    }
    return positions.setRecalled(ByteString.copyFrom(recalled.toByteArray())).build();
  }

  /**
   * Replaces the positions of an answer by names and data. Empty if they don't fit {@code items}.
   */
  static Optional<PoolResult> named(PoolResult answer, Items items) {
    PoolPositions positions = answer.getPositions();
    if (positions.getEpochsCount() != positions.getPositionsCount()
        || positions.getPositionsList().stream().anyMatch(it -> it < 0 || it >= items.size())) {
      return Optional.empty();
    }
    PoolResult.Builder named = answer.toBuilder().clearPositions();
    BitSet recalled = BitSet.valueOf(positions.getRecalled().asReadOnlyByteBuffer());
    for (int i = 0; i < positions.getPositionsCount(); i++) {
      String item = items.at(positions.getPositions(i));
      put(named, item, positions.getEpochs(i), recalled.get(i));
      if (!recalled.get(i) && !items.listed().data(item).isEmpty()) {
        named.putData(item, items.listed().data(item));
      }
    }
    return Optional.of(named.build());
  }
}
