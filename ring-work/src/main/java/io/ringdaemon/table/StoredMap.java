package io.ringdaemon.table;

import io.ringdaemon.kv.KvStore.Watch;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.StoreTrouble;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A map in a store that other programs use too. Each entry is stored at its own key, so that
 * entries can be written independently.
 *
 * <p><b>Threading:</b> confined to the loop, unless a method says otherwise.
 */
public interface StoredMap<V> {
  /** Encodes and decodes the values. */
  interface ValueCodec<V> {
    byte[] encode(V value);

    /** Throws only {@link MalformedValueException}, for any input. */
    V decode(byte[] bytes);
  }

  /** Calls {@code action} for each entry known here. */
  void forEach(BiConsumer<String, V> action);

  /**
   * Calls {@code watcher} with all entries now, and with the changed ones after each change.
   * Removed entries are empty.
   */
  Watch watch(Consumer<Map<String, Optional<V>>> watcher);

  /**
   * Replaces an entry by the result of {@code update}; an empty result doesn't change it. If
   * another program wrote first, watchers are notified and {@code update} is called again.
   * Completes with the entry, or fails with the store's error.
   */
  CompletionStage<Optional<V>> change(String name, Function<Optional<V>, Optional<V>> update);

  /** Removes an entry, even if its value can't be decoded. */
  CompletionStage<Void> remove(String name);

  /** Why entries may be out of date; empty if no problem is known. Any thread. */
  Optional<StoreTrouble> trouble();
}
