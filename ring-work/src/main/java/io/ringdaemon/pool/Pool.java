package io.ringdaemon.pool;

import com.google.protobuf.ByteString;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.pool.internal.Timeline;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.pool.internal.elections.Succession;
import io.ringdaemon.proto.PoolFailure;
import io.ringdaemon.proto.PoolHost;
import io.ringdaemon.proto.PoolOtherList;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.proto.PoolWorker;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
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
  private final Supplier<Items> items;
  private volatile @Nullable State state;
  private volatile long hash; // 0 until it is needed

  /**
   * The record by names. It is made on first use, because most versions are only stored and passed
   * on.
   */
  private final class State {
    private final Items items = Pool.this.items.get();
    private final Map<String, PoolWorker> workers = new TreeMap<>();
    private final Map<String, Grant> grants = new LinkedHashMap<>();
    private final Map<String, Map<String, Grant>> grantsByWorker = new HashMap<>();
    private final Set<String> recalled = named(record.getRecalled());
    private final Set<String> failing = named(record.getFailing());
    private final Set<String> stuck = named(record.getStuck());
    private final Map<String, History> histories = new LinkedHashMap<>();
    private final int bytes;

    private State() {
      record.getWorkersList().forEach(worker -> workers.put(worker.getId(), worker));
      for (int i = 0; i < items.size(); i++) {
        String item = items.at(i);
        if (record.getHolders(i) > 0) {
          Grant grant =
              new Grant(idAt(record.getHolders(i)), record.getEpochs(i), recalled.contains(item));
          grants.put(item, grant);
          grantsByWorker
              .computeIfAbsent(grant.worker(), id -> new LinkedHashMap<>())
              .put(item, grant);
        }
        if (i < record.getRestartsCount()) {
          histories.put(item, historyAt(i));
          histories.remove(item, History.NONE);
        }
      }
      recalled.retainAll(grants.keySet());
      stuck.retainAll(grants.keySet());
      bytes = record.getRemoved() ? 0 : EntrySize.of(items, isLarge(), workers.values());
    }

    private Set<String> named(ByteString bits) {
      return BitSet.valueOf(bits.asReadOnlyByteBuffer()).stream()
          .filter(position -> position < items.size())
          .mapToObj(items::at)
          .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private History historyAt(int i) {
      return new History(
          record.getRestarts(i),
          record.getStreaks(i),
          record.getSuspicions(i),
          record.getLasted(i),
          record.getPauses(i),
          record.getHolders(i) == 0 ? record.getEpochs(i) : 0,
          idAt(record.getFailedOn(i)));
    }

    private String idAt(int position) {
      return position == 0 ? "" : record.getWorkers(position - 1).getId();
    }
  }

  /**
   * The record must be consistent, as those from {@link PoolCodec} and {@link PoolDraft} are. The
   * items of a large pool are only numbers here: see {@link LargePools}.
   */
  Pool(PoolRecord record) {
    this.record = record;
    this.items = this::itemsOfRecord;
  }

  Pool(PoolRecord record, Items items) {
    this.record = record;
    this.items = () -> items;
  }

  private Items itemsOfRecord() {
    List<String> all =
        Stream.concat(numbers(record.getCount()).stream(), record.getNamesList().stream()).toList();
    return new Items(
        ItemList.of(all.subList(0, record.getListed())),
        ItemList.of(all.subList(record.getListed(), all.size())));
  }

  /** Of the record. It is kept, because gossip asks for those of all entries in each exchange. */
  long hash() {
    if (hash == 0) {
      hash = Hashes.fnv64(record.toByteArray());
    }
    return hash;
  }

  private State state() {
    State known = state;
    if (known == null) {
      known = new State();
      state = known;
    }
    return known;
  }

  public boolean lists(String item) {
    return known().listed().contains(item);
  }

  /** The ETag of the list, without quotes. Only for operators. */
  public String tag() {
    return known().listed().tag();
  }

  /** The items "0" to {@code count - 1}. */
  public static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toList();
  }

  /**
   * The inverse of the constructors. {@code head} has the fields that aren't given here, and names
   * the items or their pieces.
   */
  static PoolRecord recordOf(
      PoolRecord.Builder head,
      Items items,
      Collection<PoolWorker> workers,
      Map<String, Grant> grants,
      Map<String, History> histories,
      Set<String> failing,
      Set<String> stuck) {
    Map<String, Integer> positions = new HashMap<>();
    workers.forEach(worker -> positions.put(worker.getId(), positions.size() + 1));
    BitSet recalled = new BitSet();
    BitSet failed = new BitSet();
    BitSet overdue = new BitSet();
    int listed = items.listed().names().size();
    for (int i = 0; i < items.size(); i++) {
      String item = items.at(i);
      Grant grant = grants.get(item);
      History history = histories.getOrDefault(item, History.NONE);
      head.addHolders(grant == null ? 0 : positions.getOrDefault(grant.worker(), 0));
      head.addEpochs(grant == null ? history.pausedAt() : grant.epoch());
      recalled.set(i, grant != null && grant.recalled());
      failed.set(i, failing.contains(item));
      overdue.set(i, recalled.get(i) && stuck.contains(item));
      if (i < listed && !histories.isEmpty()) {
        head.addRestarts(history.restarts())
            .addStreaks(history.streak())
            .addSuspicions(history.suspicion())
            .addLasted(history.lasted())
            .addPauses(history.pause())
            .addFailedOn(positions.getOrDefault(history.failedOn(), 0));
      }
    }
    return head.setListed(listed)
        .setRecalled(ByteString.copyFrom(recalled.toByteArray()))
        .setFailing(ByteString.copyFrom(failed.toByteArray()))
        .setStuck(ByteString.copyFrom(overdue.toByteArray()))
        .addAllWorkers(workers)
        .build();
  }

  /** Whether its items are kept in pieces. */
  boolean isLarge() {
    return record.getPiecesCount() + record.getUnlistedPiecesCount() > 0;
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

  /** The head of a record that replaces this one. {@code timestamp}: Unix seconds. */
  PoolRecord.Builder next(long votedEpoch, long minVersion, long timestamp) {
    return PoolRecord.newBuilder()
        .setName(name())
        .setTerm(Math.max(votedEpoch, record.getTerm()))
        .setIndex(Math.max(minVersion, version() + 1))
        .setTimestamp(Math.max(timestamp, record.getTimestamp()));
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
    // Pools that early releases have stored lack the field.
    return record.getGranted() > 0
        ? record.getGranted()
        : record.getEpochsList().stream().reduce(0L, Math::max);
  }

  /** Also true for a pool that never existed. */
  public boolean isRemoved() {
    return record.getRemoved();
  }

  /** Whether it will be removed once its workers have released all items. */
  public boolean isClosing() {
    return record.getClosing();
  }

  /** Whether this is an election whose last candidate to go has crashed, and none can lead. */
  public boolean isDown() {
    return record.getDown();
  }

  /** Whether it is only kept to show that it is down. It then counts towards no limit. */
  boolean isRemnant() {
    return isDown() && workers().isEmpty();
  }

  /** The list, in the order in which it was given. */
  public List<String> items() {
    return known().listed().names();
  }

  /** Empty if the item has none. It may contain secrets. */
  public String data(String item) {
    return known().listed().data(item);
  }

  /** What operators have set besides the list. This is no stable API. */
  public PoolSettings settings() {
    return record.getSettings();
  }

  /** What the item at this position of {@link #items} counts for; 1 without a weight column. */
  public double weightAt(int position) {
    return known().listed().columns(settings()).weightAt(position);
  }

  /** The zone of the item at this position of {@link #items}; empty if it has none. */
  public String zoneAt(int position) {
    return known().listed().columns(settings()).zoneAt(position);
  }

  Items known() {
    return state().items;
  }

  public History history(String item) {
    return state().histories.getOrDefault(item, History.NONE);
  }

  /** Of the items that have one. */
  Map<String, History> histories() {
    return Collections.unmodifiableMap(state().histories);
  }

  /** The items whose workers have been told to release them. */
  Set<String> recalled() {
    return Collections.unmodifiableSet(state().recalled);
  }

  /** Sorted by ID. */
  public List<PoolWorker> workers() {
    return record.getWorkersList();
  }

  public Optional<PoolWorker> worker(String id) {
    return Optional.ofNullable(state().workers.get(id));
  }

  /** The stored worker with the ID and incarnation of {@code asking}. */
  Optional<PoolWorker> incarnationOf(PoolWorker asking) {
    return worker(asking.getId()).filter(it -> it.getIncarnation().equals(asking.getIncarnation()));
  }

  /** By item. Includes items that are no longer listed. */
  public Map<String, Grant> grants() {
    return Collections.unmodifiableMap(state().grants);
  }

  /** Empty unless a responsive worker has the item, and may keep it. */
  public Optional<Holder> holder(String item) {
    return Optional.ofNullable(grants().get(item))
        .filter(grant -> !grant.recalled())
        .flatMap(grant ->
            worker(grant.worker())
                .filter(Pool::isResponsive)
                .map(it -> new Holder(it, grant.epoch())));
  }

  public Map<String, Grant> grantsOf(String worker) {
    return Collections.unmodifiableMap(state().grantsByWorker.getOrDefault(worker, Map.of()));
  }

  /**
   * The recalled items that a worker has kept beyond its stop time, because their work hasn't
   * ended. Includes items that are no longer listed.
   */
  public List<String> stuckOf(String worker) {
    return grantsOf(worker).keySet().stream().filter(state().stuck::contains).toList();
  }

  /** The same for all workers. */
  Set<String> stuck() {
    return Collections.unmodifiableSet(state().stuck);
  }

  /** Whether an operator has had the renewals of this incarnation refused. */
  boolean hasEvicted(PoolWorker asking) {
    return incarnationOf(asking)
        .filter(it -> WorkerState.of(it) == WorkerState.EVICTED)
        .isPresent();
  }

  /** Items that a worker has given up, and that haven't recovered since. */
  public Set<String> failing() {
    return Collections.unmodifiableSet(state().failing);
  }

  /** Why some of the {@link #failing} items were given up; the latest first. */
  public List<PoolFailure> failures() {
    return record.getFailuresList();
  }

  /** The hosts whose workers keep crashing, sorted. */
  public List<String> crashingHosts() {
    return record.getHostsList().stream()
        .filter(it -> it.getPause() > 0)
        .map(PoolHost::getNode)
        .sorted()
        .toList();
  }

  /**
   * The last worker that has started with a list that shares nothing with this one. This is no
   * stable API.
   */
  public PoolOtherList otherList() {
    return record.getOtherList();
  }

  /** What has happened so far. This is no stable API. */
  public Timeline timeline() {
    return new Timeline(record);
  }

  /** The size that counts towards the limits. */
  int bytes() {
    return state().bytes;
  }

  /** How many items a worker takes at most. */
  public static int capacity(PoolWorker worker) {
    return WorkerState.capacity(worker);
  }

  /** Whether a worker can be given items: it hears answers, and renews its lease. */
  public static boolean isResponsive(PoolWorker worker) {
    return WorkerState.of(worker).isResponsive();
  }

  public static boolean canTakeItems(PoolWorker worker) {
    return WorkerState.of(worker).canTakeItems();
  }

  /** The name by which a candidate appears in the ring that has the election's name. */
  public static String instanceOrId(PoolWorker worker) {
    return Succession.instanceOrId(worker);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Pool pool && hasRecord(pool.record);
  }

  /** Pieces are compared as bytes, because protobuf would turn their data into strings for good. */
  @SuppressWarnings("ReferenceEquality")
  private boolean hasRecord(PoolRecord other) {
    return record == other
        || (record.getDataCount() == 0
            ? record.equals(other)
            : record.toByteString().equals(other.toByteString()));
  }

  @Override
  public int hashCode() {
    return Objects.hash(name(), version());
  }

  @Override
  public String toString() {
    return name() + "@" + record.getTerm() + "/" + version();
  }
}
