package io.ringdaemon.daemon.runtime;

import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.election.LeaderRecordCodec;
import io.ringdaemon.job.JobCodec;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.pool.PoolCodec;
import io.ringdaemon.pool.PoolTable;
import java.util.List;

/**
 * One of the values that make up a ring. Gossip, the data directory, {@code store: multi} and
 * {@code migrate} read these lists, so that none of them leaves a value behind.
 *
 * @param name follows the ring's key, and for a table the ring's name in the name of its file
 */
public record RingValue<V extends Mergeable<V>>(String name, Codec<V> codec) {
  public static final RingValue<RingDesc> INSTANCES = new RingValue<>("", RingCodec.INSTANCE);
  public static final RingValue<LeaderRecord> LEADER =
      new RingValue<>("leader", LeaderRecordCodec.INSTANCE);
  public static final RingValue<LockTable> LOCKS =
      new RingValue<>("locks", LockTableCodec.INSTANCE);
  public static final RingValue<JobTable> JOBS = new RingValue<>("jobs", JobCodec.INSTANCE);

  /** The jobs as entries in etcd or Consul. They are copied as one value, like {@link #JOBS}. */
  public static final RingValue<JobTable> JOB_ENTRIES =
      new RingValue<>(JobMember.ENTRIES, JobCodec.INSTANCE);

  /** Pools and elections can't be mirrored or copied, so they are in none of the lists. */
  public static final RingValue<PoolTable> POOLS = new RingValue<>("pools", PoolCodec.INSTANCE);

  public static final RingValue<PoolTable> ELECTIONS =
      new RingValue<>("elections", PoolCodec.INSTANCE);

  public static final List<RingValue<?>> ALL = List.of(INSTANCES, LEADER, LOCKS, JOBS);

  /** Running daemons write their instances and the leader again, but not these. */
  public static final List<RingValue<?>> TABLES = ALL.subList(2, ALL.size());

  public Key<V> key(String ringKey) {
    return new Key<>(name.isEmpty() ? ringKey : ringKey + "/" + name, codec);
  }

  /** The name of a table's file in the data directory. */
  public String file(String ring) {
    return ring + "." + name;
  }
}
