package io.ringdaemon.lock;

import io.ringdaemon.command.CommandForwarder;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.lock.internal.StrongTable;
import io.ringdaemon.lock.internal.StrongTable.Mode;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.table.CopyAge;
import io.ringdaemon.table.DiskWait;
import io.ringdaemon.table.KeeperTimer;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.table.internal.ValueStore;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.SilenceClock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Manages the locks of a ring: executes commands according to {@link LockRules}, and ends sessions
 * that expired or whose node failed.
 *
 * <p><b>Guarantees:</b> in gossip, no two sessions hold a key at the same time, as long as the
 * nodes can reach each other and no two of them fail at the same moment. <b>Not guaranteed:</b>
 * during a network partition, each side has a leader, which can grant the same key. In etcd and
 * Consul, and while a {@link StrongTable} is in use, a key has at most one holder even then.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@code maxMemory} for the table; {@code
 * CommandProtocol} limits how many commands wait.
 */
public final class LockKeeper implements CommandForwarder.Executor<LockCommand, LockResult> {
  /** The reason for a refusal while there is no leader. Clients know this text from Consul. */
  public static final String NO_LEADER = "No cluster leader";

  /**
   * The reason for a refusal if the change may have been made anyway. Clients know this text from
   * Consul.
   */
  public static final String LEADERSHIP_LOST = "leadership lost while committing log";

  private static final long MILLI = 1_000_000;
  private static final Duration TICK = Duration.ofMillis(100);

  private static final long SWEEP = Duration.ofMillis(500).toNanos();

  /** A node may be down or missing for this long, for example to restart. */
  private static final long RESTART = Duration.ofSeconds(10).toNanos();

  /**
   * A node that starts with saved sessions and meets no peer ends none of them for this long. Its
   * network may be late, and the sessions in use elsewhere.
   */
  private static final long LATE_NETWORK = Duration.ofMinutes(1).toNanos();

  private static final Duration CONFIRMED_DEAD_AFTER = Duration.ofSeconds(10);

  private static final Optional<Health.Reason> SUSPECTED = Optional.of(Health.Reason.SUSPECTED);

  /** After the store was unavailable, other nodes look dead until their heartbeats arrive. */
  private static final long STORE_SETTLES = Duration.ofSeconds(10).toNanos();

  /** Of a value in etcd or Consul. The rest is for renewals and tombstones. */
  private static final double SHARE_WITH_RESERVE = 0.99;

  private final World world;
  private final KvStore store;
  private final Key<LockTable> key;
  private final NodeLife self;
  private final Supplier<Ring> ring;

  private final SharedTable<LockTable> shared;
  private final TableDisk<LockTable> disk;
  private final DiskWait diskWait;
  private final Optional<StrongTable<LockTable>> strong;
  private final Optional<CommitPublisher> publisher;
  private final LockRules rules;
  private final SilenceClock ownClock; // for a ring without an election
  private final LongUnaryOperator silenceClock;
  private final SessionTimers timers = new SessionTimers();

  private final KeeperTimer timer;
  private TableSurvey survey = TableSurvey.of(LockTable.EMPTY);
  private final GossipCheck gossipCheck = new GossipCheck();

  private long lastIndex;
  private long savedIndex; // advisory changes up to this one are known to be on the disk
  private volatile double storeFullness;
  private long sweptAt;
  private long troubledAt; // when the store last failed, or this process was paused

  /**
   * Instances that failed while this node could reach most others, so a partition isn't the cause.
   */
  private final Set<String> dead = new HashSet<>();

  private boolean cutOff;

  /** Since when nodes that sessions depend on are down or missing, by {@link #sessionTime}. */
  private final Map<String, Long> missing = new HashMap<>();

  private final CompletableFuture<Void> loaded = new CompletableFuture<>();

  private @Nullable SavedLocks saved; // null once merged, or if there were none
  private long endsSessionsFrom;

