package io.ringdaemon.gossip.sim;

import io.ringdaemon.election.EpochStore;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.lifecycle.SavedInstance;
import io.ringdaemon.lifecycle.TokenStore;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.internal.Revisions;
import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.PoolTable;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.internal.ClockStore;
import io.ringdaemon.token.Tokens;
import io.ringdaemon.vote.VoteStore;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** What a node keeps of its tokens, its epoch and its cluster, and what survives its death. */
public final class Disk {
  private Optional<Tokens> tokens = Optional.empty();
  private ReadOnly readOnly = ReadOnly.NEVER;
  private Optional<ClockStore.Saved> clock = Optional.empty();
  private OptionalLong epoch = OptionalLong.empty();
  private Optional<String> cluster = Optional.empty();
  private Optional<VoteStore.Saved> vote = Optional.empty();
  private Optional<TableDisk.Copy<JobTable>> jobs = Optional.empty();
  private final Map<String, TableDisk.Copy<PoolTable>> pools = new HashMap<>();
  private Optional<TableDisk.Copy<Revisions<LockTable>>> locks = Optional.empty();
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
    jobs = Optional.empty();
    locks = Optional.empty();
    pools.clear();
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
    return Optional.ofNullable(pools.get("pools"))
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
        return write(
            () -> {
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

      /** Takes time, so that a node can die before it. */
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
    return tableDisk(jobs, copy -> jobs = Optional.of(copy));
  }

  TableDisk<Revisions<LockTable>> lockDisk() {
    return tableDisk(locks, copy -> locks = Optional.of(copy));
  }

  TableDisk<PoolTable> poolDisk(String table) {
    return tableDisk(Optional.ofNullable(pools.get(table)), copy -> pools.put(table, copy));
  }

  /** Whether all saved tables of pools have every change that this node has confirmed. */
  boolean hasCompletePools() {
    return PoolKind.POOL.tables().stream()
        .allMatch(table -> pools.containsKey(table) && pools.get(table).complete());
  }

  private <V> TableDisk<V> tableDisk(
      Optional<TableDisk.Copy<V>> atStart, Consumer<TableDisk.Copy<V>> replace) {
    return new TableDisk<>() {
      @Override
      public Optional<Copy<V>> atStart() {
        return atStart;
      }

      @Override
      public void save(Copy<V> copy) {
        var unused = flush(copy);
      }

      @Override
      public CompletionStage<Void> flush(Copy<V> copy) {
        return refusesTables
            ? CompletableFuture.failedFuture(new IOException("disk full"))
            : write(() -> replace.accept(copy));
      }
    };
  }

  /** Makes {@code other} the disk of a cloned machine. */
  void copyTo(Disk other) {
    other.vote = vote;
    other.epoch = epoch;
    other.cluster = cluster;
  }
}
