package io.ringdaemon.pool;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.proto.PoolRecord;
import java.util.Comparator;

/**
 * An entry of a {@link PoolTable}. What a later leader by vote wrote wins, whatever the clocks say;
 * otherwise the later change.
 */
public record PoolEntry(Pool pool) implements EntryMap.Entry<PoolEntry> {
  private static final int ITEM_MEMORY = 200;
  private static final int OBJECT_MEMORY = 600;

  private static final Comparator<PoolEntry> ORDER =
      Comparator.<PoolEntry>comparingLong(it -> it.record().getTerm())
          .thenComparingLong(it -> it.record().getIndex())
          .thenComparingLong(
              it -> Hashes.fnv64(it.record().toBuilder().clearTimestamp().build().toByteArray()));

  private static PoolEntry of(PoolRecord.Builder record) {
    return new PoolEntry(new Pool(record.build()));
  }

  private PoolRecord record() {
    return pool.record();
  }

  @Override
  public String id() {
    return pool.name();
  }

  @Override
  public long timestamp() {
    return record().getTimestamp();
  }

  @Override
  public boolean isTombstone() {
    return pool.isRemoved();
  }

  @Override
  public PoolEntry tombstone(long timestamp) {
    return of(
        PoolRecord.newBuilder()
            .setName(id())
            .setRemoved(true)
            .setTerm(record().getTerm())
            .setIndex(pool.version() + 1)
            .setTimestamp(timestamp));
  }

  @Override
  public PoolEntry join(PoolEntry other, long latest) {
    if (isValid(latest) != other.isValid(latest)) {
      return isValid(latest) ? this : other;
    }
    PoolEntry winner = equals(other) || ORDER.compare(this, other) >= 0 ? this : other;
    long timestamp = Math.max(timestamp(), other.timestamp());
    return timestamp == winner.timestamp()
        ? winner
        : of(winner.record().toBuilder().setTimestamp(timestamp));
  }

  private boolean isValid(long latest) {
    return timestamp() <= latest
        && record().getTerm() <= latest
        && pool.version() / 1_000 <= latest;
  }

  @Override
  public PoolEntry corrected(long latest, long timestamp) {
    return isValid(latest)
        ? this
        : of(record().toBuilder().setTerm(0).setIndex(timestamp * 1_000).setTimestamp(timestamp));
  }

  @Override
  public long hash() {
    return pool.hash();
  }

  @Override
  public int size() {
    return record().getSerializedSize() + 4;
  }

  @Override
  public int memory() {
    return size()
        + ITEM_MEMORY * record().getHoldersCount()
        + OBJECT_MEMORY * (1 + pool.workers().size());
  }
}
