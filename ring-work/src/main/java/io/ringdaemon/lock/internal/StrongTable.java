package io.ringdaemon.lock.internal;

import io.ringdaemon.command.Result;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.lock.internal.LockMode.Stored;
import io.ringdaemon.lock.internal.LockMode.Survey;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.table.KeeperTimer;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The copy of a ring's locks that its voters keep. Every daemon of a ring with voters takes part,
 * with or without the option {@code locks.strong}. {@link LockMode} decides whether the copy is in
 * use; this class gives it the facts, and commits its revisions.
 *
 * <p>Revisions aren't gossiped: they travel only between the leader and the voters.
 *
 * <p><b>Threading:</b> confined to the loop, except for methods that say otherwise. <b>Bounds:</b>
 * see {@link Capacity}.
 *
 * @param <V> the table of sessions and keys
 */
@SuppressWarnings(
    "FutureReturnValueIgnored") // a decision that fails is made again in the next term
public final class StrongTable<V extends EntryMap<?, V>> {
  /** Begins the topic of the messages about advisory locks. */
  public static final String ADVISORY_TOPIC = "locks";

  private static final String TOPIC = "strong-locks";

  private static final Duration TICK = Duration.ofMillis(100);
  private static final Duration SURVEY = Duration.ofMillis(500);

  /** In an instance's {@code versions}: "strl", with the bits below. */
  private static final long COMPONENT = 0x7374726cL;

  private static final long HAS_OPTION = 1;
  private static final long IS_STRONG = 2;
  private static final long TAKES_COMMITS = 16;

  /** The followers among five voters. In a larger cluster, gossip spares the leader. */
  private static final int MAX_COMMIT_RECEIVERS = 4;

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

  private final World world;
  private final NodeLife self;
  private final RingMember ring;
  private final Key<V> advisory;

