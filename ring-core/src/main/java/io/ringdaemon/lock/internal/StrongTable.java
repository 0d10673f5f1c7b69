package io.ringdaemon.lock.internal;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.CommandProtocol;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The copy of a ring's locks that its voters keep, and the decision whether it is in use. Every
 * daemon of a ring with voters takes part, with or without the option {@code locks.strong}.
 *
 * <pre>
 *   ADVISORY ──all daemons that can lead have the option──▶ STRONG
 *            ◀─none has it, and none is an older release──
 * </pre>
 *
 * <p>The mode is part of the {@link Revision}, so a new leader learns it from the voters. It then
 * commits a revision of its own before it answers anything. That outranks whatever its predecessors
 * left uncommitted. An older daemon doesn't know all this, and is shut out instead.
 *
 * <p>Revisions aren't gossiped: they travel only between the leader and the voters.
 *
 * <p><b>Threading:</b> confined to the loop, except for methods that say otherwise. <b>Bounds:</b>
 * see {@link #fits}.
 *
 * @param <V> the table of sessions and keys
 */
@SuppressWarnings(
    "FutureReturnValueIgnored") // a decision that fails is made again in the next term
public final class StrongTable<V extends EntryMap<?, V>> {
  /** Of all sessions and keys. Each revision is sent and written whole. */
  public static final int MAX_BYTES = 256 << 10;

  /** A request is repeated for a few seconds after its leader has failed. */
  private static final int MAX_EXECUTED = 2_048;

  private static final Duration TICK = Duration.ofMillis(100);
  private static final Duration SURVEY = Duration.ofMillis(500);

  /** Epochs start from Unix seconds, so no leader has one that is this far ahead. */
  private static final Duration SHUT_OUT = Duration.ofHours(1);

  /** In an instance's {@code versions}: "strl", with the two bits below. */
  private static final long COMPONENT = 0x7374726cL;

  private static final long HAS_OPTION = 1;
  private static final long IS_STRONG = 2;

  /** Which table the leader may change. */
  public enum Mode {
    UNDECIDED,
    ADVISORY,
    STRONG
  }

  /** Whoever grants locks on this node. */
  public interface Keeper<V> {
    /** The advisory locks, for the first strong revision; empty while they aren't known. */
    Optional<V> advisoryLocks();

    /** This leader has committed its first revision of these locks. */
    void onCommitted(V table);
  }

  /**
   * What the ring says about the daemons that can lead.
   *
   * @param whole false while locks are advisory, or if a host may be missing from the ring, as
   *     after a restart of all hosts
   */
  private record Survey(
      boolean anyOption,
      boolean anyStrong,
      boolean whole,
      List<String> missing,
      List<NodeLife> older) {
    boolean mayBegin() {
      return anyOption && missing.isEmpty();
    }

    boolean mayEnd() {
      return !anyOption && whole && older.isEmpty();
    }
  }

  private final World world;
  private final NodeLife self;
  private final RingMember ring;
  private final Courier courier;
  private final Key<V> advisory;
  private final boolean option;
  private final KvStore store;
  private final Key<Revisions<V>> key;
  private final SharedTable<Revisions<V>> shared;
  private final List<PeriodicTask> tasks;
  private @Nullable Keeper<V> keeper;
  private Mode mode = Mode.UNDECIDED;
  private long modeEpoch; // the mode holds only while this node leads with this epoch
  private boolean committed; // whether this term has begun with a revision of its own
  private boolean deciding; // such a revision is under way
  private long lastNumber; // never used twice, even if a term is resumed with the same epoch
  private volatile Survey survey = new Survey(false, false, false, List.of(), List.of());
  private volatile boolean strong; // as far as this node knows

  /**
   * Starts to take part. The ring must have voters.
   *
   * @param advisory where the advisory locks are gossiped
   * @param option whether this node has {@code locks.strong}
   */
  public StrongTable(
      World world,
      NodeLife self,
      RingMember ring,
      Courier courier,
      Key<V> advisory,
      TableDisk<Revisions<V>> disk,
      boolean option) {
    this.world = world;
    this.self = self;
    this.ring = ring;
    this.courier = courier;
    this.advisory = advisory;
    this.option = option;
    this.store = new InMemoryKvStore(world);
    this.key = new Key<>(advisory.name(), new RevisionCodec<>(advisory.codec()));
    var context =
        new SharedTable.Context(world, store, self, ring::ring, ring::leadership, ring.majority());
    this.shared = SharedTable.open(context, courier, "strong-locks", key, disk, new TableOwner());
    store.watch(key, revisions -> revisions.latest().ifPresent(it -> strong = it.strong()));
    this.tasks =
        List.of(
            PeriodicTask.start(world, TICK, 0, this::tick),
            PeriodicTask.start(world, SURVEY, 0, this::survey));
    announce();
  }

  private final class TableOwner implements SharedTable.Owner<Revisions<V>> {
    @Override
    public void onLeading() {
      mode = Mode.UNDECIDED;
      committed = false;
      world.loop().execute(StrongTable.this::survey);
      world.loop().execute(StrongTable.this::tick);
    }

    @Override
    public boolean hasDataBefore(Revisions<V> table, long epoch) {
      return table.latest().filter(it -> it.epoch() < epoch && bytes(it.table()) > 0).isPresent();
    }

    /** Older voters never store it, which must not hold up a ring that doesn't use it. */
    @Override
    public boolean inUse() {
      return mayBeStrong() || survey.mayBegin();
    }
  }

  /** Sets the one keeper, or with null removes it. */
  public void keptBy(@Nullable Keeper<V> next) {
    keeper = next;
    mode = Mode.UNDECIDED;
    committed = false;
  }

  /** The size of the sessions and keys, without tombstones. */
  public static long bytes(EntryMap<?, ?> table) {
    return table.entries().stream()
        .filter(it -> !it.isTombstone())
        .mapToLong(it -> it.size())
        .sum();
  }

  /** Whether a revision may have this table. Tombstones may add a quarter to the limit. */
  public static boolean fits(EntryMap<?, ?> table) {
    return bytes(table) <= MAX_BYTES
        && table.entries().stream().mapToLong(it -> it.size()).sum() <= MAX_BYTES * 5L / 4;
  }

  public Mode mode() {
    return modeEpoch == epoch() ? mode : Mode.UNDECIDED;
  }

  /** Locks stay strong as long as this node has the option, so then it is sure. Any thread. */
  public boolean isStrong() {
    return option && strong;
  }

  /** Also true while a node that has just started can't tell yet. Any thread. */
  public boolean expectsStrong() {
    Survey known = survey;
    return option && (strong || known.anyStrong || known.missing.isEmpty());
  }

  /**
   * The daemons that can lead and lack the option, if any has it or locks are strong. Any thread.
   */
  public List<String> missing() {
    Survey known = survey;
    return known.anyOption || (strong && !known.older.isEmpty()) ? known.missing : List.of();
  }

  /** Why this node leads but can't change strong locks; empty if it can. Any thread. */
  public Optional<String> obstacle() {
    return shared.obstacle().filter(any -> strong || survey.mayBegin());
  }

  /** The table that the next rule would see; empty unless the mode is strong. */
  public Optional<V> current() {
    return shared
        .current()
        .filter(any -> mode() == Mode.STRONG)
        .flatMap(Revisions::latest)
        .map(Revision::table);
  }

  /** As {@link SharedTable#apply}. Refuses unless the mode is strong. */
  @SuppressWarnings("ReferenceEquality") // rules return the same table if nothing changed
  public <R> CompletionStage<Result<R>> apply(SharedTable.Rule<V, R> rule) {
    return shared
        .<Result<R>>apply(
            state -> {
              if (mode() != Mode.STRONG) {
                return SharedTable.Outcome.unchanged(
                    Result.refused("", CommandProtocol.NO_LEADER), state);
              }
              Revision<V> last = state.table().latest().orElseThrow();
              var outcome =
                  rule.apply(
                      new SharedTable.State<>(
                          last.table(), state.votedEpoch(), last.executed()::contains));
              Result<R> result = Result.done("", outcome.result());
              if (outcome.table() == last.table()) {
                return SharedTable.Outcome.unchanged(result, state);
              }
              List<Long> executed = new ArrayList<>(last.executed());
              executed.addAll(outcome.transactions().values());
              executed.subList(0, Math.max(0, executed.size() - MAX_EXECUTED)).clear();
              return write(state, result, true, outcome.table(), executed);
            })
        .thenApply(done -> done.effect().orElseGet(() -> Result.refused("", done.why())));
  }

  private <R> SharedTable.Outcome<Revisions<V>, R> write(
      SharedTable.State<Revisions<V>> state, R result, boolean on, V table, List<Long> executed) {
    lastNumber = Math.max(lastNumber, state.table().latest().map(Revision::number).orElse(0L)) + 1;
    Revisions<V> next =
        state.table().with(new Revision<>(state.votedEpoch(), lastNumber, on, table, executed));
    return new SharedTable.Outcome<>(result, next, next, Map.of());
  }

  private long epoch() {
    return ring.leadership()
        .filter(it -> it.selfLeads(world.nanoTime()))
        .map(Leadership::epoch)
        .orElse(0L);
  }

  private boolean mayBeStrong() {
    return strong
        || survey.anyStrong
        || shared.current().orElseGet(() -> store.get(key)).isStrong();
  }

  private void tick() {
    if (keeper == null && !option && !survey.anyOption && !mayBeStrong()) {
      return; // nobody has asked for locks, so this node only answers
    }
    shared.tick();
    Optional<Revisions<V>> known = shared.current();
    if (epoch() == 0 || deciding) {
      return;
    }
    if (known.isPresent()) {
      decide(known.get());
    } else {
      // Older daemons never answer. Advisory locks must not depend on the voters' disks either.
      boolean waited =
          shared.obstacle().isPresent() || (!survey.anyOption && !survey.older.isEmpty());
      enter(waited && !mayBeStrong() && !survey.mayBegin() ? Mode.ADVISORY : Mode.UNDECIDED);
    }
  }

  private void enter(Mode next) {
    mode = next;
    modeEpoch = epoch();
  }

  /** Only with the revisions of most voters. */
  private void decide(Revisions<V> known) {
    Keeper<V> granting = keeper;
    Codec<V> tables = advisory.codec();
    if (known.isStrong()) {
      Revision<V> last = known.latest().orElseThrow();
      if (!committed) {
        commit(true, last.table(), last.executed());
      } else if (survey.mayEnd()) {
        commit(false, tables.empty(), List.of());
      }
      return;
    }
    Optional<V> first =
        granting != null && survey.mayBegin() ? granting.advisoryLocks() : Optional.empty();
    if (first.filter(StrongTable::fits).isPresent()) {
      commit(true, first.get(), List.of());
    } else if (!committed && (survey.anyOption || known.latest().isPresent())) {
      commit(false, tables.empty(), List.of());
    } else if (first.isPresent() || !survey.mayBegin()) {
      strong = false;
      enter(Mode.ADVISORY);
    }
  }

  private void commit(boolean on, V table, List<Long> executed) {
    enter(Mode.UNDECIDED);
    deciding = true;
    shared
        .apply(state -> write(state, on, on, table, executed))
        .thenAccept(
            result -> {
              deciding = false;
              if (result.effect().isPresent()) {
                committed = true;
                strong = on;
                enter(on ? Mode.STRONG : Mode.ADVISORY);
                announce();
                if (on && keeper != null) {
                  keeper.onCommitted(table);
                }
              }
            });
  }

  private void survey() {
    List<InstanceDesc> others =
        ring.ring().instances().stream()
            .map(Instance::desc)
            .filter(it -> it.versions().containsKey(InstanceDesc.LEADER_POLICY))
            .filter(it -> !it.origin().node().name().equals(self.name()))
            .toList();
    boolean canLead = ring.election().isPresent() && ring.lifecycler().isPresent();
    Stream<String> missing =
        others.stream().filter(it -> !says(it, HAS_OPTION)).map(it -> it.origin().node().name());
    survey =
        new Survey(
            (canLead && option) || others.stream().anyMatch(it -> says(it, HAS_OPTION)),
            others.stream().anyMatch(it -> says(it, IS_STRONG)),
            strong && isRingWhole(),
            Stream.concat(Stream.of(self.name()).filter(any -> canLead && !option), missing)
                .sorted()
                .toList(),
            others.stream().filter(StrongTable::isOlder).map(it -> it.origin().node()).toList());
    Optional<String> leader =
        ring.leadership()
            .flatMap(it -> it.leaderAt(world.nanoTime()))
            .map(Leadership.Leader::instanceId);
    others.stream()
        .filter(it -> leader.equals(Optional.of(it.id())) && !isOlder(it))
        .forEach(it -> strong = says(it, IS_STRONG));
    announce();
    if (strong) {
      survey.older.forEach(this::shutOut);
    }
  }

  private boolean isRingWhole() {
    return !ring.missesNodes(
        ring.ring().instances().stream()
            .map(it -> it.desc().origin().node().name())
            .collect(Collectors.toSet()));
  }

  private static boolean isOlder(InstanceDesc instance) {
    return !ProtocolLevel.STRONG_LOCKS.isSupportedBy(instance.protocol());
  }

  private static boolean says(InstanceDesc instance, long bit) {
    return (instance.versions().getOrDefault(COMPONENT, 0L) & bit) != 0;
  }

  private void announce() {
    long bits = (option ? HAS_OPTION : 0) | (strong ? IS_STRONG : 0);
    ring.lifecycler().ifPresent(it -> it.publish(COMPONENT, bits));
  }

  /**
   * Sends an older daemon an empty change of its advisory locks, as if from a much later leader. It
   * then grants none until it restarts, even if it leads the ring.
   */
  private void shutOut(NodeLife older) {
    TableMessage change =
        TableMessage.newBuilder()
            .setEpoch(world.now().plus(SHUT_OUT).getEpochSecond())
            .setCopy(ByteString.EMPTY)
            .build();
    courier.send(older, Courier.topic("locks", advisory.name()), change.toByteArray());
  }

  public void stop() {
    tasks.forEach(PeriodicTask::stop);
    shared.stop();
  }
}