  private final class TableOwner implements SharedTable.Owner<LockTable> {
    @Override
    public void onLeading() {
      restore();
      lastIndex = strong.flatMap(StrongTable::current).map(LockTable::index).orElse(0L);
      timers.restart();
      loaded.complete(null);
    }

    @Override
    public void wake() {
      LockKeeper.this.wake();
    }

    @Override
    public boolean restored() {
      return saved == null;
    }

    @Override
    public void onPrepared() {
      var _ = store.firstContact().thenRun(() -> loaded.complete(null));
    }

    @Override
    public LockTable toWriteBack(LockTable restored, LockTable seen) {
      return LockRules.toWriteBack(restored, seen);
    }

    @Override
    public void onMerged(LockTable entries) {
      lastIndex = Math.max(lastIndex, entries.index());
    }
  }

  private final class StrongKeeper implements StrongTable.Keeper<LockTable> {
    @Override
    public Optional<LockTable> advisoryLocks() {
      return shared.current().map(it -> StrongRules.trimmed(it, world.now().toEpochMilli()));
    }

    @Override
    public void onCommitted(LockTable table) {
      lastIndex = Math.max(lastIndex, table.index());
      timers.restart();
      missing.clear();
      var _ = publish(table).thenRun(() -> loaded.complete(null));
    }
  }

  /** Starts to manage the locks. */
  public LockKeeper(
      LockContext context, Supplier<Ring> ring, Supplier<Optional<Leadership>> leadership) {
    this(context, ring, leadership, Optional.empty());
  }

  /** {@code ofElection}: the clock that jobs and pools use too. */
  LockKeeper(
      LockContext context,
      Supplier<Ring> ring,
      Supplier<Optional<Leadership>> leadership,
      Optional<LongUnaryOperator> ofElection) {
    BooleanSupplier isLapsed =
        () -> leadership.get().filter(it -> it.isLapsed(context.world().nanoTime())).isPresent();
    this.ownClock = new SilenceClock(isLapsed, context.world().nanoTime() / MILLI);
    this.silenceClock = ofElection.orElse(ownClock::at);
    this.strong = context.strong();
    this.world = context.world();
    this.store = context.tables().kv();
    this.key = context.key();
    this.disk = context.disk();
    this.self = context.self();
    this.ring = ring;
    this.rules = new LockRules(context.maxMemory());
    this.sweptAt = world.nanoTime();
    this.troubledAt = sweptAt;
    this.saved = context.saved().table().entries().isEmpty() ? null : context.saved();
    boolean anySession =
        !context.saved().table().sessions().stream().allMatch(LockEntry::isTombstone);
    this.endsSessionsFrom = sweptAt + (anySession ? LATE_NETWORK : 0);
    this.timer = new KeeperTimer(world.loop(), () -> TICK, this::isBusy, this::tick);
    // Advisory locks wait for no majority.
    var advisory =
        new SharedTable.Context(world, context.tables(), self, ring, leadership, Optional.empty());
    this.shared =
        SharedTable.open(advisory, StrongTable.ADVISORY_TOPIC, key, disk, new TableOwner());
    this.diskWait = new DiskWait(List.of(shared));
    this.publisher = strong.map(it -> new CommitPublisher(context, it::commitReceivers));
    strong.ifPresent(it -> it.keptBy(new StrongKeeper()));
    timer.start();
    var _ = store.firstContact().thenRun(this::onFirstContact);
  }

  private void onFirstContact() {
    endsSessionsFrom = world.nanoTime();
    if (saved != null && saved.age().isOld(world.now())) {
      world.loop().after(CopyAge.WAIT_FOR_PEERS, this::restoreBesidePeers);
    } else {
      restoreBesidePeers();
    }
  }

  /** If the peer has just started, too, a third node may know more: wait for a leader then. */
  private void restoreBesidePeers() {
    boolean complete = saved == null || !store.get(key).entries().isEmpty();
    restore();
    if (complete) {
      loaded.complete(null);
    }
  }

