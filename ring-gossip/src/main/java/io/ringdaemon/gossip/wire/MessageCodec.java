package io.ringdaemon.gossip.wire;

import static io.ringdaemon.gossip.wire.Limits.limited;
import static io.ringdaemon.gossip.wire.Limits.name;
import static io.ringdaemon.gossip.wire.Limits.time;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.ringdaemon.gossip.replica.Beacon;
import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.gossip.replica.Message.Buckets;
import io.ringdaemon.gossip.replica.Message.Direct;
import io.ringdaemon.gossip.replica.Message.EntryRequest;
import io.ringdaemon.gossip.replica.Message.RestartAge;
import io.ringdaemon.gossip.replica.Message.Root;
import io.ringdaemon.gossip.replica.Message.Stamps;
import io.ringdaemon.gossip.replica.Message.Summary;
import io.ringdaemon.gossip.replica.Message.Updates;
import io.ringdaemon.gossip.replica.Update;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.ClockState;
import io.ringdaemon.proto.GossipMessage;
import io.ringdaemon.proto.KeyValuePair;
import io.ringdaemon.proto.SenderClock;
import io.ringdaemon.time.internal.ClockReading;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Messages to bytes and back (docs/dev/formats.md). Values are Snappy blocks, each decoded by the
 * codec its id names; a value of an unknown codec is left out, so that a newer peer may gossip more
 * kinds. Stateless; any thread.
 */
public final class MessageCodec {
  private static final int MAX_BEACONS = 1_000;

  /**
   * Limit for a message's decompressed size. Messages of our own carry about 40 KB of entries, and
   * single ones that are larger hardly compress: most of them is tokens.
   */
  private static final int MAX_OPENED = 2 << 20;

  /** The same for its abridged entries, which were part of those 40 KB. */
  private static final int MAX_OPENED_ABRIDGED = 128 << 10;

  /** The year 2106: what fits into 32 bits. */
  private static final long LATEST_CLOCK = (1L << 32) - 1;

  private static final Parser<SenderClock> CLOCK =
      DiscardUnknownFieldsParser.wrap(SenderClock.parser());

  private final Map<String, Codec<?>> codecs;

  public MessageCodec(Collection<Codec<?>> codecs) {
    this.codecs = codecs.stream().collect(Collectors.toMap(Codec::id, Function.identity()));
  }

  /** For a sender that knows nothing about its clock. */
  public byte[] encode(Message message, Instant now) {
    return withTime(message, now).build().toByteArray();
  }

  /** Each message carries this node's time, so that peers can compare it with theirs. */
  public byte[] encode(Message message, ClockReading clock) {
    return withTime(message, Instant.ofEpochSecond(clock.time()))
        .setClockState(
            ClockState.newBuilder()
                .setBasis(ClockState.Basis.valueOf(clock.basis().name()))
                .setError(clock.error())
                .setUnset(clock.unset()))
        .build()
        .toByteArray();
  }

  private GossipMessage.Builder withTime(Message message, Instant now) {
    GossipMessage.Builder proto = GossipMessage.newBuilder().setClock(now.getEpochSecond());
    switch (message) {
      case Updates updates ->
          proto
              .getUpdatesBuilder()
              .addAllPairs(updates.updates().stream().map(update -> pair(update, now)).toList())
              .addAllAbridged(updates.abridged().stream().map(update -> pair(update, now)).toList())
              .addAllBeacons(updates.beacons().stream().map(MessageCodec::beacon).toList())
              .addAllRestarts(updates.restarts().stream().map(MessageCodec::restart).toList());
      case EntryRequest request ->
          proto.getEntryRequestBuilder().setKey(request.key()).addAllIds(request.ids());
      case Root root -> proto.getRootBuilder().setHash(root.hash());
      case Summary summary -> proto.setSummary(DigestCodec.encode(summary));
      case Buckets buckets -> proto.setBuckets(DigestCodec.encode(buckets));
      case Stamps stamps -> proto.setStamps(DigestCodec.encode(stamps));
      case Direct direct ->
          proto
              .getDirectBuilder()
              .setTopic(direct.topic())
              .setBody(UnsafeByteOperations.unsafeWrap(direct.body()));
    }
    return proto;
  }

  /**
   * The sender's time, of a message that {@link #decode} accepts; empty: it doesn't say, or shows a
   * time that no clock can.
   */
  public static Optional<ClockReading> clock(byte[] message) {
    try {
      SenderClock sender = CLOCK.parseFrom(message);
      ClockState state = sender.getClockState();
      ClockReading.Basis basis =
          state.getBasis() == ClockState.Basis.UNRECOGNIZED
              ? ClockReading.Basis.UNCHECKED
              : ClockReading.Basis.valueOf(state.getBasis().name());
      long error = Math.clamp(state.getError(), -LATEST_CLOCK, LATEST_CLOCK);
      return sender.getClock() <= 0 || sender.getClock() > LATEST_CLOCK
          ? Optional.empty()
          : Optional.of(new ClockReading(sender.getClock(), error, basis, state.getUnset()));
    } catch (InvalidProtocolBufferException malformed) {
      return Optional.empty();
    }
  }

