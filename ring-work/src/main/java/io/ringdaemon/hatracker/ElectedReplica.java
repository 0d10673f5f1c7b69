package io.ringdaemon.hatracker;

import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Hashes;
import java.nio.charset.StandardCharsets;

/**
 * An entry of {@link ElectedReplicas}: the latest election of a cluster, or its removal. Each one
 * has a later timestamp than what it replaces. Of two entries the later one wins, then a removal,
 * then {@link ReplicaDesc#ORDER}.
 *
 * @param id {@link ClusterId#key}
 */
public record ElectedReplica(String id, ReplicaDesc desc)
    implements EntryMap.Entry<ElectedReplica> {
  private static final int ENCODED = 48;
  private static final int MEMORY = 240;

  /** An election. {@code timestamp} is that of {@link EntryMap#timestampFor}. */
  static ElectedReplica elected(
      String id, String replica, long timestamp, long nowMillis, long changes) {
    long at = Math.max(nowMillis, timestamp * 1000);
    return new ElectedReplica(id, new ReplicaDesc(replica, at, 0, at, changes));
  }

  @Override
  public long timestamp() {
    return Math.max(desc.electedAt(), desc.deletedAt()) / 1000;
  }

  @Override
  public boolean isTombstone() {
    return desc.deletedAt() != 0;
  }

  @Override
  public ElectedReplica tombstone(long timestamp) {
    return new ElectedReplica(id, new ReplicaDesc("", 0, timestamp * 1000, 0, 0));
  }

  @Override
  public ElectedReplica join(ElectedReplica other, long latest) {
    int order =
        Long.compare(
            DateLimit.rank(other.timestamp(), latest), DateLimit.rank(timestamp(), latest));
    return (order == 0 ? ReplicaDesc.ORDER.compare(other.desc, desc) : order) > 0 ? other : this;
  }

  @Override
  public ElectedReplica corrected(long latest, long timestamp) {
    if (timestamp() <= latest) {
      return this;
    }
    return isTombstone()
        ? tombstone(timestamp)
        : elected(id, desc.replica(), timestamp, 0, desc.electedChanges());
  }

  @Override
  public long hash() {
    long hash = Hashes.fnv64((id + '\n' + desc.replica()).getBytes(StandardCharsets.UTF_8));
    for (long number :
        new long[] {desc.receivedAt(), desc.deletedAt(), desc.electedAt(), desc.electedChanges()}) {
      hash = Hashes.mixed(hash ^ number);
    }
    return hash;
  }

  @Override
  public int size() {
    return ENCODED + id.length() + desc.replica().length();
  }

  @Override
  public int memory() {
    return MEMORY + id.length() + desc.replica().length();
  }
}