  private final KvStore store;
  private final Key<Revisions<V>> key;
  private final SharedTable<Revisions<V>> shared;
  private final List<KeeperTimer> timers;
  private @Nullable Keeper<V> keeper;
  private volatile LockMode mode;
  private List<NodeLife> commitReceivers = List.of();
  private long lastNumber; // never used twice, even if a term is resumed with the same epoch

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
    this.advisory = advisory;
    this.mode = LockMode.atStart(option);
    this.store = new InMemoryKvStore(world);
    this.key = new Key<>(advisory.name(), new RevisionCodec<>(advisory.codec()));
    var context =
        new SharedTable.Context(
            world,
            new TableStore.Gossiped(store, courier),
            self,
            ring::ring,
            ring::leadership,
            ring.majority());
    this.timers =
        List.of(
            new KeeperTimer(world.loop(), () -> TICK, this::isBusy, this::tick),
            new KeeperTimer(world.loop(), () -> SURVEY, this::isBusy, this::survey));
    this.shared = SharedTable.open(context, TOPIC, key, disk, new TableOwner());
    store.watch(
        key, revisions -> revisions.latest().ifPresent(it -> mode = mode.onLearned(it.strong())));
    timers.forEach(KeeperTimer::start);
    ring.listen(this::wake);
    ring.listenToEntries(this::wake);
    announce();
  }

  private final class TableOwner implements SharedTable.Owner<Revisions<V>> {
    @Override
    public void onLeading() {
      mode = mode.onNewTerm();
      world.loop().execute(StrongTable.this::survey);
      world.loop().execute(StrongTable.this::tick);
    }

    @Override
    public void wake() {
      StrongTable.this.wake();
    }

    @Override
    public boolean hasDataBefore(Revisions<V> table, long epoch) {
      return table
          .latest()
          .filter(it -> it.epoch() < epoch && it.table().totals().bytes() > 0)
          .isPresent();
    }

    /** A change of the voters doesn't wait for this table in a ring that doesn't use it. */
    @Override
    public boolean inUse() {
      return mode.mayBeStrong(stored()) || mode.survey().mayBegin();
    }
  }

  /** Sets the one keeper, or with null removes it. */
  public void keptBy(@Nullable Keeper<V> next) {
    keeper = next;
    wake();
    mode = mode.onNewTerm();
  }

  /** The nodes to which a leader sends committed changes at once. */
  public List<NodeLife> commitReceivers() {
    return commitReceivers;
  }

  public Mode mode() {
    return switch (mode.stateAt(epoch())) {
      case STRONG -> Mode.STRONG;
      case ADVISORY, UNUSED -> Mode.ADVISORY;
      case UNDECIDED, CONFIRMING, BEGINNING, ENDING -> Mode.UNDECIDED;
    };
  }

  /** See {@link LockMode#isStrong}. Any thread. */
  public boolean isStrong() {
    return mode.isStrong();
  }

  /** See {@link LockMode#expectsStrong}. Any thread. */
  public boolean expectsStrong() {
    return mode.expectsStrong();
  }

  /**
   * The daemons that can lead and lack the option, if any has it or locks are strong. Any thread.
   */
  public List<String> missing() {
    Survey known = mode.survey();
    return known.anyOption() ? known.missing() : List.of();
  }

  /** Why this node leads but can't change strong locks; empty if it can. Any thread. */
  public Optional<String> obstacle() {
    return shared.obstacle().filter(any -> mode.knownStrong() || mode.survey().mayBegin());
  }

  /**
   * The table that the next change would see; empty unless this node leads and locks are strong.
   */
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
        .<Result<R>>apply(state -> {
          if (mode() != Mode.STRONG) {
            return SharedTable.Outcome.unchanged(Result.noLeader(""), state);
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
          ExecutedIds executed = last.executed().with(outcome.transactions().values());
          return write(state, result, true, outcome.table(), executed);
        })
        .thenApply(done -> done.effect().orElseGet(done::asRefusal));
  }

  private <R> SharedTable.Outcome<Revisions<V>, R> write(
      SharedTable.State<Revisions<V>> state, R result, boolean on, V table, ExecutedIds executed) {
    lastNumber = Math.max(lastNumber, state.table().latest().map(Revision::number).orElse(0L)) + 1;
    Revisions<V> next =
        state.table().with(new Revision<>(state.votedEpoch(), lastNumber, on, table, executed));
    return new SharedTable.Outcome<>(result, next, next, Map.of());
  }

  private long epoch() {
    return ring.leadership()
        .filter(it -> it.selfLeads(world.nanoTime()) || it.isLapsed(world.nanoTime()))
        .map(Leadership::epoch)
        .orElse(0L);
  }

  private Optional<Revision<V>> latest() {
    return shared.current().orElseGet(() -> store.get(key)).latest();
  }

  private Stored stored() {
    return latest().map(it -> it.strong() ? Stored.STRONG : Stored.ADVISORY).orElse(Stored.NONE);
  }

  private void wake() {
    timers.forEach(KeeperTimer::wake);
  }

  private boolean isBusy() {
    return epoch() != 0 && (mode() == Mode.UNDECIDED || shared.obstacle().isPresent());
  }

  private void tick() {
    if (keeper == null
        && !mode.option()
        && !mode.survey().anyOption()
        && !mode.mayBeStrong(stored())) {
      return; // nobody has asked for locks, so this node only answers
    }
    shared.tick();
    long epoch = epoch();
    if (epoch == 0 || mode.state().commits()) {
      return;
    }
    if (shared.current().isEmpty()) {
      mode = mode.onVotersSilent(epoch, stored(), shared.obstacle().isPresent());
      return;
    }
    Optional<V> first = firstStrongLocks();
    mode = mode.onVotersHeard(epoch, stored(), first.isPresent());
    switch (mode.state()) {
      case CONFIRMING ->
          commit(true, latest().orElseThrow().table(), latest().orElseThrow().executed());
      case BEGINNING -> commit(true, first.orElseThrow(), ExecutedIds.NONE);
      case ENDING -> commit(false, advisory.codec().empty(), ExecutedIds.NONE);
      case STRONG, UNDECIDED, UNUSED, ADVISORY -> {}
    }
  }

  /** The advisory locks, if they are about to become strong, and fit. */
  private Optional<V> firstStrongLocks() {
    return keeper != null && mode.survey().mayBegin() && stored() != Stored.STRONG
        ? keeper.advisoryLocks().filter(Capacity::fits)
        : Optional.empty();
  }

  private void commit(boolean strong, V table, ExecutedIds executed) {
    shared
        .apply(state -> write(state, strong, strong, table, executed))
        .thenAccept(result -> {
          if (result.effect().isEmpty()) {
            mode = mode.onCommitFailed();
            return;
          }
          mode = mode.onCommitted();
          announce();
          if (strong && keeper != null) {
            keeper.onCommitted(table);
          }
        });
  }

  private void survey() {
    boolean option = mode.option();
    List<InstanceDesc> others =
        ring.ring().instances().stream()
            .map(Instance::desc)
            .filter(it -> it.versions().containsKey(InstanceDesc.LEADER_POLICY))
            .filter(it -> !it.origin().node().name().equals(self.name()))
            .toList();
    commitReceivers =
        ring.ring().instances().stream()
            .filter(it -> says(it.desc(), TAKES_COMMITS) && !it.host().equals(self.name()))
            .filter(it ->
                !it.health().down()
                    && !it.health().restarting()
                    && !it.health().reason().equals(Optional.of(Health.Reason.SUSPECTED)))
            .map(it -> it.desc().origin().node())
            .limit(MAX_COMMIT_RECEIVERS)
            .toList();
    boolean canLead = ring.election().isPresent() && ring.lifecycler().isPresent();
    Stream<String> missing =
        others.stream().filter(it -> !says(it, HAS_OPTION)).map(it -> it.origin().node().name());
    Survey survey =
        new Survey(
            (canLead && option) || others.stream().anyMatch(it -> says(it, HAS_OPTION)),
            others.stream().anyMatch(it -> says(it, IS_STRONG)),
            mode.knownStrong() && isRingWhole(),
            Stream.concat(Stream.of(self.name()).filter(any -> canLead && !option), missing)
                .sorted()
                .toList());
    mode = mode.onSurvey(survey);
    Optional<String> leader =
        ring.leadership()
            .flatMap(it -> it.leaderAt(world.nanoTime()))
            .map(Leadership.Leader::instanceId);
    others.stream()
        .filter(it -> leader.equals(Optional.of(it.id())))
        .forEach(it -> mode = mode.onLearned(says(it, IS_STRONG)));
    announce();
  }

  private boolean isRingWhole() {
    return !ring.missesNodes(
        ring.ring().instances().stream()
            .map(it -> it.desc().origin().node().name())
            .collect(Collectors.toSet()));
  }

  private static boolean says(InstanceDesc instance, long bit) {
    return (instance.versions().getOrDefault(COMPONENT, 0L) & bit) != 0;
  }

  private void announce() {
    long bits =
        (mode.option() ? HAS_OPTION : 0)
            | (mode.knownStrong() ? IS_STRONG : 0)
            | (keeper != null && mode.knownStrong() ? TAKES_COMMITS : 0);
    ring.lifecycler().ifPresent(it -> it.publish(COMPONENT, bits));
  }

  public void stop() {
    timers.forEach(KeeperTimer::stop);
    shared.stop();
  }
}
