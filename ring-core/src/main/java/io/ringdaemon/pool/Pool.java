package io.ringdaemon.pool;

import com.google.protobuf.ByteString;
import io.ringdaemon.proto.PoolFailure;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolWorker;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One version of a pool: its list, its workers, and who holds what. It is a single entry of its
 * table, because tables merge entry by entry, and a rule across entries wouldn't survive a change
 * of leader. Immutable.
 */
public final class Pool {
  private final PoolRecord record;
  private final List<String> known;
  private final Map<String, PoolWorker> workers = new TreeMap<>();
  private final Map<String, Grant> grants = new LinkedHashMap<>();
  private final Map<String, Map<String, Grant>> grantsByWorker = new HashMap<>();
  private final Set<String> failing = new LinkedHashSet<>();
  private final Set<String> stuck = new LinkedHashSet<>();
  private final int bytes;

  /** The record must be consistent, as those from {@link PoolCodec} and {@link PoolDraft} are. */
  Pool(PoolRecord record) {
    this.record = record;
    this.known =
        Stream.concat(numbers(record.getCount()).stream(), record.getNamesList().stream()).toList();
    record.getWorkersList().forEach(worker -> workers.put(worker.getId(), worker));
    BitSet recalled = BitSet.valueOf(record.getRecalled().asReadOnlyByteBuffer());
    BitSet failed = BitSet.valueOf(record.getFailing().asReadOnlyByteBuffer());
    BitSet overdue = BitSet.valueOf(record.getStuck().asReadOnlyByteBuffer());
    for (int i = 0; i < known.size(); i++) {
      if (record.getHolders(i) > 0) {
        String worker = record.getWorkers(record.getHolders(i) - 1).getId();
        Grant grant = new Grant(worker, record.getEpochs(i), recalled.get(i));
        grants.put(known.get(i), grant);
        grantsByWorker
            .computeIfAbsent(worker, id -> new LinkedHashMap<>())
            .put(known.get(i), grant);
        if (overdue.get(i)) {
          stuck.add(known.get(i));
        }
      }
      if (failed.get(i)) {
        failing.add(known.get(i));
      }
    }
    this.bytes = record.getRemoved() ? 0 : PoolLimits.poolBytes(known, workers.values());
  }

