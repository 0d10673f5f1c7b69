package io.ringdaemon.hatracker;

import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.table.StoredMap;

/** Converts the value of one cluster to protobuf and back, as Cortex and Mimir store it. */
public final class ReplicaDescCodec implements StoredMap.ValueCodec<ReplicaDesc> {
  public static final ReplicaDescCodec INSTANCE = new ReplicaDescCodec();

  private ReplicaDescCodec() {}

  @Override
  public byte[] encode(ReplicaDesc desc) {
    return ElectedReplicasCodec.toProto(desc).toByteArray();
  }

  @Override
  public ReplicaDesc decode(byte[] bytes) {
    return ElectedReplicasCodec.fromProto(
        ProtobufLimit.parse(bytes, io.ringdaemon.proto.ReplicaDesc.getDefaultInstance()));
  }
}
