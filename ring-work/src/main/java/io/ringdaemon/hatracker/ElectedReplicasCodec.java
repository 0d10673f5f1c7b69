package io.ringdaemon.hatracker;

import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.kv.SeparateEntries;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Converts elected replicas to protobuf and back (docs/dev/formats.md, "Elected replicas"). */
public final class ElectedReplicasCodec implements Codec<ElectedReplicas> {
  public static final ElectedReplicasCodec INSTANCE = new ElectedReplicasCodec();

  private ElectedReplicasCodec() {}

  @Override
  public String id() {
    return "electedReplicas";
  }

  @Override
  public ElectedReplicas empty() {
    return ElectedReplicas.EMPTY;
  }

  @Override
  public byte[] encode(ElectedReplicas replicas) {
    return toProto(replicas).toByteArray();
  }

  static io.ringdaemon.proto.ElectedReplicas toProto(ElectedReplicas replicas) {
    io.ringdaemon.proto.ElectedReplicas.Builder proto =
        io.ringdaemon.proto.ElectedReplicas.newBuilder();
    replicas.entries().forEach(entry -> proto.putClusters(entry.id(), toProto(entry.desc())));
    return proto.build();
  }

  static io.ringdaemon.proto.ReplicaDesc toProto(ReplicaDesc desc) {
    return io.ringdaemon.proto.ReplicaDesc.newBuilder()
        .setReplica(desc.replica())
        .setReceivedAt(desc.receivedAt())
        .setDeletedAt(desc.deletedAt())
        .setElectedAt(desc.electedAt())
        .setElectedChanges(desc.electedChanges())
        .build();
  }

  @Override
  public ElectedReplicas decode(byte[] bytes) {
    return fromProto(
        ProtobufLimit.parse(bytes, io.ringdaemon.proto.ElectedReplicas.getDefaultInstance()));
  }

  static ElectedReplicas fromProto(io.ringdaemon.proto.ElectedReplicas proto) {
    List<ElectedReplica> entries = new ArrayList<>();
    for (Map.Entry<String, io.ringdaemon.proto.ReplicaDesc> entry :
        proto.getClustersMap().entrySet()) {
      entries.add(new ElectedReplica(key(entry.getKey()), fromProto(entry.getValue())));
    }
    return ElectedReplicas.of(entries);
  }

  /** Refuses what is no name of a cluster. */
  static String key(String key) {
    try {
      return ClusterId.parse(key).key();
    } catch (IllegalArgumentException refused) {
      throw new MalformedValueException("not a cluster: " + refused.getMessage(), refused);
    }
  }

  static ReplicaDesc fromProto(io.ringdaemon.proto.ReplicaDesc proto) {
    ReplicaDesc desc =
        new ReplicaDesc(
            proto.getReplica(),
            proto.getReceivedAt(),
            proto.getDeletedAt(),
            proto.getElectedAt(),
            proto.getElectedChanges());
    boolean named = desc.deletedAt() != 0 || ClusterId.isName(desc.replica());
    if (!named
        || desc.replica().length() > ClusterId.MAX_NAME
        || !DateLimit.isTime(desc.receivedAt())
        || !DateLimit.isTime(desc.deletedAt())
        || !DateLimit.isTime(desc.electedAt())
        || desc.electedChanges() < 0) {
      throw new MalformedValueException("not an elected replica: " + proto.getSerializedSize());
    }
    return desc;
  }

  @Override
  public Optional<SeparateEntries<ElectedReplicas>> separateEntries() {
    return Optional.of(MimirElectionsCodec.INSTANCE);
  }

  /** A line for each cluster. */
  @Override
  public String text(ElectedReplicas replicas) {
    return replicas.entries().stream().map(entry -> entry + "\n").collect(Collectors.joining());
  }
}
