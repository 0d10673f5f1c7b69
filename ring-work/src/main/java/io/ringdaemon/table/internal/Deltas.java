package io.ringdaemon.table.internal;

import com.google.protobuf.ByteString;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Difference;
import io.ringdaemon.kv.EntryMap;
import java.util.Optional;

/**
 * Encodes how a table has changed, in about as many bytes as have changed. Stateless; any thread.
 *
 * <p><b>Law:</b> {@code base.after(read(base, between(base, next)))} equals {@code next}.
 */
public interface Deltas<V> {
  /** A larger entry is described by what has changed in it. */
  int MAX_WHOLE_ENTRY = 1 << 10;

  /** Those of a codec, which may implement this interface too. */
  @SuppressWarnings("unchecked") // both interfaces of a codec are about the same table
  static <V extends EntryMap<?, V>> Deltas<V> of(Codec<V> codec) {
    return codec instanceof Deltas<?> own ? (Deltas<V>) own : new EntryDeltas<>(codec);
  }

  ByteString between(V base, V next);

  /**
   * Empty if {@code base} lacks the version of an entry that the delta builds on. Throws only
   * {@code MalformedValueException}.
   */
  Optional<Difference<V>> read(V base, ByteString delta);
}
