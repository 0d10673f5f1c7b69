package io.ringdaemon.partition;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.PackedOwners;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.shard.Lookback;
import io.ringdaemon.shard.ShuffleShard;
import io.ringdaemon.token.HashFunction;
import io.ringdaemon.token.TokenRanges;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * A partition ring at one moment: its partitions, their owners, and which partition a key belongs
 * to. Lookups give the same answers as dskit's (docs/dev/reference/partition-rings.md).
 *
 * <p>Lookups use {@link Ring}: in it, an instance stands for each partition, with the partition's
 * number as its id and address.
 *
 * <p><b>Threading:</b> immutable; any thread.
 */
public final class PartitionRing {
  /** Returned for a key if no partition is active. */
  public static final int NONE = -1;

  private final String name;
  private final PartitionRingDesc desc;
  private final Instant asOf;
  private final List<PartitionDesc> partitions;
  private final Map<Integer, List<OwnerDesc>> owners = new TreeMap<>();
  private final Ring all;
  private final Ring active;
  private final int[] activeNumbers;

  private PartitionRing(String name, PartitionRingDesc desc, Instant asOf, HashFunction keyHash) {
    this.name = name;
    this.desc = desc;
    this.asOf = asOf;
    this.partitions = desc.partitions();
    desc.owners()
        .forEach(owner ->
            owners.computeIfAbsent(owner.partition(), any -> new ArrayList<>()).add(owner));
    this.all =
        Ring.of(
            new RingOptions(name, 1, false, Duration.ofMinutes(1)).withKeyHash(keyHash),
            desc.version(),
            asOf,
            partitions.stream()
                .map(PartitionRing::instance)
                .sorted(Comparator.comparing(Instance::id))
                .toList());
    this.active = some(instance -> instance.state() == InstanceState.ACTIVE);
    this.activeNumbers = active.instances().stream().mapToInt(PartitionRing::number).toArray();
  }

  /** With the default hash of keys. */
  public static PartitionRing of(String name, PartitionRingDesc desc, Instant asOf) {
    return of(name, desc, asOf, HashFunction.FNV1A);
  }

  public static PartitionRing of(
      String name, PartitionRingDesc desc, Instant asOf, HashFunction keyHash) {
    return new PartitionRing(name, desc, asOf, keyHash);
  }

  /**
   * Shuffle sharding treats an inactive partition like a read-only instance, and an active one like
   * an instance that registered when the partition became active.
   */
  private static Instance instance(PartitionDesc partition) {
    String number = Integer.toString(partition.number());
    boolean active = partition.state() == PartitionState.ACTIVE;
    boolean inactive = partition.state() == PartitionState.INACTIVE;
    InstanceDesc desc =
        InstanceDesc.of(number, number, "")
            .withState(
                active
                    ? InstanceState.ACTIVE
                    : inactive ? InstanceState.LEAVING : InstanceState.PENDING)
            .withTokens(partition.tokens())
            .withRegistered(active ? partition.stateSince() : 0)
            .withReadOnly(
                inactive
                    ? new InstanceDesc.ReadOnly(true, partition.stateSince())
                    : InstanceDesc.ReadOnly.NEVER);
    Instant since = Instant.ofEpochSecond(partition.stateSince());
    Health healthy = new Health(true, Optional.empty(), since, "");
    return new Instance(desc, partition.tokens(), healthy, since, false);
  }

  private static int number(Instance partition) {
    return Integer.parseInt(partition.id());
  }

  private Ring some(Predicate<Instance> chosen) {
    List<Instance> instances = all.instances();
    int[] ordinals = new int[instances.size()];
    int count = 0;
    for (int i = 0; i < ordinals.length; i++) {
      ordinals[count] = i;
      count += chosen.test(instances.get(i)) ? 1 : 0;
    }
    return all.subring(Arrays.copyOf(ordinals, count));
  }

  public String name() {
    return name;
  }

  public PartitionRingDesc desc() {
    return desc;
  }

  /** Equal on all nodes that have the same partitions and owners. */
  public String version() {
    return desc.version();
  }

  /** Wall time of the node that made this view. */
  public Instant asOf() {
    return asOf;
  }

  /** By number. */
  public List<PartitionDesc> partitions() {
    return partitions;
  }

  public Optional<PartitionDesc> partition(int number) {
    return desc.partition(number);
  }

  /** The owners of a partition, by id. */
  public List<OwnerDesc> owners(int partition) {
    return owners.getOrDefault(partition, List.of());
  }

  /** Owners of partitions that don't exist, by id. */
  public List<OwnerDesc> ownersOfNothing() {
    return desc.owners().stream()
        .filter(owner -> desc.partition(owner.partition()).isEmpty())
        .toList();
  }

  public HashFunction keyHash() {
    return all.options().keyHash();
  }

  /** The place of a text key on this ring, as the raw 32-bit pattern that lookups take. */
  public int tokenOf(String key) {
    return active.tokenOf(key);
  }

  /**
   * The number of the active partition that {@code key} (a raw 32-bit pattern) belongs to, or
   * {@link #NONE}. Takes nanoseconds and allocates nothing.
   */
  public int activePartition(int key) {
    return activeNumbers.length == 0 || active.tokenCount() == 0
        ? NONE
        : activeNumbers[PackedOwners.ordinal(active.ownersPacked(key, Operation.LIVE), 0)];
  }

  /**
   * The active partitions as a ring, in which an instance stands for each. For {@code
   * replication.Batch}, which groups keys by instance.
   */
  public Ring active() {
    return active;
  }

  /** The active partitions that serve a tenant. A size of 0 or less selects all. */
  public PartitionRing shuffleShard(String identifier, int size) {
    return chosen(ShuffleShard.of(active).pick(identifier, size));
  }

  /** The partitions that {@link #shuffleShard(String, int)} selected at some time in the window. */
  public PartitionRing shuffleShard(String identifier, int size, Lookback lookback) {
    Ring readable = some(partition -> partition.state() != InstanceState.PENDING);
    return chosen(ShuffleShard.of(readable).pick(identifier, size, lookback));
  }

  private PartitionRing chosen(Ring shard) {
    Set<Integer> numbers = new HashSet<>();
    shard.instances().forEach(partition -> numbers.add(number(partition)));
    Collection<PartitionEntry> entries = new ArrayList<>();
    for (PartitionEntry entry : desc.entries()) {
      int number =
          entry instanceof PartitionDesc partition
              ? partition.number()
              : ((OwnerDesc) entry).partition();
      if (!entry.isTombstone() && numbers.contains(number)) {
        entries.add(entry);
      }
    }
    return new PartitionRing(name, PartitionRingDesc.of(entries), asOf, keyHash());
  }

  /** The keys that belong to a partition if all partitions are active; none if it is unknown. */
  public TokenRanges tokenRanges(int partition) {
    List<Ring.Arc> arcs = all.arcs();
    return TokenRanges.of(
        arcs.size(), i -> arcs.get(i).end(), i -> number(arcs.get(i).owner()) == partition);
  }

  /** The share of all keys that each active partition has, 0..1, by number. */
  public Map<Integer, Double> shares() {
    Map<Integer, Double> shares = new TreeMap<>();
    double[] byOrdinal = active.shares();
    for (int i = 0; i < byOrdinal.length; i++) {
      shares.put(activeNumbers[i], byOrdinal[i]);
    }
    return shares;
  }
}