  /** Fails with {@link MalformedValueException}, whatever the bytes are. */
  public Message decode(byte[] bytes) {
    var proto = ProtobufLimit.parse(bytes, GossipMessage.getDefaultInstance());
    return switch (proto.getKindCase()) {
      case UPDATES ->
          new Updates(
              updates(proto.getUpdates().getPairsList(), MAX_OPENED),
              limited(proto.getUpdates().getBeaconsList(), MAX_BEACONS).stream()
                  .map(MessageCodec::beacon)
                  .toList(),
              limited(proto.getUpdates().getRestartsList()).stream()
                  .map(MessageCodec::restart)
                  .toList(),
              updates(proto.getUpdates().getAbridgedList(), MAX_OPENED_ABRIDGED));
      case ENTRY_REQUEST ->
          new EntryRequest(
              name(proto.getEntryRequest().getKey()), ids(proto.getEntryRequest().getIdsList()));
      case ROOT -> new Root(proto.getRoot().getHash());
      case SUMMARY -> DigestCodec.decode(proto.getSummary(), codecs::containsKey);
      case BUCKETS -> DigestCodec.decode(proto.getBuckets());
      case STAMPS -> DigestCodec.decode(proto.getStamps());
      case DIRECT -> direct(proto.getDirect());
      case KIND_NOT_SET ->
          throw new MalformedValueException("a message of a kind this version does not know");
    };
  }

  /** The empty one stands for the generation of the key. */
  private static List<String> ids(List<String> ids) {
    limited(ids).stream().filter(id -> !id.isEmpty()).forEach(Limits::name);
    return List.copyOf(ids);
  }

  private static Direct direct(io.ringdaemon.proto.Direct proto) {
    try {
      return new Direct(proto.getTopic(), proto.getBody().toByteArray());
    } catch (IllegalArgumentException refused) {
      throw new MalformedValueException("not a direct message: " + refused.getMessage(), refused);
    }
  }

  /** A deletion without entries has no value, only its generation. */
  private <V extends Mergeable<V>> KeyValuePair pair(Update<V> update, Instant now) {
    KeyValuePair.Builder pair =
        KeyValuePair.newBuilder()
            .setKey(update.key().name())
            .setCodec(update.key().codec().id())
            .setUpdateTimeMillis(now.toEpochMilli())
            .setGeneration(update.generation());
    if (update.value().content().isEmpty()) {
      return pair.setDeleted(true).build();
    }
    byte[] value = SnappyBlock.compress(codec(update.key()).encode(update.value()));
    return pair.setValue(UnsafeByteOperations.unsafeWrap(value)).build();
  }

  /** The one that decodes such values here. */
  @SuppressWarnings("unchecked") // an id belongs to one kind of value
  private <V extends Mergeable<V>> Codec<V> codec(Key<V> key) {
    return (Codec<V>) codecs.getOrDefault(key.codec().id(), key.codec());
  }

  private List<Update<?>> updates(List<KeyValuePair> pairs, int maxOpened) {
    List<Update<?>> updates = new ArrayList<>();
    int left = maxOpened;
    for (KeyValuePair pair : limited(pairs)) {
      Codec<?> codec = codecs.get(pair.getCodec());
      if (codec != null) {
        byte[] value =
            pair.getDeleted()
                ? new byte[0]
                : SnappyBlock.decompress(pair.getValue().toByteArray(), left);
        left -= value.length;
        updates.add(update(pair, codec, value));
      }
    }
    return updates;
  }

  private static <V extends Mergeable<V>> Update<V> update(
      KeyValuePair pair, Codec<V> codec, byte[] bytes) {
    V value = pair.getDeleted() ? codec.empty() : codec.decode(bytes);
    return new Update<>(new Key<>(name(pair.getKey()), codec), time(pair.getGeneration()), value);
  }

  private static io.ringdaemon.proto.RestartAge restart(RestartAge age) {
    return io.ringdaemon.proto.RestartAge.newBuilder()
        .setNode(age.process().name())
        .setLife(age.process().life())
        .setAgeMillis(age.millis())
        .build();
  }

  private static RestartAge restart(io.ringdaemon.proto.RestartAge proto) {
    return new RestartAge(
        new NodeLife(name(proto.getNode()), proto.getLife()), time(proto.getAgeMillis()));
  }

  private static io.ringdaemon.proto.Beacon beacon(Beacon beacon) {
    return io.ringdaemon.proto.Beacon.newBuilder()
        .setNode(beacon.node())
        .setLife(beacon.life())
        .setSequence(beacon.sequence())
        .setAgeMicros(beacon.ageMicros())
        .build();
  }

  private static Beacon beacon(io.ringdaemon.proto.Beacon proto) {
    return new Beacon(
        name(proto.getNode()), proto.getLife(), proto.getSequence(), time(proto.getAgeMicros()));
  }
}