  /** The items "0" to {@code count - 1}. */
  public static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toList();
  }

  /** The inverse of the constructor. {@code head} has the fields that aren't given here. */
  static Pool of(
      PoolRecord.Builder head,
      List<String> known,
      Collection<PoolWorker> workers,
      Map<String, Grant> grants,
      Set<String> failing,
      Set<String> stuck) {
    Map<String, Integer> positions = new HashMap<>();
    workers.forEach(worker -> positions.put(worker.getId(), positions.size() + 1));
    BitSet recalled = new BitSet();
    BitSet failed = new BitSet();
    BitSet overdue = new BitSet();
    for (int i = 0; i < known.size(); i++) {
      Grant grant = grants.get(known.get(i));
      head.addHolders(grant == null ? 0 : positions.getOrDefault(grant.worker(), 0));
      head.addEpochs(grant == null ? 0 : grant.epoch());
      recalled.set(i, grant != null && grant.recalled());
      failed.set(i, failing.contains(known.get(i)));
      overdue.set(i, recalled.get(i) && stuck.contains(known.get(i)));
    }
    int count = PoolLimits.counted(known);
    return new Pool(
        head.setCount(count)
            .addAllNames(known.subList(count, known.size()))
            .setRecalled(ByteString.copyFrom(recalled.toByteArray()))
            .setFailing(ByteString.copyFrom(failed.toByteArray()))
            .setStuck(ByteString.copyFrom(overdue.toByteArray()))
            .addAllWorkers(workers)
            .build());
  }

  PoolRecord record() {
    return record;
  }

  public String name() {
    return record.getName();
  }

  public long version() {
    return record.getIndex();
  }

  boolean isSameVersion(Pool other) {
    return record.getTerm() == other.record.getTerm() && version() == other.version();
  }

  boolean differsOnlyInVersion(Pool other) {
    return withoutVersion().equals(other.withoutVersion());
  }

  private PoolRecord withoutVersion() {
    return record.toBuilder().clearTerm().clearIndex().clearTimestamp().build();
  }

  /** The epoch of the latest grant; 0 if there has been none. */
  public long lastEpoch() {
    // Older leaders don't write the field.
    return record.getEpochsList().stream().reduce(record.getGranted(), Math::max);
  }

  /** Also true for a pool that never existed. */
  public boolean isRemoved() {
    return record.getRemoved();
  }

  /** Whether it will be removed once its workers have released all items. */
  public boolean isClosing() {
    return record.getClosing();
  }

  /** The list, in the order in which it was given. */
  public List<String> items() {
    return known.subList(0, record.getListed());
  }

  /** The list, followed by items that were taken off it, as long as any of those is held. */
  List<String> known() {
    return known;
  }

  /** Sorted by ID. */
  public List<PoolWorker> workers() {
    return record.getWorkersList();
  }

  public Optional<PoolWorker> worker(String id) {
    return Optional.ofNullable(workers.get(id));
  }

  /** The stored worker with the ID and incarnation of {@code asking}. */
  Optional<PoolWorker> incarnationOf(PoolWorker asking) {
    return worker(asking.getId()).filter(it -> it.getIncarnation().equals(asking.getIncarnation()));
  }

  /** By item. Includes items that are no longer listed. */
  public Map<String, Grant> grants() {
    return Collections.unmodifiableMap(grants);
  }

  /** Empty unless a responsive worker has the item, and may keep it. */
  public Optional<Holder> holder(String item) {
    return Optional.ofNullable(grants.get(item))
        .filter(grant -> !grant.recalled())
        .flatMap(
            grant ->
                worker(grant.worker())
                    .filter(Pool::isResponsive)
                    .map(it -> new Holder(it, grant.epoch())));
  }

  public Map<String, Grant> grantsOf(String worker) {
    return Collections.unmodifiableMap(grantsByWorker.getOrDefault(worker, Map.of()));
  }

  /**
   * The recalled items that a worker has kept beyond its stop time, because their work hasn't
   * ended. Includes items that are no longer listed.
   */
  public List<String> stuckOf(String worker) {
    return grantsOf(worker).keySet().stream().filter(stuck::contains).toList();
  }

  /** The same for all workers. */
  Set<String> stuck() {
    return Collections.unmodifiableSet(stuck);
  }

  /** Whether an operator has had the renewals of this incarnation refused. */
  boolean hasEvicted(PoolWorker asking) {
    return incarnationOf(asking).filter(PoolWorker::getEvicted).isPresent();
  }

  /** Items that a worker has given up, and that no worker has kept for a minute since. */
  public Set<String> failing() {
    return Collections.unmodifiableSet(failing);
  }

  /** Why some of the {@link #failing} items were given up; the latest first. */
  public List<PoolFailure> failures() {
    return record.getFailuresList();
  }

  /** The size that counts towards the limits. */
  int bytes() {
    return bytes;
  }

  /** How many items a worker takes at most. */
  public static int capacity(PoolWorker worker) {
    return worker.getDrained() ? 0 : worker.hasMax() ? worker.getMax() : Integer.MAX_VALUE;
  }

  /** Whether a worker can be given items: it hears answers, and renews its lease. */
  public static boolean isResponsive(PoolWorker worker) {
    return worker.getReady() && worker.getMark() == 0 && !worker.getEvicted();
  }

  public static boolean canTakeItems(PoolWorker worker) {
    return isResponsive(worker) && capacity(worker) > 0;
  }

  /** The name by which a candidate appears in the ring that has the election's name. */
  public static String instanceOrId(PoolWorker worker) {
    return worker.getInstance().isEmpty() ? worker.getId() : worker.getInstance();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Pool pool && record.equals(pool.record);
  }

  @Override
  public int hashCode() {
    return record.hashCode();
  }

  @Override
  public String toString() {
    return name() + "@" + record.getTerm() + "/" + version();
  }
}
