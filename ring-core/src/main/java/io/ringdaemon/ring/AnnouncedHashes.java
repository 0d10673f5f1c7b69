package io.ringdaemon.ring;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.token.HashFunction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The hash functions for keys that the daemons of a ring or partition ring announce in the entries
 * of their instances. Other programs announce nothing and don't count; a daemon that announces
 * nothing has {@link HashFunction#FNV1A}.
 *
 * <p><b>Plumbing of the daemon, not for applications.</b>
 */
public final class AnnouncedHashes {
  // Ids of instances by the number of their function.
  private final Map<Long, List<String>> healthy = new TreeMap<>();
  private final Map<Long, List<String>> unhealthy = new TreeMap<>();

  /** {@code component}: where in an entry's {@code versions} the function is. */
  public AnnouncedHashes(List<Instance> instances, long component) {
    for (Instance instance : instances) {
      if (instance.desc().ofRingDaemon()) {
        (instance.health().healthy() ? healthy : unhealthy)
            .computeIfAbsent(number(instance, component), any -> new ArrayList<>())
            .add(instance.id());
      }
    }
  }

  public static AnnouncedHashes of(Ring ring) {
    return new AnnouncedHashes(ring.instances(), InstanceDesc.KEY_HASH);
  }

  /** The component for the partition ring at {@code key} of its store. */
  public static long partitionComponent(String key) {
    return InstanceDesc.PARTITION_KEY_HASH << 32 | Integer.toUnsignedLong(Hashes.scattered(key));
  }

  /** What to add to the {@code versions} of an entry. */
  public static Map<Long, Long> announcement(long component, HashFunction hash) {
    return hash.number() == 0 ? Map.of() : Map.of(component, hash.number());
  }

  /** Whether the instance announces another function for its ring than {@code own}. */
  public static boolean differs(Instance instance, HashFunction own) {
    return instance.desc().ofRingDaemon()
        && number(instance, InstanceDesc.KEY_HASH) != own.number();
  }

  /** The name of the function that an instance announces in this component. */
  public static String nameAt(Instance instance, long component) {
    return nameOf(number(instance, component));
  }

  private static String nameOf(long number) {
    return HashFunction.numbered(number).map(String::valueOf).orElse("an unknown hash");
  }

  private static long number(Instance instance, long component) {
    return instance.desc().versions().getOrDefault(component, 0L);
  }

  /**
   * The function of most healthy instances, or of most others if none is healthy. {@code current}
   * stays unless another known one has more.
   */
  public HashFunction mostCommon(HashFunction current) {
    HashFunction most = current;
    for (HashFunction hash : HashFunction.values()) {
      most = count(hash) > count(most) ? hash : most;
    }
    return most;
  }

  private int count(HashFunction hash) {
    return (healthy.isEmpty() ? unhealthy : healthy).getOrDefault(hash.number(), List.of()).size();
  }

  /** Says who uses which function, if a healthy instance has another one than {@code own}. */
  public Optional<String> difference(HashFunction own) {
    if (healthy.keySet().stream().allMatch(number -> number == own.number())) {
      return Optional.empty();
    }
    return Optional.of(
        "Nodes name different owners for the same key, because their key_hash differs: %s. This node uses %s. Use the same key_hash on all nodes."
            .formatted(
                healthy.entrySet().stream()
                    .map(AnnouncedHashes::describe)
                    .collect(Collectors.joining(", ")),
                own));
  }

  private static String describe(Map.Entry<Long, List<String>> used) {
    List<String> ids = used.getValue();
    return "%s at %s%s"
        .formatted(
            nameOf(used.getKey()),
            ids.getFirst(),
            ids.size() > 1 ? " and %d more".formatted(ids.size() - 1) : "");
  }
}
