package io.ringdaemon.store;

import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.kv.KvStore.Watch;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.kv.Watchers;
import io.ringdaemon.store.Backend.Contents;
import io.ringdaemon.store.StoreException.Reason;
import io.ringdaemon.table.StoredMap;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A map in a backend. Each entry has its own key, and one watch follows them all. While the backend
 * is unreachable, the last known entries stay in use.
 *
 * <p><b>Threading:</b> confined to the loop; {@link #trouble} from any thread. <b>Bounds:</b>
 * entries that don't fit into {@code maxMemory} are left out and reported.
 */
final class RemoteMap<V> implements StoredMap<V> {
  /** An entry; its value is null if it can't be read. */
  private record Entry<V>(@Nullable V value, long revision, int size) {}

  private static final int MAX_VALUE_BYTES = 64 << 10;

  /** Memory of an entry in bytes, besides its name and value. */
  private static final int OVERHEAD = 250;

  private static final int MAX_ATTEMPTS = 5;

  /** In a map of hosts, about this many hosts read it in each {@code maxSilence}. */
  private static final int MAX_CHECKING_HOSTS = 50;

  private final Link link;
  private final String prefix;
  private final ValueCodec<V> form;
  private final long maxMemory;
  private final boolean ofHosts;
  private final Map<String, Entry<V>> entries = new HashMap<>();

  /** When entries were removed, as long as that is after {@link #asOf}. */
  private final Map<String, Long> removed = new HashMap<>();

  private final Watchers<Map<String, Optional<V>>> watchers;
  private final Contact contact;
  private final KeyFollower<Contents> follower;
  private long asOf;
  private boolean loaded;
  private long usedMemory;
  private int unreadable;
  private String lastUnreadable = "";
  private boolean full;

  /** Starts to follow the entries. */
  RemoteMap(Link link, String prefix, ValueCodec<V> form, long maxMemory, boolean ofHosts) {
    this.ofHosts = ofHosts;
    this.link = link;
    this.prefix = prefix;
    this.form = form;
    this.maxMemory = maxMemory;
    this.watchers = new Watchers<>(link.world().loop());
    this.contact = new Contact(link, "keys " + prefix + "* in " + link.backend().name());
    this.follower = new KeyFollower<>(link, new AllEntries(), contact, () -> {});
    link.metrics()
        .key(
            prefix,
            () -> contact.trouble().isEmpty() ? 1 : 0,
            () -> contact.nanosSinceAnswer() / 1e9);
  }

  void stop() {
    follower.stop();
    contact.stop();
  }

  @Override
  public void forEach(BiConsumer<String, V> action) {
    entries.forEach((name, entry) -> {
      if (entry.value != null) {
        action.accept(name, entry.value);
      }
    });
  }

  @Override
  public Watch watch(Consumer<Map<String, Optional<V>>> watcher) {
    Map<String, Optional<V>> known = new HashMap<>();
    forEach((name, value) -> known.put(name, Optional.of(value)));
    watcher.accept(known);
    return watchers.add(watcher);
  }

  @Override
  public Optional<StoreTrouble> trouble() {
    return contact.trouble();
  }

  /**
   * Assumes that an unknown entry doesn't exist, which saves a read. If it does, the backend
   * refuses the write and returns the entry.
   */
  @Override
  public CompletionStage<Optional<V>> change(
      String name, Function<Optional<V>, Optional<V>> update) {
    CompletableFuture<Optional<V>> done = new CompletableFuture<>();
    attempt(name, update, 1, done);
    return done;
  }

  private void attempt(
      String name,
      Function<Optional<V>, Optional<V>> update,
      int attempts,
      CompletableFuture<Optional<V>> done) {
    Entry<V> known = entries.get(name);
    if (known != null && known.value == null) {
      done.completeExceptionally(new StoreException(Reason.NOT_OURS, unreadable(name)));
      return;
    }
    Optional<V> before = known == null ? Optional.empty() : Optional.ofNullable(known.value);
    Optional<V> after = update.apply(before);
    if (after.isEmpty()) {
      done.complete(before);
      return;
    }
    byte[] bytes = SnappyBlock.compress(form.encode(after.get()));
    var _ =
        link.requests()
            .write(prefix + name, bytes, known == null ? 0 : known.revision)
            .whenComplete((outcome, failure) -> {
              if (failure != null) {
                StoreException why = StoreException.of(failure);
                contact.writeFailed(why, prefix + name, bytes);
                follower.readNow();
                done.completeExceptionally(why);
                return;
              }
              contact.writeSucceeded();
              applyAnswer(name, outcome.current());
              if (outcome.written()) {
                done.complete(after);
              } else if (attempts < MAX_ATTEMPTS) {
                link.metrics().conflicts.increment();
                attempt(name, update, attempts + 1, done);
              } else {
                done.completeExceptionally(
                    new StoreException(
                        Reason.CONFLICTS,
                        "%s%s: others wrote first, %d times".formatted(prefix, name, attempts)));
              }
            });
  }

  @Override
  public CompletionStage<Void> remove(String name) {
    return link.requests().delete(prefix + name).thenAccept(gone -> applyAnswer(name, gone));
  }

  /**
   * An answer may be older than what the watch has reported. If the entry is unknown then, it was
   * removed meanwhile, or the backend was restored; a read tells which.
   */
  private void applyAnswer(String name, Stored state) {
    if (state.bytes().isPresent() && state.asOf() < asOf && !entries.containsKey(name)) {
      follower.readNow();
      return;
    }
    if (state.bytes().isEmpty() && state.asOf() > asOf) {
      removed.merge(name, state.asOf(), Math::max);
    }
    applyStates(Map.of(prefix + name, state), 0);
  }

  private String unreadable(String name) {
    return "the value at %s%s can't be read, so it is not overwritten: if it belongs to another program, choose another prefix on all hosts at once; if it is damaged, restore it"
        .formatted(prefix, name);
  }

  /**
   * Updates some entries. Those with a revision up to {@code replaceUpTo} also get states that are
   * older than the known ones, as after a restore.
   */
  private void applyStates(Map<String, Stored> states, long replaceUpTo) {
    Map<String, Optional<V>> changes = new HashMap<>();
    states.forEach((key, stored) -> {
      String name = key.substring(prefix.length());
      Entry<V> known = entries.get(name);
      boolean allowOlder = known != null && known.revision <= replaceUpTo;
      if (stored.bytes().isEmpty()) {
        if (known != null && (allowOlder || stored.asOf() > known.revision)) {
          removeEntry(name);
          changes.put(name, Optional.empty());
        }
      } else if (known == null
          ? stored.revision() > removed.getOrDefault(name, 0L)
          : stored.revision() > known.revision
              || (allowOlder && stored.revision() != known.revision)) {
        putEntry(name, stored.bytes().get(), stored.revision(), changes);
      }
    });
    if (!changes.isEmpty()) {
      watchers.tell(changes);
    }
  }

  private void removeEntry(String name) {
    Entry<V> gone = entries.remove(name);
    if (gone != null) {
      usedMemory -= gone.size;
      unreadable -= gone.value == null ? 1 : 0;
    }
  }

  private void putEntry(
      String name, byte[] bytes, long revision, Map<String, Optional<V>> changes) {
    removeEntry(name);
    int size = OVERHEAD + name.length() + bytes.length;
    if (usedMemory + size > maxMemory) {
      full = true;
      changes.put(name, Optional.empty());
      return;
    }
    usedMemory += size;
    @Nullable V value = null;
    try {
      value = form.decode(SnappyBlock.decompress(bytes, MAX_VALUE_BYTES));
    } catch (MalformedValueException malformed) {
      unreadable++;
      lastUnreadable = name;
    }
    entries.put(name, new Entry<>(value, revision, size));
    changes.put(name, Optional.ofNullable(value));
  }

  private final class AllEntries implements KeyFollower.Subject<Contents> {
    @Override
    public int intervalFactor() {
      return ofHosts ? 1 + entries.size() / MAX_CHECKING_HOSTS : 1;
    }

    @Override
    public CompletionStage<Contents> read() {
      return link.requests().readAll(prefix);
    }

    @Override
    public Backend.Following follow(Backend.Follower<Contents> watching) {
      return link.backend().followAll(prefix, asOf, watching);
    }

    @Override
    public long asOf() {
      return asOf;
    }

    @Override
    public boolean missed(Contents read) {
      return loaded
          && (read.byKey().size() < entries.size()
              || read.byKey().entrySet().stream()
                  .anyMatch(stored -> {
                    Entry<V> known = entries.get(stored.getKey().substring(prefix.length()));
                    return known == null || stored.getValue().revision() > known.revision;
                  }));
    }

    /** A state older than {@code knownAsOf} means that the backend was emptied or restored. */
    @Override
    public void applyState(Contents state, long knownAsOf) {
      boolean wasReset = state.asOf() < knownAsOf;
      if (loaded && state.asOf() < asOf && !wasReset) {
        return;
      }
      Map<String, Stored> states = state.byKey();
      if (state.complete()) {
        full = false;
        List<String> gone = new ArrayList<>();
        for (String name : entries.keySet()) {
          if (!states.containsKey(prefix + name)) {
            gone.add(prefix + name);
          }
        }
        if (!gone.isEmpty()) {
          states = new HashMap<>(states);
          for (String key : gone) {
            states.put(key, Stored.absent(state.asOf()));
          }
        }
      }
      if (wasReset) {
        removed.clear();
      }
      // A restore can also raise the backend's revision, while the entries get their old ones.
      applyStates(states, wasReset ? Long.MAX_VALUE : state.complete() ? state.asOf() : 0);
      asOf = state.asOf();
      removed.values().removeIf(at -> at <= asOf);
      loaded = true;
    }

    @Override
    public Contents join(Contents earlier, Contents later) {
      if (later.complete()) {
        return later;
      }
      Map<String, Stored> both = new HashMap<>(earlier.byKey());
      both.putAll(later.byKey());
      return new Contents(both, earlier.complete(), later.asOf());
    }

    @Override
    public Optional<String> valueProblem() {
      if (full) {
        return Optional.of("the entries need more than %d MB".formatted(maxMemory >> 20));
      }
      return unreadable == 0 ? Optional.empty() : Optional.of(unreadable(lastUnreadable));
    }
  }
}
