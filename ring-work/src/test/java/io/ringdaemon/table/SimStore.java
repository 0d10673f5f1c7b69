package io.ringdaemon.table;

import io.ringdaemon.election.LeaderLock;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.table.internal.SealedValues;
import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.table.internal.TableBackend.Value;
import io.ringdaemon.table.internal.TableHead;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * etcd or Consul in virtual time: keys, one lock, and transactions that check both, within the
 * limits of Consul. A request that has timed out may still take effect.
 */
public final class SimStore {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration POLL = Duration.ofMillis(250);
  private static final long TTL = TableBackend.LOCK_TIME.toNanos();
  private static final long MARGIN = Duration.ofMillis(500).toNanos();

  /** Nodes whose requests, answers and watches are lost. */
  public final Set<String> cut = new HashSet<>();

  /** Nodes whose requests take effect, but get no answer. */
  public final Set<String> deaf = new HashSet<>();

  /** Nodes whose transactions are refused. */
  public final Set<String> refused = new HashSet<>();

  /** The tables for which a leader has reported a restore. */
  public final List<String> restores = new ArrayList<>();

  public final List<String> damages = new ArrayList<>();
  public final List<String> losses = new ArrayList<>();

  /** How long a node's requests take to the store, and its answers back. */
  public Function<String, Duration> delay = node -> Duration.ofMillis(2);

  public boolean down;
  public int transactions;
  public long bytesRead;
  public long bytesWritten;
  public int lists;

  private final VirtualTime time;
  private final TreeMap<String, Value> values = new TreeMap<>();
  private final List<Runnable> watches = new ArrayList<>();
  private long revision;
  private Object holder; // of the lock
  private long renewedAt;

  public SimStore(VirtualTime time) {
    this.time = time;
  }

  public Map<String, Value> snapshot() {
    return Map.copyOf(values);
  }

  /** Revisions go back too, unless they are {@code raised}. */
  public void restore(Map<String, Value> snapshot, boolean raised) {
    values.clear();
    values.putAll(snapshot);
    revision =
        raised ? 2 * revision : values.values().stream().mapToLong(Value::revision).max().orElse(0);
    notifyWatches();
  }

  /** What another program writes. */
  public void put(String key, Optional<byte[]> value) {
    revision++;
    value.ifPresentOrElse(it -> values.put(key, new Value(it, revision)), () -> values.remove(key));
    notifyWatches();
  }

  /** Without bytes if the key doesn't exist. */
  public Value value(String key) {
    return values.getOrDefault(key, new Value(new byte[0], 0));
  }

  public TableHead head(String table) {
    Value value = values.get(TableHead.key(table).name());
    return value == null ? TableHead.NONE : TableHead.CODEC.decode(value.bytes());
  }

  /** Its holder isn't told, as when etcd revokes a lease. */
  public void endLock() {
    holder = null;
  }

  private Object holder() {
    return time.nanoTime() - renewedAt > TTL ? null : holder;
  }

  private void notifyWatches() {
    List.copyOf(watches).forEach(Runnable::run);
  }

  public Client connect(String name, VirtualTime.Node loop) {
    return new Client(name, loop);
  }

  /** One process's connection. */
  @SuppressWarnings("ReferenceEquality") // each hold of the lock is an object of its own
  public final class Client implements TableBackend, LeaderLock {
    private final String name;
    private final VirtualTime.Node loop;
    private CompletableFuture<Void> hold; // null unless it asks for the lock or has it
    private long heldUntil;

    private Client(String name, VirtualTime.Node loop) {
      this.name = name;
      this.loop = loop;
    }

    public SealedValues values() {
      return new SimValues(this, loop);
    }

    /** Completes with whether the key still had that revision. */
    CompletionStage<Boolean> write(String key, byte[] bytes, long expected) {
      return request(() -> {
        check(!refused.contains(name), "the store is full");
        boolean isCurrent = value(key).revision() == expected;
        if (isCurrent) {
          put(key, Optional.of(bytes));
        }
        return isCurrent;
      });
    }

    private boolean isConnected() {
      return !down && !cut.contains(name);
    }

    private <T> CompletionStage<T> request(Supplier<T> work) {
      CompletableFuture<T> answer = new CompletableFuture<>();
      var timeout =
          loop.after(
              TIMEOUT, () -> answer.completeExceptionally(new IllegalStateException("no answer")));
      time.after(
          delay.apply(name),
          () -> {
            if (isConnected()) {
              var result = CompletableFuture.supplyAsync(work, Runnable::run);
              loop.after(
                  delay.apply(name),
                  () -> {
                    if (isConnected() && !deaf.contains(name)) {
                      timeout.cancel();
                      answer.completeAsync(result::join, Runnable::run);
                    }
                  });
            }
          });
      return answer;
    }

    @Override
    public CompletionStage<Map<String, Value>> read(List<String> keys) {
      return request(() -> {
        Map<String, Value> found = new HashMap<>();
        keys.stream().filter(values::containsKey).forEach(it -> found.put(it, values.get(it)));
        found.values().forEach(value -> bytesRead += value.bytes().length);
        return found;
      });
    }

