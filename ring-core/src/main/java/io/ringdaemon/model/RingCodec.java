package io.ringdaemon.model;

import io.ringdaemon.kv.Abridger;
import io.ringdaemon.kv.CanonicalProtobuf;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.model.InstanceDesc.Restart;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Desc;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Converts a ring to protobuf and back, byte-compatible with dskit's {@code ringDesc}. Compression
 * is left to the caller. The encoding is canonical: instances in the order of their ids, fields in
 * ascending order, unknown fields last.
 *
 * <p><b>Plumbing of the daemon, not for applications.</b>
 */
public final class RingCodec implements Codec<RingDesc> {
  public static final RingCodec INSTANCE = new RingCodec();

  private RingCodec() {}

  @Override
  public String id() {
    return "ringDesc";
  }

  @Override
  public boolean hasHeartbeats() {
    return true;
  }

  @Override
  public Optional<Abridger<RingDesc>> abridger() {
    return Optional.of(TokenAbridger.INSTANCE);
  }

  @Override
  public RingDesc empty() {
    return RingDesc.EMPTY;
  }

  @Override
  public byte[] encode(RingDesc ring) {
    Desc.Builder desc = Desc.newBuilder();
    ring.entries().forEach(entry -> desc.putIngesters(entry.id(), toProto(entry)));
    return CanonicalProtobuf.encode(desc.build());
  }

  @Override
  public RingDesc decode(byte[] bytes) {
    return decode(bytes, 0);
  }

  /**
   * An entry without a heartbeat gets the earliest one. Gossip ignores such entries, but a store
   * keeps them until they are forgotten.
   */
  @Override
  public RingDesc decodeStored(byte[] bytes) {
    return decode(bytes, 1);
  }

  private static RingDesc decode(byte[] bytes, long minTimestamp) {
    List<InstanceDesc> entries = new ArrayList<>();
    for (Map.Entry<String, io.ringdaemon.proto.InstanceDesc> entry :
        ProtobufLimit.parse(bytes, Desc.getDefaultInstance()).getIngestersMap().entrySet()) {
      InstanceDesc read = fromProto(entry.getKey(), entry.getValue());
      entries.add(
          read.timestamp() < minTimestamp
              ? read.withTimestamp(minTimestamp, read.sequence())
              : read);
    }
    return RingDesc.of(entries);
  }

  /** Without tombstones, and with the tokens that each instance owns, not those it claims. */
  @Override
  public RingDesc stored(RingDesc ring) {
    List<InstanceDesc> instances = ring.instances();
    Map<String, Tokens> owned = TokenConflicts.owned(instances);
    RingDesc stored = instances.size() == ring.entries().size() ? ring : RingDesc.of(instances);
    for (InstanceDesc instance : instances) {
      Tokens own = owned.getOrDefault(instance.id(), Tokens.NONE);
      if (own.size() != instance.tokens().size()) {
        stored = stored.with(instance.withTokens(own));
      }
    }
    return stored;
  }

  /** One line for each entry. */
  @Override
  public String text(RingDesc ring) {
    return ring.entries().stream().map(entry -> entry + "\n").collect(Collectors.joining());
  }

  /** The bytes that are compared if two entries are otherwise equal. */
  static byte[] canonical(InstanceDesc entry) {
    return CanonicalProtobuf.encode(toProto(entry));
  }

