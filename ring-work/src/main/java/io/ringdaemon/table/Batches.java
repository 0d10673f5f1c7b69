package io.ringdaemon.table;

import io.ringdaemon.command.Result;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.table.SharedTable.Outcome;
import io.ringdaemon.table.SharedTable.Rule;
import io.ringdaemon.table.SharedTable.State;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies a leader's rules to its table in memory, and decides when their clients may be answered.
 * One batch of changes is being stored at a time, while the next one collects.
 *
 * <ul>
 *   <li>A rule that changes the table is answered when its batch is stored.
 *   <li>A rule that changes nothing is answered when the batches that it may have seen are stored.
 *       If there are none, that is at once.
 *   <li>While a new leader takes over the table, rules wait before they are applied. They are
 *       refused if that meets an {@link #obstacle}, or if this node doesn't lead.
 *   <li>During a lapse of the lead, rules and answers wait too. Waiting rules keep their order.
 *   <li>When a term ends, the rules that wait for its batches are refused. Their changes may be
 *       stored all the same, so a rule that isn't repeatable gets {@link Result#unknown}.
 * </ul>
 *
 * <p>A batch is <i>stored</i> when a majority of voters have it on disk, or etcd or Consul has
 * confirmed it. With neither, it is when one other node has it in memory, or no other node answers.
 * A {@link StoreTable} has no leader and no batches: it answers after the store has.
 *
 * <p>Three answers are decided elsewhere. Without voters, a {@link DiskWait} lets edits and grants
 * also wait for this node's disk. A worker's renewal names no entry, and so waits for no batch:
 * {@code PoolWriter} decides on it. The daemon's {@code LockQueries} decides which reads of locks
 * come here at all.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> the owner limits the table; {@code
 * CommandProtocol} limits how many rules wait.
 */
final class Batches<V extends EntryMap<?, V>> {
  static final String LEAD_LOST = "the leader changed before the result was stored";

  private static final Duration LAPSE_CHECK = Duration.ofMillis(20);
  private static final long LASTING_FAILURE = Duration.ofSeconds(10).toNanos();
  private static final long MAX_PAUSE = Duration.ofSeconds(5).toNanos();

  /** With fewer changes under way, no batch waits for more. */
  private static final int MIN_CHANGES_TO_GATHER = 6;

  private static final Duration MAX_GATHERING = Duration.ofMillis(4);

  /** The table that begins and ends terms, and stores the batches. */
  interface Writer<V> {
    /**
     * Ends the term if the lead is lost. Returns whether this node has a term, or is beginning one.
     */
    boolean checkLead();

    /** Whether the lead of the term is neither confirmed nor lost. */
    boolean isLapsed();

    /** See {@link SharedTable.Owner#onResumed}. */
    void onResumed(Duration lapse);

    /** Why no batch can be stored for now; empty if nothing is known. */
    Optional<String> obstacle();

    /** Must lead to {@link Batches#onStored} or {@link Batches#end}. */
    void store(Batch<V> batch);
  }

  /** Changes that are stored together. */
  static final class Batch<V> {
    private final Set<String> ids = new TreeSet<>();
    private final Map<Long, Long> transactions = new HashMap<>();
    private V changes;
    private int count; // of the rules that have made the changes

    /** Completes with why it may not be stored; empty if it is. */
    private final CompletableFuture<Optional<String>> refusal = new CompletableFuture<>();

    private Batch(V empty) {
      this.changes = empty;
    }

    V changes() {
      return changes;
    }

    /** Of the changes, and of the entries to {@link Batches#rewrite}. */
    Set<String> ids() {
      return ids;
    }

    Map<Long, Long> transactions() {
      return transactions;
    }
  }

  private final class Term {
    private final long votedEpoch;
    private V table; // includes both batches
    private @Nullable Batch<V> sent;
    private @Nullable Batch<V> open; // collects changes until the other one is stored
    private @Nullable Gathering gathering;

    private Term(V table, long votedEpoch) {
      this.table = table;
      this.votedEpoch = votedEpoch;
    }

    /** The latest first. */
    private Stream<Batch<V>> batches() {
      return Stream.concat(Stream.ofNullable(open), Stream.ofNullable(sent));
    }
  }

  /** The open batch waits until it has {@code count} changes, or until the timer ends that. */
  private record Gathering(int count, Loop.Timer timer) {}

  /** A series of failures without a stored batch between them. */
  private record Failure(String why, long first, long last) {}

  private final World world;
  private final V empty;
  private final LongPredicate executed;
  private final Writer<V> writer;
  private @Nullable Term term;

  /** Each applies or refuses a rule, or gives an answer. */
  private final Deque<Runnable> waiting = new ArrayDeque<>();

  private boolean suspended; // from when a lapse is noticed, until its end is
  private long confirmedAt; // when the lead was last found without a lapse

  private @Nullable Failure failure;
  private volatile Optional<String> obstacle = Optional.empty();

  Batches(World world, V empty, LongPredicate executed, Writer<V> writer) {
    this.world = world;
    this.empty = empty;
    this.executed = executed;
    this.writer = writer;
  }

  <R> CompletionStage<Result<R>> apply(Rule<V, R> rule) {
    return apply(rule, batch -> true);
  }

  /** {@code matters} says whether the rule's result may depend on a batch. */
  private <R> CompletionStage<Result<R>> apply(Rule<V, R> rule, Predicate<Batch<V>> matters) {
    if (!writer.checkLead() || (!isSuspended() && term != null && waiting.isEmpty())) {
      return applyNow(rule, matters);
    }
    CompletableFuture<Void> turn = new CompletableFuture<>();
    waiting.add(() -> turn.complete(null));
    return turn.thenCompose(now -> applyNow(rule, matters));
  }

  private boolean isSuspended() {
    if (term != null && !suspended && writer.isLapsed()) {
      suspended = true;
      world.loop().after(LAPSE_CHECK, this::resume);
    }
    confirmedAt = suspended ? confirmedAt : world.nanoTime();
    return suspended && term != null;
  }

  private void resume() {
    var _ = writer.checkLead();
    if (writer.isLapsed()) {
      world.loop().after(LAPSE_CHECK, this::resume);
      return;
    }
    suspended = false;
    if (term != null) {
      writer.onResumed(Duration.ofNanos(world.nanoTime() - confirmedAt));
      wakeWaiting();
    }
  }

  <R> CompletionStage<Result<R>> applyTo(String id, Rule<V, R> rule) {
    return apply(rule, batch -> batch.ids.contains(id));
  }

  @SuppressWarnings("ReferenceEquality") // rules return the same table if nothing changed
  private <R> CompletionStage<Result<R>> applyNow(Rule<V, R> rule, Predicate<Batch<V>> matters) {
    Term current = term;
    Optional<String> stalled = writer.obstacle();
    if (current == null) {
      Optional<String> why = stalled.or(() -> Optional.ofNullable(failure).map(it -> it.why));
      return why.isPresent()
          ? refusal(why.get())
          : CompletableFuture.completedFuture(Result.noLeader(""));
    }
    Outcome<V, R> outcome = rule.apply(new State<>(current.table, current.votedEpoch, executed));
    Result<R> result = Result.done("", outcome.result());
    boolean changed = outcome.table() != current.table;
    Optional<Batch<V>> seen = current.batches().filter(matters).findFirst();
    if (!changed && seen.isEmpty()) {
      return CompletableFuture.completedFuture(result);
    }
    if (stalled.isPresent()) {
      return refusal(stalled.get());
    }
    current.table = outcome.table();
    Batch<V> awaited =
        changed ? add(current, outcome.changes(), outcome.transactions()) : seen.orElseThrow();
    boolean mayBeRepeated = !changed || rule.isRepeatable();
    return awaited.refusal.thenApply(refusal ->
        refusal
            .<Result<R>>map(
                why -> mayBeRepeated ? Result.refused("", why) : Result.unknown("", why))
            .orElse(result));
  }

  private static <R> CompletionStage<Result<R>> refusal(String why) {
    return CompletableFuture.completedFuture(Result.refused("", why));
  }

  private Batch<V> add(Term current, V changes, Map<Long, Long> transactions) {
    Batch<V> open = current.open;
    if (open == null) {
      open = new Batch<>(empty);
      current.open = open;
      world.loop().execute(this::sendNext);
    }
    open.changes = open.changes.merge(changes).value();
    open.ids.addAll(changes.content());
    open.transactions.putAll(transactions);
    open.count++;
    if (current.gathering != null && open.count >= current.gathering.count) {
      endGathering(current);
    }
    return open;
  }

  /**
   * Lets the next batch wait briefly, until it has three quarters of the changes that are under way
   * now. The clients of the batch that has just been stored will soon be back, and each batch costs
   * every voter a sync. Call it before {@link #onStored}.
   */
  void gatherAfter(Batch<V> stored) {
    Term current = term;
    if (current != null && current.sent == stored) {
      int collected = current.open == null ? 0 : current.open.count;
      int underWay = stored.count + collected;
      int wanted = underWay * 3 / 4;
      if (underWay >= MIN_CHANGES_TO_GATHER && collected < wanted) {
        current.gathering =
            new Gathering(wanted, world.loop().after(MAX_GATHERING, () -> endGathering(current)));
      }
    }
  }

  private void endGathering(Term current) {
    Objects.requireNonNull(current.gathering).timer.cancel();
    current.gathering = null;
    world.loop().execute(this::sendNext);
  }

  private void sendNext() {
    Term current = term;
    if (current != null
        && current.sent == null
        && current.open != null
        && current.gathering == null) {
      Batch<V> batch = current.open;
      current.sent = batch;
      current.open = null;
      writer.store(batch);
    }
  }

  void onStored(Batch<V> batch) {
    failure = null;
    Term current = term;
    if (current != null && current.sent == batch) {
      current.sent = null;
      if (current.open != null) {
        world.loop().execute(this::sendNext);
      }
      if (isSuspended()) {
        waiting.addFirst(() -> batch.refusal.complete(Optional.empty()));
      } else {
        batch.refusal.complete(Optional.empty());
      }
    }
  }

  /** Begins a term. {@code first} runs within it, before the rules that have waited. */
  void begin(V table, long votedEpoch, Runnable first) {
    term = new Term(table, votedEpoch);
    confirmedAt = world.nanoTime();
    first.run();
    wakeWaiting();
  }

  /** Ends the term, or the attempt to begin one. */
  void end(String why) {
    Term ended = term;
    term = null;
    wakeWaiting();
    if (ended != null) {
      ended.batches().forEach(batch -> batch.refusal.complete(Optional.of(why)));
    }
  }

  /** Without a term, rules that these add wait for the next one. */
  private void wakeWaiting() {
    for (int left = waiting.size();
        !waiting.isEmpty() && (term != null || left > 0) && !isSuspended();
        left--) {
      waiting.remove().run();
    }
  }

  /** With the changes that aren't stored yet; empty without a term. */
  Optional<V> table() {
    return Optional.ofNullable(term).map(current -> current.table);
  }

  /** The batch that is being stored. */
  Optional<Batch<V>> sent() {
    return Optional.ofNullable(term).map(current -> current.sent);
  }

  /** Changes the table of the term without storing anything. */
  void replace(V table) {
    Objects.requireNonNull(term).table = table;
  }

  /** Stores these entries as the table of the term has them, or lacks them. */
  void rewrite(List<String> ids) {
    Term current = Objects.requireNonNull(term);
    add(current, current.table.only(ids), Map.of()).ids.addAll(ids);
  }

  /** Failures that go on for {@link #LASTING_FAILURE} become an {@link #obstacle}. */
  void onFailure(String why) {
    long now = world.nanoTime();
    failure = new Failure(why, failure == null ? now : failure.first, now);
  }

  boolean hasFailedLately() {
    return failure != null;
  }

  /** The pause after a failure is half the time that failures have lasted, up to a limit. */
  boolean mayRetry() {
    return failure == null
        || world.nanoTime() - failure.last
            >= Math.min(MAX_PAUSE, (failure.last - failure.first) / 2);
  }

  /** {@code isRetrying}: an attempt that may fail again is under way, so the series isn't over. */
  void tick(boolean isRetrying) {
    if (failure != null && world.nanoTime() - failure.last > LASTING_FAILURE && !isRetrying) {
      failure = null;
    }
    Optional<String> lasting =
        Optional.ofNullable(failure)
            .filter(it -> it.last - it.first > LASTING_FAILURE)
            .map(Failure::why);
    obstacle = writer.obstacle().or(() -> lasting);
    if (!isSuspended() && obstacle.isPresent()) {
      wakeWaiting(); // their clients would give up before the term begins
    }
  }

  /** As of the last tick. Any thread. */
  Optional<String> obstacle() {
    return obstacle;
  }
}