    @Override
    public CompletionStage<List<String>> list(String prefix) {
      lists++;
      return request(() -> values.keySet().stream().filter(it -> it.startsWith(prefix)).toList());
    }

    @Override
    public CompletionStage<Long> commit(Transaction transaction) {
      Object sentWith = hold;
      return request(() -> {
        int bytes =
            transaction.changes().values().stream()
                .mapToInt(value -> value.map(it -> it.length).orElse(0))
                .sum();
        check(!refused.contains(name), "the store is full");
        check(
            transaction.changes().size() + 1 + transaction.guards().size() <= 64 && bytes < 380_000,
            "it is too large");
        check(sentWith != null && holder() == sentWith, "the lock is lost");
        transaction
            .guards()
            .forEach(
                (key, expected) -> check(value(key).revision() == expected, key + " has changed"));
        transactions++;
        bytesWritten += bytes;
        revision++;
        transaction
            .changes()
            .forEach((key, value) ->
                value.ifPresentOrElse(
                    it -> values.put(key, new Value(it, revision)), () -> values.remove(key)));
        notifyWatches();
        return revision;
      });
    }

    private static void check(boolean holds, String otherwise) {
      if (!holds) {
        throw new IllegalStateException(otherwise);
      }
    }

    @Override
    public KvStore.Watch watch(Key<TableHead> key, Consumer<TableHead> watcher) {
      Watch watch = new Watch(key.name().substring(0, key.name().lastIndexOf('/')), watcher);
      watches.add(watch);
      watcher.accept(TableHead.NONE);
      watch.run();
      return () -> watches.remove(watch);
    }

    private final class Watch implements Runnable {
      private final String table;
      private final Consumer<TableHead> watcher;
      private TableHead reported = TableHead.NONE;
      private boolean due;

      private Watch(String table, Consumer<TableHead> watcher) {
        this.table = table;
        this.watcher = watcher;
      }

      @Override
      public void run() {
        if (!due && !shown().equals(reported)) {
          due = true;
          loop.after(isConnected() ? delay.apply(name) : POLL, this::report);
        }
      }

      /** A real watch skips what it can't decode. */
      private TableHead shown() {
        try {
          return head(table);
        } catch (MalformedValueException skipped) {
          return reported;
        }
      }

      private void report() {
        due = false;
        if (isConnected()) {
          reported = shown();
          watcher.accept(reported);
        }
        run();
      }
    }

    @Override
    public CompletionStage<Long> stamp(String prefix) {
      return request(() ->
          values.entrySet().stream()
              .filter(it -> it.getKey().startsWith(prefix))
              .mapToLong(it -> Hashes.mixed(it.getValue().revision()))
              .sum());
    }

    @Override
    public void reportLoss(String table) {
      losses.add(table);
    }

    @Override
    public void reportDamage(String what) {
      damages.add(what);
    }

    @Override
    public void reportRestore(String what) {
      restores.add(what);
    }

    /** For a test without an election. */
    void takeLock() {
      hold = CompletableFuture.completedFuture(null);
      holder = hold;
      renewedAt = time.nanoTime();
      renew(hold, () -> {});
    }

    @Override
    public CompletionStage<Void> acquire(Runnable lost) {
      hold = new CompletableFuture<>();
      renew(hold, lost);
      return hold;
    }

    private void renew(CompletableFuture<Void> mine, Runnable lost) {
      long sentAt = loop.nanoTime();
      boolean held = mine.isDone();
      Supplier<Boolean> renewal =
          () -> {
            if (holder() == mine || (holder() == null && !held && hold == mine)) {
              holder = mine;
              renewedAt = time.nanoTime();
            }
            return holder() == mine;
          };
      request(renewal)
          .whenComplete((has, failure) -> {
            if (hold != mine) {
              return;
            }
            if (failure == null && has) {
              heldUntil = sentAt + TTL - MARGIN;
              loop.after(TableBackend.LOCK_TIME.dividedBy(3), () -> renew(mine, lost));
              mine.complete(null);
            } else if (held && (failure == null || loop.nanoTime() >= heldUntil)) {
              hold = null;
              lost.run();
            } else {
              loop.after(POLL, () -> renew(mine, lost));
            }
          });
    }

    @Override
    public CompletionStage<Void> confirm() {
      Object mine = hold;
      return request(() -> holder() == mine).thenAccept(has -> check(has, "the lock is lost"));
    }

    @Override
    public long heldUntil() {
      return heldUntil;
    }

    @Override
    public CompletionStage<Boolean> vacant() {
      return request(() -> holder() == null);
    }

    @Override
    public CompletionStage<Void> release() {
      CompletableFuture<Void> mine = hold;
      hold = null;
      if (mine != null) {
        mine.completeExceptionally(new IllegalStateException("released before it was held"));
      }
      return request(() -> holder = holder == mine ? null : holder).handle((done, failure) -> null);
    }
  }
}
