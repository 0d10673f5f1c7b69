package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.disk.TemporaryFolder;
import io.ringdaemon.daemon.node.Gossip;
import io.ringdaemon.daemon.node.Machine;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.daemon.runtime.RingValue;
import io.ringdaemon.daemon.runtime.Stores;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.KvStore.Watch;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.model.TokenConflicts;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolCodec;
import io.ringdaemon.table.internal.TableHead;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import io.ringdaemon.token.Tokens;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Brings rings from one store to another and compares them entry by entry. What the other store
 * already holds is merged, never overwritten: of two entries of one instance the later stays.
 *
 * <p><b>Threading:</b> one thread, which is blocked; each side has a loop of its own.
 */
public final class Migration {
  /** How an instance in the store migrated to compares with the one in the old store. */
  public enum State {
    SAME,
    NEWER,
    DIFFERENT,
    MISSING,
    EXTRA
  }

  /** The result of comparing one instance. */
  public record Entry(String id, State state, String text) {
    /** Whether the two stores agree on it. */
    public boolean agrees() {
      return state == State.SAME || state == State.NEWER;
    }
  }

  private static final Duration PATIENCE = Duration.ofSeconds(20);

  private static final int MAX_NAMES = 10;

  private Migration() {}

  /** Writes all that {@code from} holds of the ring into {@code to}. Returns how many instances. */
  public static int copy(Side from, Side to, String ring) {
    var jobs = from.fold(ring, RingValue.JOBS, RingValue.JOB_ENTRIES);
    // First, because it fails if they don't fit, or if the target's jobs are entries.
    to.cas(ring, RingValue.JOBS, held -> held.merge(jobs).value());
    RingValue.ALL.stream()
        .filter(value -> !value.equals(RingValue.JOBS))
        .forEach(value -> copy(from, to, ring, value));
    return from.read(ring, RingValue.INSTANCES).instances().size();
  }

  private static <V extends Mergeable<V>> void copy(
      Side from, Side to, String ring, RingValue<V> value) {
    V source = from.read(ring, value);
    to.cas(ring, value, held -> held.merge(source).value());
  }

  /** Reads both anew and compares what other programs would read there. */
  public static List<Entry> compare(Side from, Side to, String ring) {
    return compare(from.read(ring, RingValue.INSTANCES), to.read(ring, RingValue.INSTANCES));
  }

  /**
   * How many entries {@code from} has of a table, and how many of them {@code to} lacks or has in
   * an older version.
   */
  public record TableState(String name, int entries, int behind) {}

  /** Compares the ring's locks and jobs, if it has any. */
  public static List<TableState> compareTables(Side from, Side to, String ring) {
    return Stream.of(
            compareTable(
                RingValue.LOCKS.name(),
                from.read(ring, RingValue.LOCKS),
                to.read(ring, RingValue.LOCKS)),
            compareTable(
                RingValue.JOBS.name(),
                from.fold(ring, RingValue.JOBS, RingValue.JOB_ENTRIES),
                to.fold(ring, RingValue.JOBS, RingValue.JOB_ENTRIES)))
        .filter(table -> table.entries() > 0)
        .toList();
  }

  /** The first names of the pools and elections that a ring has in etcd or Consul. */
  public static List<String> storedPools(Side from, String ring) {
    RingStore place = Objects.requireNonNull(from.rings.get(ring), ring);
    if (place.locking().isEmpty()) {
      return List.of();
    }
    from.read(ring, RingValue.INSTANCES); // unlike a list, this waits for a store that is starting
    return Stream.of(RingValue.POOLS, RingValue.ELECTIONS)
        .map(table -> TableHead.entryPrefix(table.key(place.key()).name()))
        .flatMap(prefix -> from.await(place, prefix, () -> place.store().list(prefix)).stream())
        .flatMap(key ->
            from.cas(place, new Key<>(key, PoolCodec.INSTANCE), held -> held).pools().stream())
        .map(Pool::name)
        .limit(MAX_NAMES)
        .toList();
  }