  private static io.ringdaemon.proto.InstanceDesc toProto(InstanceDesc entry) {
    io.ringdaemon.proto.InstanceDesc.Builder proto =
        io.ringdaemon.proto.InstanceDesc.newBuilder()
            .setId(entry.id())
            .setAddr(entry.addr())
            .setTimestamp(entry.timestamp())
            .setStateValue(entry.stateNumber())
            .setZone(entry.zone())
            .setRegisteredTimestamp(entry.registered())
            .setReadOnly(entry.readOnly().on())
            .setReadOnlyUpdatedTimestamp(entry.readOnly().updated())
            .putAllVersions(entry.versions())
            .setSequence(entry.sequence())
            .setNode(entry.origin().node().name())
            .setLife(entry.origin().node().life())
            .setFailingCheck(entry.origin().failingCheck());
    entry.tokens().ints().forEach(proto::addTokens);
    entry
        .origin()
        .restart()
        .ifPresent(restart ->
            proto
                .setRestartLife(restart.life())
                .setRestartGraceMillis((int) restart.grace().toMillis()));
    entry
        .registrant()
        .ifPresent(process ->
            proto
                .setIncarnation(process.incarnation())
                .setRegisteredMillis(process.registeredMillis())
                .setRegisteredZone(process.zone())
                .setWeight(process.weight())
                .setReplicas(process.replicas())
                .setSpread(process.spread().number)
                .putAllLabels(process.labels())
                .setExpired(process.expired()));
    if (!entry.unknown().isEmpty()) {
      proto.setUnknownFields(CanonicalProtobuf.unknownFields(entry.unknown()));
    }
    return proto.build();
  }

  private static InstanceDesc fromProto(String id, io.ringdaemon.proto.InstanceDesc proto) {
    if (id.isEmpty() || id.length() > InstanceDesc.MAX_ID) {
      throw new MalformedValueException("an instance id of %d characters".formatted(id.length()));
    }
    if (proto.getTokensCount() > InstanceDesc.MAX_TOKENS) {
      throw new MalformedValueException(
          "instance %s has %d tokens, more than %d"
              .formatted(id, proto.getTokensCount(), InstanceDesc.MAX_TOKENS));
    }
    EntryBody.Draft draft = new EntryBody.Draft(id);
    draft.addr = proto.getAddr();
    draft.stateNumber = proto.getStateValue();
    draft.tokens = Tokens.ofInts(IntStream.range(0, proto.getTokensCount()).map(proto::getTokens));
    draft.zone = proto.getZone();
    draft.registered = time(proto.getRegisteredTimestamp());
    draft.readOnly =
        new InstanceDesc.ReadOnly(proto.getReadOnly(), time(proto.getReadOnlyUpdatedTimestamp()));
    draft.versions = proto.getVersionsMap();
    draft.origin =
        new InstanceDesc.Origin(
            new NodeLife(proto.getNode(), proto.getLife()),
            proto.getFailingCheck(),
            restart(proto));
    draft.registrant = registrant(id, proto);
    draft.unknown = proto.getUnknownFields().toByteString();
    return new InstanceDesc(new EntryBody(draft), time(proto.getTimestamp()), proto.getSequence());
  }

  private static Optional<Registrant> registrant(
      String id, io.ringdaemon.proto.InstanceDesc proto) {
    if (proto.getIncarnation().isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          new Registrant(
              proto.getIncarnation(),
              proto.getRegisteredMillis(),
              proto.getRegisteredZone(),
              proto.getWeight(),
              proto.getReplicas(),
              Spread.numbered(proto.getSpread())
                  .orElseThrow(() -> new IllegalArgumentException("unknown spread")),
              proto.getLabelsMap(),
              proto.getExpired()));
    } catch (IllegalArgumentException invalid) {
      throw new MalformedValueException("instance " + id + ": " + invalid.getMessage(), invalid);
    }
  }

  private static Optional<Restart> restart(io.ringdaemon.proto.InstanceDesc proto) {
    long millis = Integer.toUnsignedLong(proto.getRestartGraceMillis());
    Duration grace = Duration.ofMillis(Math.min(millis, Restart.MAX_GRACE.toMillis()));
    return grace.isZero()
        ? Optional.empty()
        : Optional.of(new Restart(proto.getRestartLife(), grace));
  }

  /** One instance with an impossible time must not hide all others. */
  private static long time(long seconds) {
    return Math.clamp(seconds, 0, DateLimit.LATEST);
  }
}
