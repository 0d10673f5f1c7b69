package io.ringdaemon.store;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.table.internal.Seal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The last known value of a key in a backend. Entries that are no longer in the stored value were
 * removed. They are kept here as tombstones, which are never stored, so that views and pages are
 * the same as in a gossip ring.
 *
 * <p>Pure. <b>Bounds:</b> tombstones are kept two days, at most 10,000.
 */
final class RemoteValue<V extends Mergeable<V>> {
  private static final Duration TOMBSTONE_AGE = Duration.ofDays(2);
  private static final int MAX_TOMBSTONES = 10_000;

  private final Key<V> key;
  private final BiPredicate<V, Long> observer;
  private final Runnable unchanged;
  private byte @Nullable [] bytes; // of the last state; null if the key didn't exist
  private V view;
  private long revision;
  private long asOf;
  private long refusedSize = Long.MAX_VALUE;
  private boolean loaded;
  private boolean sealed;
  private Optional<String> valueProblem = Optional.empty();

  /**
   * Starts with the empty value.
   *
   * @param observer see {@link RemoteKvStore.Observer#onState}
   * @param unchanged is called instead if the key still has the last state
   */
  RemoteValue(Key<V> key, BiPredicate<V, Long> observer, Runnable unchanged) {
    this.unchanged = unchanged;
    this.key = key;
    this.observer = observer;
    this.view = key.codec().empty();
  }

  V view() {
    return view;
  }

  /** The revision that the next write must name. */
  long revision() {
    return revision;
  }

  long asOf() {
    return asOf;
  }

  Stored lastState() {
    return bytes == null ? Stored.absent(asOf) : Stored.value(bytes, revision, asOf);
  }

  /** Whether the key has a {@link Seal}. The view is empty then. */
  boolean sealed() {
    return sealed;
  }

  /** Of the last state, in bytes. */
  int size() {
    return bytes == null ? 0 : bytes.length;
  }

  /**
   * The smallest size that the backend has refused, and not taken since. Its limit may be below the
   * default.
   */
  long refusedSize() {
    return refusedSize;
  }

  void onTooLarge(int size) {
    refusedSize = Math.min(refusedSize, size);
  }

  /** Whether the key has been read, even if its value can't be used. */
  boolean loaded() {
    return loaded;
  }

  /** Why the stored value can't be used; empty if it can. */
  Optional<String> valueProblem() {
    return valueProblem;
  }

  /**
   * Applies a state of the key, unless a later one is known. An older state is applied only if the
   * backend was emptied or restored from a backup. There are two signs of that: a read returns a
   * state from before {@code knownAsOf}, or another revision with the same {@link Stored#asOf}.
   */
  void applyState(Stored stored, long knownAsOf, Instant now) {
    boolean wasReset = stored.asOf() < knownAsOf;
    boolean known =
        stored.asOf() < asOf || (stored.asOf() == asOf && stored.revision() == revision);
    if (loaded && known && !wasReset) {
      return;
    }
    byte[] next = stored.bytes().orElse(null);
    boolean isSame = loaded && stored.revision() == revision && Arrays.equals(next, bytes);
    loaded = true;
    asOf = stored.asOf();
    revision = stored.revision();
    bytes = next;
    if (!isSame && size() >= refusedSize) {
      refusedSize = Long.MAX_VALUE;
    }
    if (isSame && valueProblem.isEmpty()) {
      unchanged.run(); // most reads end here, and decoding a large table takes long
      return;
    }
    sealed = false;
    try {
      Optional<byte[]> plain = stored.bytes().map(StoredForm::decompress);
      sealed = plain.filter(Seal::matches).isPresent();
      V value =
          plain.isEmpty() || sealed ? key.codec().empty() : key.codec().decodeStored(plain.get());
      valueProblem = Optional.empty();
      boolean hasLostEntries = observer.test(value, revision);
      if (sealed || hasLostEntries) {
        view = value; // without tombstones, because nothing was removed
      } else {
        updateView(value, now);
      }
    } catch (MalformedValueException malformed) {
      valueProblem =
          Optional.of(
              "the value at %s is not a %s (%s), so it is not overwritten: if it belongs to another program, give the ring another key or prefix on all hosts at once; if it is damaged, restore it"
                  .formatted(key, key.codec().id(), malformed.getMessage()));
    }
  }

  private void updateView(V stored, Instant now) {
    Optional<V> change = view.changeTo(stored, now);
    V merged = change.isPresent() ? view.merge(change.get()).value() : view;
    List<String> gone = new ArrayList<>(merged.content());
    gone.removeAll(java.util.Set.copyOf(stored.content()));
    V expected = gone.isEmpty() ? stored : stored.merge(merged.only(gone)).value();
    // merged shares unchanged entries with the previous view, which makes heartbeats cheap.
    V next = merged.equals(expected) ? merged : expected;
    view = next.withoutTombstones(now.minus(TOMBSTONE_AGE), MAX_TOMBSTONES).value();
  }
}
