package io.ringdaemon.store;

import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Mergeable;

/**
 * Encodes values for etcd and Consul as protobuf, compressed with Snappy. Other programs read them
 * too, so a ring is written in their format: without tombstones, and with the tokens that each
 * instance owns, not those it claims.
 */
final class StoredForm {
  /** Enough for large rings of other programs. Everyone with write access is trusted. */
  private static final int MAX_LENGTH = 16 << 20;

  private StoredForm() {}

  static <V extends Mergeable<V>> byte[] encode(Codec<V> codec, V value) {
    return SnappyBlock.compress(codec.encode(codec.stored(value)));
  }

  /** Fails with {@link io.ringdaemon.kv.MalformedValueException} if the bytes are damaged. */
  static byte[] decompress(byte[] bytes) {
    return SnappyBlock.decompress(bytes, MAX_LENGTH);
  }
}