  private void restore() {
    SavedLocks pending = saved;
    saved = null;
    if (pending != null
        && pending.isSuperseded(store.get(key), ring.get(), self.name(), world.now())) {
      disk.endHold(false);
    } else if (pending != null) {
      var _ = merge(pending.toRestore(store.get(key), self.name(), world.now(), rules));
    }
  }

  /**
   * Completes once this node knows the sessions and keys that existed when it started, or leads
   * without any other node.
   */
  public CompletionStage<Void> loaded() {
    return loaded;
  }

  /** Stops all timers and no longer answers other nodes. */
  public void stop() {
    timer.stop();
    strong.ifPresent(it -> it.keptBy(null));
    publisher.ifPresent(CommitPublisher::stop);
    shared.stop();
  }

  /** That of advisory locks, or the one in etcd or Consul. */
  SharedTable<LockTable> shared() {
    return shared;
  }

  Optional<String> obstacle() {
    return shared.obstacle();
  }

  /** How many milliseconds a session has left; 0 if this node doesn't know. */
  public long millisLeft(String session) {
    return timers.millisLeft(session, sessionTime());
  }

  /**
   * The nanoseconds by which sessions end. In etcd and Consul that is elapsed time, because clients
   * renew their sessions at other nodes while this one is paused.
   */
  private long sessionTime() {
    long now = world.nanoTime();
    return shared.hasManyWriters() ? now : silenceClock.applyAsLong(now / MILLI) * MILLI;
  }

  /** Empty, because commands depend on single entries and not on the whole table. */
  @Override
  public String version() {
    return "";
  }

  @Override
  public Optional<Instance> writer(LockCommand command, long epoch) {
    return Optional.empty();
  }

  @Override
  public CompletionStage<LockTable> mergeResult(
      Request<LockCommand> request, Result<LockResult> result) {
    return store.accept(key, result.effect().map(LockResult::entries).orElse(LockTable.EMPTY));
  }

  private CompletionStage<LockTable> merge(LockTable entries) {
    return store.cas(key, held -> held.merge(entries).value());
  }

  @Override
  public CompletionStage<Result<LockResult>> execute(Request<LockCommand> request) {
    LockCommand command = request.command();
    var keepsSavedValue = new AtomicBoolean();
    SharedTable.Rule<LockTable, LockResult> rule =
        state -> {
          keepsSavedValue.set(command.isEnd() && keepsSavedValue(state.table(), command));
          return execute(state, command);
        };
    // Creating, renewing or destroying a session again does no harm.
    Supplier<CompletionStage<Result<LockResult>>> change =
        () ->
            apply(
                    command instanceof LockCommand.Transaction
                        ? SharedTable.Rule.atMostOnce(rule)
                        : rule)
                .thenApply(LockKeeper::inConsulsWords);
    if (mode() != Mode.ADVISORY || !command.writes()) {
      return change.get();
    }
    if (!command.isEnd()) {
      return diskWait.confirm(change).thenApply(this::noteSaved);
    }
    // A holder can release its lock even if the disk fails, but no unsaved value is confirmed.
    return change
        .get()
        .thenCompose(result ->
            keepsSavedValue.get() || result.effect().filter(LockResult::done).isEmpty()
                ? diskWait.sync().thenApply(failure -> result)
                : DiskWait.onceSaved(result, diskWait::sync));
  }

  private Result<LockResult> noteSaved(Result<LockResult> result) {
    result.effect().ifPresent(it -> savedIndex = Math.max(savedIndex, it.entries().index()));
    return result;
  }

  /** Whether this end of a session or lock writes no value but the one that the disk has. */
  private boolean keepsSavedValue(LockTable table, LockCommand end) {
    if (!(end instanceof LockCommand.Transaction transaction)) {
      return true;
    }
    Operation release = transaction.operations().getFirst();
    return table
        .entry(LockEntry.key(release.key()))
        .filter(entry ->
            entry.index() <= savedIndex
                && entry.content() instanceof LockedKey held
                && held.equals(held.with(release.value(), release.flags())))
        .isPresent();
  }

