package io.ringdaemon.partition;

import com.google.protobuf.Message;
import io.ringdaemon.kv.CanonicalProtobuf;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.partition.PartitionDesc.Content;
import io.ringdaemon.partition.PartitionDesc.Register;
import io.ringdaemon.proto.OwnerState;
import io.ringdaemon.token.Tokens;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Converts a partition ring to protobuf and back, byte-compatible with dskit's {@code
 * partitionRingDesc}. Compression is left to the caller. The encoding is canonical.
 */
public final class PartitionRingCodec implements Codec<PartitionRingDesc> {
  public static final PartitionRingCodec INSTANCE = new PartitionRingCodec();

  private PartitionRingCodec() {}

  @Override
  public String id() {
    return "partitionRingDesc";
  }

  @Override
  public PartitionRingDesc empty() {
    return PartitionRingDesc.EMPTY;
  }

  @Override
  public byte[] encode(PartitionRingDesc ring) {
    io.ringdaemon.proto.PartitionRingDesc.Builder proto =
        io.ringdaemon.proto.PartitionRingDesc.newBuilder();
    for (PartitionEntry entry : ring.entries()) {
      switch (entry) {
        case PartitionDesc partition -> proto.putPartitions(partition.number(), toProto(partition));
        case OwnerDesc owner -> proto.putOwners(owner.owner(), toProto(owner));
      }
    }
    return CanonicalProtobuf.encode(proto.build());
  }

  @Override
  public PartitionRingDesc decode(byte[] bytes) {
    var proto =
        ProtobufLimit.parse(bytes, io.ringdaemon.proto.PartitionRingDesc.getDefaultInstance());
    List<PartitionEntry> entries = new ArrayList<>();
    proto.getPartitionsMap().forEach((number, desc) -> entries.add(fromProto(number, desc)));
    proto.getOwnersMap().forEach((owner, desc) -> entries.add(fromProto(owner, desc)));
    return PartitionRingDesc.of(entries);
  }

  /** Without tombstones. */
  @Override
  public PartitionRingDesc stored(PartitionRingDesc ring) {
    return ring.tombstones() == 0
        ? ring
        : PartitionRingDesc.of(
            ring.entries().stream().filter(entry -> !entry.isTombstone()).toList());
  }

  /** One line per entry. */
  @Override
  public String text(PartitionRingDesc ring) {
    return ring.entries().stream().map(entry -> entry + "\n").collect(Collectors.joining());
  }

  /** The bytes by which entries are hashed and compared. */
  static byte[] canonical(PartitionEntry entry) {
    Message proto =
        switch (entry) {
          case PartitionDesc partition -> toProto(partition);
          case OwnerDesc owner -> toProto(owner);
        };
    return CanonicalProtobuf.encode(proto);
  }

  private static io.ringdaemon.proto.PartitionDesc toProto(PartitionDesc partition) {
    io.ringdaemon.proto.PartitionDesc.Builder proto =
        io.ringdaemon.proto.PartitionDesc.newBuilder()
            .setId(partition.number())
            .setStateValue(partition.stateRegister().value())
            .setStateTimestamp(partition.stateRegister().since())
            .setStateChangeLocked(partition.locked())
            .setStateChangeLockedTimestamp(partition.lockRegister().since());
    partition.tokens().ints().forEach(proto::addTokens);
    if (!partition.content().unknown().isEmpty()) {
      proto.setUnknownFields(CanonicalProtobuf.unknownFields(partition.content().unknown()));
    }
    return proto.build();
  }

  private static io.ringdaemon.proto.OwnerDesc toProto(OwnerDesc owner) {
    io.ringdaemon.proto.OwnerDesc.Builder proto =
        io.ringdaemon.proto.OwnerDesc.newBuilder()
            .setOwnedPartition(owner.partition())
            .setState(owner.deleted() ? OwnerState.OwnerDeleted : OwnerState.OwnerActive)
            .setUpdatedTimestamp(owner.updated());
    if (!owner.unknown().isEmpty()) {
      proto.setUnknownFields(CanonicalProtobuf.unknownFields(owner.unknown()));
    }
    return proto.build();
  }

  private static PartitionDesc fromProto(int number, io.ringdaemon.proto.PartitionDesc proto) {
    if (number < 0) {
      throw new MalformedValueException("a partition has the number " + number);
    }
    if (proto.getTokensCount() > InstanceDesc.MAX_TOKENS) {
      throw new MalformedValueException(
          "partition %d has %d tokens, more than %d"
              .formatted(number, proto.getTokensCount(), InstanceDesc.MAX_TOKENS));
    }
    return new PartitionDesc(
        new Content(
            number,
            Tokens.ofInts(IntStream.range(0, proto.getTokensCount()).map(proto::getTokens)),
            proto.getUnknownFields().toByteString()),
        new Register(proto.getStateValue(), time(proto.getStateTimestamp())),
        new Register(
            proto.getStateChangeLocked() ? 1 : 0, time(proto.getStateChangeLockedTimestamp())));
  }

  private static OwnerDesc fromProto(String owner, io.ringdaemon.proto.OwnerDesc proto) {
    if (owner.isEmpty() || owner.length() > OwnerDesc.MAX_LENGTH) {
      throw new MalformedValueException("an owner id of %d characters".formatted(owner.length()));
    }
    return new OwnerDesc(
        owner,
        proto.getOwnedPartition(),
        proto.getState() == OwnerState.OwnerDeleted,
        time(proto.getUpdatedTimestamp()),
        proto.getUnknownFields().toByteString());
  }

  /** Refuses times that Java can't represent. Otherwise each later use would fail. */
  private static long time(long seconds) {
    if (!DateLimit.isTime(seconds)) {
      throw new MalformedValueException("a timestamp of " + seconds);
    }
    return seconds;
  }
}