  /** The names of the pools and elections that a ring has in gossip. They are never copied. */
  public static List<String> pools(Side from, String ring) {
    return Objects.requireNonNull(from.rings.get(ring), ring).gossip().isEmpty()
        ? List.of()
        : Stream.of(RingValue.POOLS, RingValue.ELECTIONS)
            .flatMap(value -> from.read(ring, value).pools().stream())
            .map(pool -> pool.name())
            .toList();
  }

  /**
   * Tombstones count only if the other store has their entries, because stores keep few or none.
   */
  private static <V extends Mergeable<V>> TableState compareTable(String name, V source, V target) {
    V compared =
        source.only(
            Stream.of(source, target)
                .flatMap(it -> it.withoutTombstones(Instant.EPOCH, 0).value().content().stream())
                .toList());
    int behind = target.merge(compared).change().map(it -> it.content().size()).orElse(0);
    return new TableState(name, compared.content().size(), behind);
  }

  static List<Entry> compare(RingDesc from, RingDesc to) {
    Map<String, Tokens> left = TokenConflicts.owned(from.instances());
    Map<String, Tokens> right = TokenConflicts.owned(to.instances());
    List<Entry> entries = new ArrayList<>();
    for (InstanceDesc one : from.instances()) {
      Optional<InstanceDesc> other = to.instance(one.id());
      if (other.isEmpty()) {
        entries.add(new Entry(one.id(), State.MISSING, "not in the store migrated to"));
      } else {
        List<String> differing = differing(one, other.get());
        if (!left.getOrDefault(one.id(), Tokens.NONE)
            .equals(right.getOrDefault(one.id(), Tokens.NONE))) {
          differing.add("tokens");
        }
        entries.add(judged(one, other.get(), differing));
      }
    }
    for (InstanceDesc other : to.instances()) {
      if (from.instance(other.id()).isEmpty()) {
        entries.add(new Entry(other.id(), State.EXTRA, "only in the store migrated to"));
      }
    }
    return entries;
  }

  private static Entry judged(InstanceDesc one, InstanceDesc other, List<String> differing) {
    if (!differing.isEmpty()) {
      boolean later = other.timestamp() > one.timestamp();
      return new Entry(
          one.id(),
          later ? State.NEWER : State.DIFFERENT,
          String.join(", ", differing) + " differ");
    }
    return new Entry(one.id(), State.SAME, "%d tokens".formatted(one.tokens().size()));
  }

  private static List<String> differing(InstanceDesc one, InstanceDesc other) {
    List<String> names = new ArrayList<>();
    note(names, "address", one, other, InstanceDesc::addr);
    note(names, "state", one, other, InstanceDesc::stateNumber);
    note(names, "zone", one, other, InstanceDesc::zone);
    note(names, "time of registration", one, other, InstanceDesc::registered);
    note(names, "read-only flag", one, other, InstanceDesc::readOnly);
    note(names, "versions", one, other, InstanceDesc::versions);
    return names;
  }

  private static void note(
      List<String> names,
      String name,
      InstanceDesc one,
      InstanceDesc other,
      Function<InstanceDesc, Object> field) {
    if (!field.apply(one).equals(field.apply(other))) {
      names.add(name);
    }
  }

  /** One store, opened for as long as it is needed. A gossip store is joined as a member. */
  public static final class Side implements AutoCloseable {
    private final Machine machine = new RealMachine(Metrics.noop());
    private final World world = machine.world();
    private final Optional<Gossip> gossip;
    private final Optional<TemporaryFolder> scratch;
    private final Optional<DataDir> dataDir;
    private final Stores stores;
    private final Map<String, RingStore> rings = new LinkedHashMap<>();