  private static Result<LockResult> inConsulsWords(Result<LockResult> result) {
    return result.effect().isPresent()
        ? result
        : Result.refused(
            "", result.cause() == Result.Cause.NO_LEADER ? NO_LEADER : LEADERSHIP_LOST);
  }

  /** Makes an edit, and answers once it is on a disk. */
  <R> CompletionStage<Result<R>> edit(
      SharedTable.Rule<LockTable, R> rule, Function<R, LockTable> changes) {
    return mode() == Mode.ADVISORY
        ? diskWait.confirm(() -> apply(rule, changes))
        : apply(rule, changes);
  }

  Mode mode() {
    return strong.map(StrongTable::mode).orElse(Mode.ADVISORY);
  }

  private LockRules rules() {
    return mode() == Mode.STRONG ? LockRules.STRONG : rules;
  }

  private CompletionStage<Result<LockResult>> apply(SharedTable.Rule<LockTable, LockResult> rule) {
    return apply(rule, LockResult::entries);
  }

  /** The {@code changes} of strong locks reach gossip only after the voters have them. */
  <R> CompletionStage<Result<R>> apply(
      SharedTable.Rule<LockTable, R> rule, Function<R, LockTable> changes) {
    if (mode() == Mode.ADVISORY) {
      return strong.isEmpty() ? shared.apply(rule) : applyIfStillAdvisory(rule);
    }
    return strong
        .orElseThrow()
        .apply(rule)
        .thenCompose(result ->
            publisher
                .orElseThrow()
                .publish(result.effect().map(changes).orElse(LockTable.EMPTY))
                .thenApply(merged -> result));
  }

  /** The locks may become strong while a rule waits, and would then lack its change. */
  private <R> CompletionStage<Result<R>> applyIfStillAdvisory(SharedTable.Rule<LockTable, R> rule) {
    return shared
        .<Result<R>>apply(state -> {
          if (mode() != Mode.ADVISORY) {
            return SharedTable.Outcome.unchanged(Result.noLeader(""), state);
          }
          var outcome = rule.apply(state);
          return new SharedTable.Outcome<>(
              Result.done("", outcome.result()),
              outcome.table(),
              outcome.changes(),
              outcome.transactions());
        })
        .thenApply(done -> done.effect().orElseGet(done::asRefusal));
  }

  private CompletionStage<LockTable> publish(LockTable committed) {
    return merge(StrongRules.unpublished(committed, store.get(key)));
  }

  /** Makes the gossiped copy equal to the strong locks. */
  private SharedTable.Outcome<LockTable, LockResult> correctGossip(
      SharedTable.State<LockTable> state) {
    List<String> ids = gossipCheck.differing(state.table(), store.get(key));
    LockTable gossiped = store.get(key).only(ids);
    lastIndex = Math.max(lastIndex, gossiped.index());
    LockTable again = StrongRules.corrections(state.table(), gossiped, nextIndex());
    LockTable table = state.table().merge(again).value();
    LockResult result =
        new LockResult(List.of(), List.of(), StrongRules.unpublished(table.only(ids), gossiped));
    return again.entries().isEmpty()
        ? SharedTable.Outcome.unchanged(result, state)
        : new SharedTable.Outcome<>(
            result, StrongRules.trimmed(table, world.now().toEpochMilli()), again, Map.of());
  }

