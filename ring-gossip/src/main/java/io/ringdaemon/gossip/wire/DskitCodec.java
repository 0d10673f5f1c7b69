package io.ringdaemon.gossip.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.ringdaemon.gossip.replica.Message.Updates;
import io.ringdaemon.gossip.replica.Replica.KeyValue;
import io.ringdaemon.gossip.replica.Update;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.kv.SeparateEntries;
import io.ringdaemon.proto.KeyValuePair;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Values as dskit gossips them in Mimir, Loki and Tempo. A change is one key with its changed
 * entries. The whole state is all keys, each after its length. Only rings and partition rings are
 * sent. {@link SeparateEntries} are only read. Stateless; any thread.
 *
 * <p><b>Bounds:</b> twice {@link StateLimit#BYTES} after decompression.
 */
public final class DskitCodec {
  private static final Set<String> KNOWN = Set.of("ringDesc", "partitionRingDesc");
  private static final int MAX_OPENED = 2 * StateLimit.BYTES;
  private static final int LENGTH = 4;

  private final List<Codec<?>> codecs;
  private final List<SeparateEntries<?>> separate;
  private final Duration tombstones;

  /** {@code tombstones}: how long tombstones are part of the state. */
  public DskitCodec(Collection<Codec<?>> codecs, Duration tombstones) {
    this.tombstones = tombstones;
    this.codecs = codecs.stream().filter(codec -> KNOWN.contains(codec.id())).toList();
    this.separate =
        codecs.stream()
            .<SeparateEntries<?>>flatMap(codec -> codec.separateEntries().stream())
            .toList();
  }

  /** A message for each key that dskit knows. */
  public List<byte[]> encode(Updates updates) {
    return updates.updates().stream()
        .flatMap(update -> pair(update.key(), update.value()).stream())
        .toList();
  }

  /** Everything that dskit knows. */
  public byte[] encode(Collection<KeyValue<?>> state, Instant now) {
    List<byte[]> pairs = state.stream().flatMap(value -> recent(value, now).stream()).toList();
    ByteBuffer out =
        ByteBuffer.allocate(pairs.stream().mapToInt(pair -> LENGTH + pair.length).sum());
    pairs.forEach(pair -> out.putInt(pair.length).put(pair));
    return out.array();
  }

  private <V extends Mergeable<V>> Optional<byte[]> recent(KeyValue<V> keyValue, Instant now) {
    V recent = keyValue.value().withoutTombstones(now.minus(tombstones), Integer.MAX_VALUE).value();
    V stored = keyValue.key().codec().stored(recent); // a dskit node that starts resolves nothing
    Set<String> removed = new LinkedHashSet<>(recent.content());
    stored.content().forEach(removed::remove);
    V value = removed.isEmpty() ? stored : stored.merge(recent.only(List.copyOf(removed))).value();
    return pair(keyValue.key(), value);
  }

  private Optional<byte[]> pair(Key<?> key, Mergeable<?> value) {
    return codecs.stream()
        .filter(codec -> codec.id().equals(key.codec().id()) && !value.content().isEmpty())
        .findFirst()
        .map(codec -> pair(key.name(), codec, value));
  }

  @SuppressWarnings("unchecked") // an id belongs to one kind of value
  private static <V extends Mergeable<V>> byte[] pair(
      String key, Codec<V> codec, Mergeable<?> value) {
    byte[] block = SnappyBlock.compress(codec.encode((V) value));
    return KeyValuePair.newBuilder()
        .setKey(key)
        .setValue(UnsafeByteOperations.unsafeWrap(block))
        .setCodec(codec.id())
        .build()
        .toByteArray();
  }

  /** Reads a change. Empty if it is of a kind that this node doesn't know. */
  public Updates decode(byte[] message) {
    return new Updates(
        update(message, new AtomicInteger(MAX_OPENED))
            .<List<Update<?>>>map(List::of)
            .orElse(List.of()));
  }

  /** Reads a whole state. Values that can't be read are reported and left out, as in dskit. */
  public Updates decodeState(byte[] state, Consumer<MalformedValueException> unreadable) {
    List<Update<?>> updates = new ArrayList<>();
    ByteBuffer in = ByteBuffer.wrap(state);
    AtomicInteger left = new AtomicInteger(MAX_OPENED);
    while (in.remaining() >= LENGTH) {
      int length = in.getInt();
      if (length < 0 || length > in.remaining()) {
        if (in.position() > LENGTH) { // otherwise it is that of another program, such as Serf
          unreadable.accept(new MalformedValueException("the state is cut off"));
        }
        break;
      }
      byte[] pair = new byte[length];
      in.get(pair);
      try {
        update(pair, left).ifPresent(updates::add);
      } catch (MalformedValueException refused) {
        unreadable.accept(refused);
      }
    }
    return new Updates(
        updates.stream()
            .collect(Collectors.groupingBy(Update::key, LinkedHashMap::new, Collectors.toList()))
            .values()
            .stream()
            .<Update<?>>map(DskitCodec::merged)
            .toList());
  }

  /** Merges updates of one key by halves. One after the other, each would copy all before. */
  @SuppressWarnings("unchecked") // a key has one kind of value
  private static <V extends Mergeable<V>> Update<V> merged(List<Update<?>> same) {
    Update<V> first = (Update<V>) same.getFirst();
    int half = same.size() / 2;
    if (half == 0) {
      return first;
    }
    Update<V> one = merged(same.subList(0, half));
    Update<V> other = merged(same.subList(half, same.size()));
    return new Update<>(first.key(), one.value().merge(other.value()).value());
  }

  private Optional<Update<?>> update(byte[] bytes, AtomicInteger left) {
    KeyValuePair pair;
    try {
      ProtobufLimit.check(bytes, KeyValuePair.getDescriptor());
      pair = KeyValuePair.parseFrom(bytes);
    } catch (InvalidProtocolBufferException malformed) {
      throw new MalformedValueException("not a value: " + malformed.getMessage(), malformed);
    }
    String name = Limits.name(pair.getKey());
    if (pair.getDeleted()) {
      return codecs.stream()
          .filter(codec -> codec.id().equals(pair.getCodec()))
          .findFirst()
          .map(codec -> deletion(name, codec, pair.getUpdateTimeMillis()));
    }
    Optional<Update<?>> whole =
        codecs.stream()
            .filter(codec -> codec.id().equals(pair.getCodec()))
            .findFirst()
            .map(codec -> whole(name, codec, opened(pair, left)));
    return whole.or(() ->
        separate.stream()
            .filter(codec -> codec.id().equals(pair.getCodec()))
            .findFirst()
            .map(codec -> entry(name, codec, opened(pair, left))));
  }

  private static <V extends Mergeable<V>> Update<V> deletion(
      String name, Codec<V> codec, long millis) {
    return new Update<>(new Key<>(name, codec), Math.max(0, millis), codec.empty());
  }

  private static byte[] opened(KeyValuePair pair, AtomicInteger left) {
    byte[] value =
        pair.getValue().isEmpty()
            ? new byte[0]
            : SnappyBlock.decompress(pair.getValue().toByteArray(), left.get());
    left.addAndGet(-value.length);
    return value;
  }

  private static <V extends Mergeable<V>> Update<V> whole(
      String name, Codec<V> codec, byte[] value) {
    return new Update<>(new Key<>(name, codec), codec.decode(value));
  }

  private static <V extends Mergeable<V>> Update<V> entry(
      String name, SeparateEntries<V> codec, byte[] value) {
    return new Update<>(codec.key(), codec.decode(name, value));
  }
}