    /**
     * Opens the stores of {@code config}'s rings. Fails with {@link StoreUnreachable}.
     *
     * @param config whose node name is free and whose gossip port is any
     */
    public Side(DaemonConfig config) {
      boolean gossips = config.gossips();
      this.scratch = gossips ? Optional.of(scratch()) : Optional.empty();
      this.dataDir = scratch.map(folder -> DataDir.open(folder.path(), world.loop()));
      this.gossip =
          dataDir.map(dir ->
              Gossip.of(
                  config,
                  world.now().toEpochMilli(),
                  "",
                  machine,
                  dir,
                  Startup.GOSSIPED,
                  Metrics.noop()));
      this.stores = new Stores(world, gossip.map(Gossip::store), Metrics.noop());
      config
          .rings()
          .forEach((name, ring) ->
              rings.put(name, stores.open(name, ring.storeKey(name), ring.kvstore())));
      gossip.ifPresent(parts -> await(() -> "gossip does not start", () -> parts.store().start()));
    }

    private static TemporaryFolder scratch() {
      try {
        return new TemporaryFolder("ring-daemon-migrate");
      } catch (IOException full) {
        throw new StoreUnreachable("a folder for the time being can't be made: " + full, full);
      }
    }

    /** Reads a table as one value, even if it has moved to {@code entries}. */
    private <V extends EntryMap<?, V>> V fold(
        String ring, RingValue<V> table, RingValue<V> entries) {
      RingStore place = Objects.requireNonNull(rings.get(ring), ring);
      read(ring, RingValue.INSTANCES); // this waits for a store that is starting
      return await(place, table.key(place.key()).name(), () -> place.folded(table, entries))
          .orElseGet(() -> read(ring, table));
    }

    private <V extends Mergeable<V>> V read(String ring, RingValue<V> value) {
      return cas(ring, value, held -> held);
    }

    private <V extends Mergeable<V>> V cas(
        String ring, RingValue<V> which, UnaryOperator<V> update) {
      RingStore place = Objects.requireNonNull(rings.get(ring), ring);
      return cas(place, which.key(place.key()), update);
    }

    private <V extends Mergeable<V>> V cas(RingStore place, Key<V> key, UnaryOperator<V> update) {
      KvStore store = place.store();
      return await(
          place,
          key.name(),
          () -> {
            Watch watch = store.watch(key, value -> {}); // from here on it is followed
            return store
                .firstContact()
                .thenCompose(met -> store.cas(key, update))
                .whenComplete((value, failure) -> watch.cancel());
          });
    }

    private <T> T await(RingStore place, String key, Supplier<CompletionStage<T>> work) {
      return await(
          () ->
              place
                  .trouble()
                  .map(StoreTrouble::text)
                  .orElse("key " + key + ": nobody answered within " + PATIENCE.toSeconds() + " s"),
          work);
    }

    /** {@code silent}: what to say when nothing came of it. */
    private <T> T await(Supplier<String> silent, Supplier<CompletionStage<T>> work) {
      try {
        return CompletableFuture.supplyAsync(work, world.loop())
            .thenCompose(stage -> stage)
            .orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
            .join();
      } catch (CompletionException failed) {
        Throwable why = Failures.unwrapped(failed);
        throw new StoreUnreachable(
            why instanceof TimeoutException ? silent.get() : String.valueOf(why.getMessage()), why);
      }
    }

    @Override
    public void close() {
      gossip.ifPresent(parts -> {
        await(() -> "the last change was not sent", () -> parts.store().drained());
        await(() -> "could not leave", () -> parts.mesh().leave());
        var _ = parts.mesh().stop();
      });
      stores.stop();
      dataDir.ifPresent(DataDir::close);
      machine.stop();
      scratch.ifPresent(TemporaryFolder::close);
    }
  }

  /** A store did not answer, or refused; the message says which and why. */
  public static final class StoreUnreachable extends RuntimeException {
    private static final long serialVersionUID = 1;

    StoreUnreachable(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
