package io.ringdaemon.daemon.assembly;

import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.partition.PartitionRingCodec;
import io.ringdaemon.partition.PartitionRingDesc;
import java.util.Optional;

/** What {@link Discovery} can find at a key. */
enum RingKind {
  RING,
  RING_WITH_LEADER,
  PARTITION_RING;

  static Optional<RingKind> of(Mergeable<?> value) {
    if (value instanceof RingDesc ring) {
      boolean elects =
          ring.instances().stream()
              .anyMatch(one -> one.versions().containsKey(InstanceDesc.LEADER_POLICY));
      return Optional.of(elects ? RING_WITH_LEADER : RING);
    }
    return Optional.of(PARTITION_RING).filter(any -> value instanceof PartitionRingDesc);
  }

  /**
   * etcd and Consul don't store the type, and many messages decode without an error. So the content
   * must look like a ring's.
   */
  static Optional<RingKind> ofStored(byte[] protobuf) {
    return decoded(RingCodec.INSTANCE, protobuf)
        .filter(ring -> ring.instances().stream().anyMatch(RingKind::looksLikeInstance))
        .flatMap(RingKind::of)
        .or(() ->
            decoded(PartitionRingCodec.INSTANCE, protobuf)
                .filter(ring -> ring.partitions().stream().anyMatch(one -> !one.tokens().isEmpty()))
                .flatMap(RingKind::of));
  }

  private static boolean looksLikeInstance(InstanceDesc entry) {
    return entry.tokens().isEmpty()
        ? entry.addr().matches("[!-~]+:\\d+")
        : entry.addr().matches("[!-~]+");
  }

  private static <V extends Mergeable<V>> Optional<V> decoded(Codec<V> codec, byte[] protobuf) {
    try {
      return Optional.of(codec.decodeStored(protobuf));
    } catch (MalformedValueException otherType) {
      return Optional.empty();
    }
  }
}