  private SharedTable.Outcome<LockTable, LockResult> execute(
      SharedTable.State<LockTable> state, LockCommand command) {
    long id = command instanceof LockCommand.Transaction transaction ? transaction.id() : 0;
    if (state.executed().test(id)) {
      LockResult result = rules.executedBefore(state.table(), (LockCommand.Transaction) command);
      return SharedTable.Outcome.unchanged(answered(command, result), state);
    }
    long now = world.now().toEpochMilli();
    LockRules.Outcome outcome =
        shared.hasManyWriters()
            ? withinStore(
                state.table(),
                command,
                rules.applyInStore(state.table(), command, nextIndex(), now))
            : rules().apply(state.table(), command, nextIndex(), now);
    if (mode() == Mode.STRONG) {
      outcome = StrongRules.limited(state.table(), command, outcome, now);
    }
    LockTable changes = outcome.result().entries();
    return new SharedTable.Outcome<>(
        answered(command, outcome.result()),
        outcome.table(),
        changes,
        id == 0 ? Map.of() : Map.of(changes.index(), id));
  }

  /**
   * Refuses what doesn't fit into a value of etcd or Consul. Plain writes leave room for elections.
   */
  @SuppressWarnings("ReferenceEquality") // rules return the same table if nothing changed
  private LockRules.Outcome withinStore(
      LockTable before, LockCommand command, LockRules.Outcome outcome) {
    LockTable next = outcome.table();
    // A client would take a refused renewal for the end of its session.
    if (next == before
        || !(command instanceof LockCommand.Transaction
            || command instanceof LockCommand.CreateSession)) {
      return outcome;
    }
    boolean grows = next.totals().bytes() > before.totals().bytes();
    double share =
        !grows
            ? 1
            : LockRules.mayUseReserve(command) ? SHARE_WITH_RESERVE : ValueStore.SHARE_FOR_GROWTH;
    boolean surelyFits =
        shared.fullness(next, outcome.result().entries().totals().bytes()) <= share;
    return surelyFits
        ? outcome
        : shared
            .tooLarge(next, share)
            .map(why -> LockRules.noRoom(before, " (" + why + ")"))
            .orElse(outcome);
  }

  /** Of the store's limit for plain writes; 0 in gossip. Any thread. */
  double storeFullness() {
    return storeFullness;
  }

  private LockResult answered(LockCommand command, LockResult result) {
    if (command instanceof LockCommand.RenewSession && result.done()) {
      LockEntry entry = result.results().getFirst();
      timers.renew(entry.name(), (Session) entry.content(), sessionTime());
    }
    return rules().fitsMessage(result)
        ? result
        : new LockResult( // the store has the entries
            result.failures(), result.results(), LockTable.EMPTY, result.repeated());
  }

  long nextIndexAbove(long floor) {
    lastIndex = Math.max(lastIndex, floor);
    return nextIndex();
  }

  private long nextIndex() {
    long date = Math.max(world.now().toEpochMilli(), shared.lostUntil());
    lastIndex = Math.max(lastIndex + 1, date * 1_000);
    return lastIndex;
  }

  /** Must be called after each change of the ring or its leader. */
  void wake() {
    timer.wake();
  }

  /** Strong locks are gossiped too, so the store's copy shows whether there are any. */
  private boolean isBusy() {
    return shared.hasManyWriters()
        || obstacle().isPresent()
        || (shared.current().isPresent() && !store.get(key).entries().isEmpty());
  }

  private void tick() {
    long now = world.nanoTime();
    ownClock.onTick(now / MILLI, now / MILLI + TICK.toMillis());
    shared.tick();
    storeFullness =
        shared
            .current()
            .map(it -> shared.fullness(it, 0) / ValueStore.SHARE_FOR_GROWTH)
            .orElse(0.0);
    if (now - sweptAt >= SWEEP - TICK.toNanos() / 2) {
      if (now - sweptAt > 4 * SWEEP) {
        troubledAt = now;
      }
      sweptAt = now;
      sweep();
    }
  }

