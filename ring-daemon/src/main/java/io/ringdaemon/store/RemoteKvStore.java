package io.ringdaemon.store;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.KvStore.Watch;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.kv.Watchers;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.table.StoredMap;
import io.ringdaemon.table.internal.CopiedValues;
import io.ringdaemon.table.internal.SealedValues;
import io.ringdaemon.table.internal.SharedRead;
import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.table.internal.ValueStore;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Stores values in etcd or Consul, in dskit's format. Each key is followed from its first use on.
 * While the backend is unreachable, the last known value stays in use.
 *
 * <p><b>Threading:</b> confined to the loop; {@link #trouble} from any thread. <b>Bounds:</b> for
 * each key one watch, one read and one write at a time; keys come from the configuration.
 */
public final class RemoteKvStore implements SealedValues, CopiedValues {
  /**
   * Limits of retries and waiting.
   *
   * @param maxAttempts to write a change before it fails
   * @param maxSilence without news, until a read checks whether the backend still answers
   * @param conflictPause the longest pause after conflicts with other writers
   */
  public record Settings(int maxAttempts, Duration maxSilence, Duration conflictPause) {
    public static final Settings DEFAULTS =
        new Settings(10, Duration.ofSeconds(5), Duration.ofSeconds(2));
  }

  /** See {@link #observe}. */
  public interface Observer {
    /**
     * Returns whether this state has lost entries that will be written back. The view then gets no
     * tombstones for them, because those would win.
     */
    boolean onState(Mergeable<?> stored, long revision);

    /** A read has shown that the key still has the last state. */
    default void onUnchanged() {}

    /** See {@link ValueStore#lostUntil}. */
    default Instant lostUntil() {
      return Instant.EPOCH;
    }

    /** See {@link ValueStore#takeLost}. */
    default Optional<Mergeable<?>> takeLost() {
      return Optional.empty();
    }
  }

  private static final Duration READ_PAUSE = Duration.ofMillis(250);

  private final World world;
  private final Link link;
  private final CompletableFuture<Void> firstContact = new CompletableFuture<>();
  private final Map<String, Slot<?>> slots = new ConcurrentHashMap<>();
  private final List<RemoteMap<?>> maps = new ArrayList<>();
  private final Map<String, StoreNote> notes = new HashMap<>();
  private final Map<String, Observer> observers = new HashMap<>();

  private final Set<String> readOnlyAllowed = new HashSet<>();
  private volatile Optional<KvStore> clock = Optional.empty();

  public RemoteKvStore(World world, Backend backend, Settings settings, Metrics metrics) {
    this.world = world;
    StoreMetrics storeMetrics = new StoreMetrics(metrics, backend.kind());
    this.link =
        new Link(
            world, backend, new Requests(world, backend, storeMetrics), storeMetrics, settings);
  }

  @Override
  public <V extends Mergeable<V>> V get(Key<V> key) {
    return slot(key).value.view();
  }

  @Override
  public <V extends Mergeable<V>> CompletionStage<V> cas(Key<V> key, UnaryOperator<V> update) {
    return slot(key).writer.change(update);
  }

  @Override
  public <V extends Mergeable<V>> CompletionStage<V> latest(Key<V> key) {
    return slot(key).latest.get();
  }

  @Override
  public CompletionStage<Void> awaitCurrent(Key<?> key, Duration patience) {
    Slot<?> slot = slot(key);
    CompletableFuture<Void> current = new CompletableFuture<>();
    Loop.Timer deadline =
        world
            .loop()
            .after(
                patience,
                () ->
                    current.completeExceptionally(
                        new StoreException(
                            StoreException.Reason.UNREACHABLE,
                            slot.contact
                                .trouble()
                                .map(StoreTrouble::text)
                                .orElse(name() + " doesn't answer"))));
    slot.readUntilDone(current);
    return current.whenComplete((done, failure) -> deadline.cancel());
  }

  @Override
  public void takeTurns(Key<?> key) {
    slot(key).writer.takeTurns();
  }

  @Override
  public Optional<Duration> age(String key) {
    return Optional.ofNullable(slots.get(key)).flatMap(slot -> slot.contact.age());
  }

  @Override
  public CompletionStage<Void> delete(Key<?> key) {
    return slot(key).delete();
  }

  @Override
  public CompletionStage<List<String>> list(String prefix) {
    assert world.loop().inside() : "outside the loop";
    return link.requests().list(prefix);
  }

  @Override
  public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
    Slot<V> slot = slot(key);
    Watch watch = slot.watchers.add(watcher);
    watcher.accept(slot.value.view());
    return watch;
  }

  /**
   * Reads a key once, without following it. Empty unless it has a compressed value. On the loop.
   */
  public CompletionStage<Optional<byte[]>> peek(String key) {
    return link.requests()
        .read(key)
        .thenApply(stored -> {
          try {
            return stored.bytes().map(StoredForm::decompress);
          } catch (MalformedValueException otherData) {
            return Optional.empty();
          }
        });
  }

  /**
   * This node needs no right to write the key. A refused change then fails at once, and is no
   * trouble of the store. On the loop.
   */
  public void allowReadOnly(String key) {
    readOnlyAllowed.add(key);
  }

  /** Completes when the backend has answered for the first time. */
  @Override
  public CompletionStage<Void> firstContact() {
    return firstContact;
  }

  @Override
  public Optional<StoreTrouble> trouble(String key) {
    Slot<?> slot = slots.get(key);
    return slot == null ? Optional.empty() : slot.contact.trouble();
  }

  /** For a store whose world has the time of {@code mesh}, which compares the nodes' clocks. */
  public void useClockOf(KvStore mesh) {
    clock = Optional.of(mesh);
  }

  @Override
  public Optional<String> clockTrouble() {
    return clock.flatMap(KvStore::clockTrouble);
  }

  @Override
  public void onEpoch(long epoch) {
    clock.ifPresent(it -> it.onEpoch(epoch));
  }

  /**
   * Follows the entries whose keys begin with {@code prefix}. On the loop.
   *
   * @param maxMemory of the entries, in bytes
   */
  public <V> StoredMap<V> map(String prefix, StoredMap.ValueCodec<V> form, long maxMemory) {
    return follow(new RemoteMap<>(link, prefix, form, maxMemory, /* ofHosts= */ false));
  }

  /**
   * The same for a map that has an entry for each host, and that each host follows. The larger it
   * is, the less often it is checked.
   */
  public <V> StoredMap<V> mapOfHosts(String prefix, StoredMap.ValueCodec<V> form, long maxMemory) {
    return follow(new RemoteMap<>(link, prefix, form, maxMemory, /* ofHosts= */ true));
  }

  private <V> StoredMap<V> follow(RemoteMap<V> map) {
    assert world.loop().inside() : "outside the loop";
    maps.add(map);
    return map;
  }

  /** The keys of the tables that only the holder of {@code lock} changes. */
  public TableBackend tables(
      StoreLock lock, Consumer<String> onRestore, Consumer<String> onDamage) {
    return new RemoteTables(this, link.requests(), lock, onRestore, onDamage);
  }

  /** The backend's type and address. Any thread. */
  public String name() {
    return link.backend().name();
  }

  /** Follows the note about restores of the ring at {@code ringKey}. On the loop. */
  public StoreNote restoreNote(String ringKey) {
    return note(ringKey + "/restored", "the store was restored or emptied: note={0} went_back={1}");
  }

  /** The same for keys of its {@link #tables} that somebody else has changed. */
  public StoreNote damageNote(String ringKey) {
    return note(
        ringKey + "/repaired", "somebody has changed keys in the store: note={0} found={1}");
  }

  private StoreNote note(String key, String logFormat) {
    assert world.loop().inside() : "outside the loop";
    return notes.computeIfAbsent(key, same -> new StoreNote(link, key, logFormat));
  }

  /**
   * Sets the one observer of a key. Whenever the key is in use, it gets each state as it is stored,
   * with the key's revision, before any write is based on that state. On the loop.
   */
  public void observe(String key, Observer observer) {
    assert world.loop().inside() : "outside the loop";
    observers.put(key, observer);
  }

  @Override
  public Instant lostUntil(String key) {
    return Optional.ofNullable(observers.get(key)).map(Observer::lostUntil).orElse(Instant.EPOCH);
  }

  @Override
  @SuppressWarnings("unchecked") // an observer gets only the values of its key
  public <V extends Mergeable<V>> Optional<V> takeLost(Key<V> key) {
    return Optional.ofNullable(observers.get(key.name()))
        .flatMap(Observer::takeLost)
        .map(value -> (V) value);
  }

  @Override
  public boolean isSealed(Key<?> key) {
    return slot(key).value.sealed();
  }

  @Override
  public long storedBytes(Key<?> key) {
    return slot(key).value.size();
  }

  @Override
  public long maxBytes(Key<?> key) {
    return Math.min(link.backend().largestValue(), slot(key).value.refusedSize() - 1);
  }

  @Override
  public <V extends Mergeable<V>> Optional<String> tooLarge(Key<V> key, V value, double share) {
    return KeyWriter.tooLarge(
        link.backend(), key, StoredForm.encode(key.codec(), value), (long) (share * maxBytes(key)));
  }

  /** Stops following all keys. The caller closes the backend. On the loop. */
  public void stop() {
    maps.forEach(RemoteMap::stop);
    notes.values().forEach(StoreNote::stop);
    slots.values().forEach(Slot::stop);
  }

  @SuppressWarnings("unchecked") // a key's name and codec belong together
  private <V extends Mergeable<V>> Slot<V> slot(Key<V> key) {
    assert world.loop().inside() : "outside the loop";
    Slot<?> known = slots.get(key.name());
    if (known == null) {
      known = new Slot<>(key);
      slots.put(key.name(), known);
    }
    return (Slot<V>) known;
  }

  private final class Slot<V extends Mergeable<V>> {
    private final String key;
    private final RemoteValue<V> value;
    private final FollowedKey followed;
    private final Contact contact;
    private final KeyFollower<Stored> follower;
    private final KeyWriter<V> writer;
    private final Watchers<V> watchers = new Watchers<>(world.loop());
    private final SharedRead<V> latest = new SharedRead<>(this::read);
    private V lastReported;
    private boolean sealReported;

    private Slot(Key<V> key) {
      this.key = key.name();
      value =
          new RemoteValue<>(
              key,
              (stored, revision) ->
                  observer().map(it -> it.onState(stored, revision)).orElse(false),
              () -> observer().ifPresent(Observer::onUnchanged));
      lastReported = value.view();
      contact = new Contact(link, "key " + key + " in " + link.backend().name());
      followed = new FollowedKey(link, key.name(), value);
      follower = new KeyFollower<>(link, followed, contact, this::reportChange);
      writer =
          new KeyWriter<>(
              link,
              key,
              value,
              contact,
              this::reportChange,
              follower::readNow,
              () -> readOnlyAllowed.contains(key.name()));
      link.metrics()
          .key(
              key.name(),
              () -> contact.trouble().isEmpty() ? 1 : 0,
              () -> contact.nanosSinceAnswer() / 1e9);
    }

    private void stop() {
      follower.stop();
      writer.stop();
      contact.stop();
    }

    private Optional<Observer> observer() {
      return Optional.ofNullable(observers.get(key));
    }

    private void reportChange() {
      firstContact.complete(null);
      V now = value.view();
      if (!now.equals(lastReported) || value.sealed() != sealReported) {
        sealReported = value.sealed();
        lastReported = now;
        watchers.tell(now);
      }
    }

    private void readUntilDone(CompletableFuture<Void> current) {
      var _ =
          latest
              .get()
              .whenComplete((read, failure) -> {
                if (failure == null && value.valueProblem().isEmpty()) {
                  current.complete(null);
                } else if (!current.isDone()) {
                  world.loop().after(READ_PAUSE, () -> readUntilDone(current));
                }
              });
    }

    private CompletionStage<V> read() {
      long knownAsOf = value.asOf();
      return followed
          .latest()
          .thenApply(stored -> {
            value.applyState(stored, knownAsOf, world.now());
            contact.answered(value.valueProblem());
            reportChange();
            return value.view();
          });
    }

    private CompletionStage<Void> delete() {
      return link.requests()
          .delete(key)
          .thenAccept(gone -> {
            value.applyState(gone, 0, world.now());
            contact.answered(value.valueProblem());
            reportChange();
          });
    }
  }
}
