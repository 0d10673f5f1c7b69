package io.ringdaemon.hatracker;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.SeparateEntries;
import java.util.List;

/**
 * Reads the replicas that the HA tracker of Mimir elects. It gossips a {@link ReplicaDesc} for each
 * cluster, with the key {@code ha-tracker/TENANT/CLUSTER}.
 */
public final class MimirElectionsCodec implements SeparateEntries<ElectedReplicas> {
  public static final MimirElectionsCodec INSTANCE = new MimirElectionsCodec();

  /** This node's own elections have other keys below the same prefix ({@link ReplicaElections}). */
  private static final String KEY = "ha-tracker/mimir";

  private MimirElectionsCodec() {}

  @Override
  public String id() {
    return "replicaDesc";
  }

  @Override
  public Key<ElectedReplicas> key() {
    return new Key<>(KEY, ElectedReplicasCodec.INSTANCE);
  }

  @Override
  public ElectedReplicas decode(String key, byte[] bytes) {
    if (bytes.length == 0) {
      throw new MalformedValueException("no elected replica");
    }
    String cluster = ElectedReplicasCodec.key(key.substring(key.indexOf('/') + 1));
    return ElectedReplicas.of(
        List.of(new ElectedReplica(cluster, dated(ReplicaDescCodec.INSTANCE.decode(bytes)))));
  }

  /** Cortex doesn't store the election's time. It orders and shows that of the last samples. */
  private static ReplicaDesc dated(ReplicaDesc desc) {
    return desc.electedAt() != 0
        ? desc
        : new ReplicaDesc(
            desc.replica(),
            desc.receivedAt(),
            desc.deletedAt(),
            desc.receivedAt(),
            desc.electedChanges());
  }
}