  private void sweep() {
    long now = world.nanoTime();
    troubledAt = store.trouble(key.name()).isPresent() ? now : troubledAt;
    if (shared.hasManyWriters() && now - troubledAt < STORE_SETTLES) {
      return;
    }
    countOthers();
    if (mode() == Mode.STRONG) {
      cutOff = false; // only the side with most voters can end sessions
      var _ = apply(this::correctGossip);
    }
    LockTable seen =
        (mode() == Mode.ADVISORY ? shared.current() : strong.flatMap(StrongTable::current))
            .orElse(null);
    survey = survey.next(seen == null ? LockTable.EMPTY : seen);
    if (seen == null) {
      return;
    }
    List<String> ended = ended(seen);
    if (!ended.isEmpty() && now - endsSessionsFrom >= 0) {
      // The rule may wait behind a renewal, so it decides again.
      var _ =
          apply(state -> end(state.table(), notRenewed(ended(state.table()), seen, state.table())));
    }
    // With many writers, one whose clock is behind would cut short the delays of all others.
    long date = world.now().toEpochMilli();
    if (!shared.hasManyWriters() && LockRules.isOverlong(survey.latestDelay(), date)) {
      var _ = apply(state -> change(LockRules.shortenDelays(state.table(), nextIndex(), date)));
    }
  }

  private SharedTable.Outcome<LockTable, LockResult> end(LockTable table, List<String> sessions) {
    return change(rules.invalidate(table, sessions, nextIndex(), world.now().toEpochMilli()));
  }

  private static SharedTable.Outcome<LockTable, LockResult> change(LockRules.Outcome outcome) {
    return new SharedTable.Outcome<>(
        outcome.result(), outcome.table(), outcome.result().entries(), Map.of());
  }

  private static List<String> notRenewed(List<String> ended, LockTable seen, LockTable now) {
    return ended.stream().filter(id -> seen.session(id).equals(now.session(id))).toList();
  }

  /** Determines whether this node is cut off from most others. */
  private void countOthers() {
    List<Instance> instances = ring.get().instances();
    List<Instance> silent = // a node that is cut off suspects the others first
        instances.stream()
            .filter(instance ->
                instance.health().down() || instance.health().reason().equals(SUSPECTED))
            .toList();
    long lost = silent.stream().filter(instance -> !dead.contains(instance.id())).count();
    cutOff = lost > instances.size() - silent.size();
    if (!cutOff) {
      Instant before = world.now().minus(CONFIRMED_DEAD_AFTER);
      dead.clear();
      silent.stream()
          .filter(
              instance -> instance.health().down() && instance.health().since().isBefore(before))
          .forEach(instance -> dead.add(instance.id()));
    }
  }

  /**
   * The ids of sessions to end: those that expired, those whose node failed, and removed ones that
   * still hold keys. A node that has lost more nodes than it can still reach is probably cut off.
   * It doesn't end the sessions of other nodes, because that would take effect everywhere once it
   * is reconnected.
   */
  private List<String> ended(LockTable table) {
    Set<String> expired = new HashSet<>(timers.expired(table, sessionTime()));
    Set<String> failed = failedNodes();
    Set<String> ended = new HashSet<>(survey.orphans());
    if (expired.isEmpty() && failed.isEmpty()) {
      return List.copyOf(ended);
    }
    for (LockEntry entry : table.sessions()) {
      if (entry.content() instanceof Session session
          && (!cutOff || session.node().equals(self.name()))
          && (expired.contains(entry.name())
              || (session.tied() && failed.contains(session.node())))) {
        ended.add(entry.name());
      }
    }
    return List.copyOf(ended);
  }

  /** The nodes that sessions depend on and that have been down or missing for too long. */
  private Set<String> failedNodes() {
    List<Instance> instances = ring.get().instances();
    if (cutOff || instances.isEmpty()) { // it isn't known which nodes are up
      missing.clear();
      return Set.of();
    }
    Set<String> needed = new HashSet<>(survey.tiedNodes());
    needed.remove(self.name());
    instances.stream()
        .filter(instance -> !instance.health().down())
        .forEach(instance -> needed.remove(instance.desc().origin().node().name()));
    missing.keySet().retainAll(needed);
    long now = sessionTime();
    needed.removeIf(node -> now - missing.computeIfAbsent(node, any -> now) < RESTART);
    return Collections.unmodifiableSet(needed);
  }
}
