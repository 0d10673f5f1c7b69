package io.ringdaemon.gossip.sim;

import io.ringdaemon.election.EpochStore;
import io.ringdaemon.job.JobCodec;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.lifecycle.SavedInstance;
import io.ringdaemon.lifecycle.TokenStore;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.lock.internal.RevisionCodec;
import io.ringdaemon.lock.internal.Revisions;
import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.pool.PoolCodec;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.PoolTable;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.internal.ClockStore;
import io.ringdaemon.token.Tokens;
import io.ringdaemon.vote.VoteStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** What a node keeps of its tokens, its epoch and its cluster, and what survives its death. */
public final class Disk {
  private static final RevisionCodec<LockTable> LOCKS =
      new RevisionCodec<>(LockTableCodec.INSTANCE);

  private Optional<Tokens> tokens = Optional.empty();
  private ReadOnly readOnly = ReadOnly.NEVER;
  private Optional<ClockStore.Saved> clock = Optional.empty();
  private OptionalLong epoch = OptionalLong.empty();
  private Optional<String> cluster = Optional.empty();
  private Optional<VoteStore.Saved> vote = Optional.empty();
  final SimTableFile<JobTable> jobs =
      new SimTableFile<>(JobCodec::encodeCopy, JobCodec::decodeCopy);
  final SimTableFile<Revisions<LockTable>> locks =
      new SimTableFile<>(LOCKS::encodeCopy, LOCKS::decodeCopy);
  private final Map<String, SimTableFile<PoolTable>> pools = new TreeMap<>();
  private final Set<String> peers = new TreeSet<>();
  private boolean broken;
  private boolean refusesTables;
  private boolean refusesVotes;
  private boolean lost;
  private Loop host;
  private Duration fsync = Duration.ZERO;
  private long busyUntil;
  private int unfinished;

  /** Each write takes two of these from now on, and waits for the writes before it. */
  void slow(Duration perFsync) {
    fsync = perFsync;
  }

  /** The process that writes from now on. Its unfinished writes are lost with it. */
  void mount(Loop loop) {
    host = loop;
    busyUntil = 0;
    unfinished = 0;
  }

  /** Writing fails from now on. */
  public void breakDown() {
    broken = true;
  }

  /** Whether writing jobs and pools fails, as on a disk with room only for small files. */
  void refuseTables(boolean refuses) {
    refusesTables = refuses;
  }

  /** The same for the file with the vote and the list of voters. */
  void refuseVotes(boolean refuses) {
    refusesVotes = refuses;
  }

  /** Writing works again. */
  public void mend() {
    broken = false;
  }

  /** A new one in its place. */
  public void lose() {
    tokens = Optional.empty();
    readOnly = ReadOnly.NEVER;
    clock = Optional.empty();
    epoch = OptionalLong.empty();
    cluster = Optional.empty();
    peers.clear();
    broken = false;
    lost = true;
    tables().forEach(SimTableFile::lose);
    vote = Optional.empty();
  }

  /** As if an earlier life had left these. */
  public void put(Tokens tokens) {
    this.tokens = Optional.of(tokens);
  }

  public Optional<Tokens> tokens() {
    return tokens;
  }

  public OptionalLong epoch() {
    return epoch;
  }

  Optional<VoteStore.Saved> vote() {
    return vote;
  }

  /** Those of the pool of {@link SimPool}. */
  List<String> items() {
    return pools("pools")
        .copy
        .map(copy -> copy.table().pool(SimPool.POOL).items())
        .orElse(List.of());
  }

  public boolean broken() {
    return broken;
  }

  /** Whether it was ever replaced by a new one: then the ring may remember other tokens. */
  boolean lost() {
    return lost;
  }

  /** See {@code ClusterMembership.record}. */
  Optional<String> cluster() {
    return cluster;
  }

  void cluster(Optional<String> record) {
    cluster = record;
  }

  /** The names of the peers that were met and haven't left. */
  Set<String> peers() {
    return peers;
  }

  private CompletionStage<Void> write(Runnable change) {
    if (fsync.isZero() && unfinished == 0) {
      return writeNow(change);
    }
    busyUntil = Math.max(busyUntil, host.nanoTime()) + 2 * fsync.toNanos();
    CompletableFuture<Void> flushed = new CompletableFuture<>();
    unfinished++;
    host.after(
        Duration.ofNanos(busyUntil - host.nanoTime()),
        () -> {
          unfinished--;
          flushed.complete(null);
        });
    return flushed.thenCompose(now -> writeNow(change));
  }

  private CompletionStage<Void> writeNow(Runnable change) {
    if (broken) {
      return CompletableFuture.failedFuture(new IOException("disk full"));
    }
    change.run();
    return CompletableFuture.completedFuture(null);
  }

  public TokenStore tokenStore() {
    return new TokenStore() {
      @Override
      public CompletionStage<Optional<SavedInstance>> load() {
        return CompletableFuture.completedFuture(
            tokens.map(saved -> new SavedInstance(saved, readOnly)));
      }

      @Override
      public CompletionStage<Void> save(SavedInstance saved) {
        return write(() -> {
          tokens = Optional.of(saved.tokens());
          readOnly = saved.readOnly();
        });
      }
    };
  }

  ClockStore clockStore() {
    return new ClockStore(clock, saved -> writeNow(() -> clock = Optional.of(saved)));
  }

  public EpochStore epochStore() {
    return new EpochStore() {
      @Override
      public CompletionStage<OptionalLong> load() {
        return CompletableFuture.completedFuture(epoch);
      }

      @Override
      public CompletionStage<Void> save(long saved) {
        return write(() -> epoch = OptionalLong.of(saved));
      }
    };
  }

  VoteStore voteStore(Loop loop) {
    return new VoteStore() {
      @Override
      public CompletionStage<Optional<Saved>> load() {
        return CompletableFuture.completedFuture(vote);
      }

      // Takes time, so that a node can die before it.
      @Override
      public CompletionStage<Void> save(Saved saved) {
        if (refusesVotes) {
          return CompletableFuture.failedFuture(new IOException("permission denied"));
        }
        CompletableFuture<Void> later = new CompletableFuture<>();
        loop.after(Duration.ofMillis(5), () -> later.complete(null));
        return later.thenCompose(now -> write(() -> vote = Optional.of(saved)));
      }
    };
  }

  TableDisk<JobTable> jobDisk() {
    return jobs.open(host, this::writeTable);
  }

  TableDisk<Revisions<LockTable>> lockDisk() {
    return locks.open(host, this::writeTable);
  }

  TableDisk<PoolTable> poolDisk(String table) {
    return pools(table).open(host, this::writeTable);
  }

  /** Whether all saved tables of pools have every change that this node has confirmed. */
  boolean hasCompletePools() {
    return PoolKind.POOL.tables().stream()
        .allMatch(table -> pools(table).copy.filter(TableDisk.Copy::complete).isPresent());
  }

  SimTableFile<PoolTable> pools(String table) {
    return pools.computeIfAbsent(
        table, any -> new SimTableFile<>(PoolCodec::encodeCopy, PoolCodec::decodeCopy));
  }

  List<SimTableFile<?>> tables() {
    return Stream.<SimTableFile<?>>concat(Stream.of(jobs, locks), pools.values().stream()).toList();
  }

  private CompletionStage<Void> writeTable(Runnable change) {
    return refusesTables
        ? CompletableFuture.failedFuture(new IOException("disk full"))
        : write(change);
  }

  /** Makes {@code other} the disk of a cloned machine. */
  void copyTo(Disk other) {
    other.vote = vote;
    other.epoch = epoch;
    other.cluster = cluster;
  }
}
