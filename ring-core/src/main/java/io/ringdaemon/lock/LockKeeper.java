package io.ringdaemon.lock;

import io.ringdaemon.command.CommandForwarder;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.LockMessage;
import io.ringdaemon.proto.LockState;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Manages the locks of a ring: executes commands according to {@link LockRules}, and ends sessions
 * that expired or whose node failed.
 *
 * <p><b>In gossip</b> only the ring's leader does this. A new leader first asks all reachable nodes
 * for their tables ({@code Claim}). From then on they refuse earlier leaders. A change takes effect
 * once another reachable node has stored it ({@code Copy}), so that it survives a failure of the
 * leader. Before that, no response contains it and gossip doesn't spread it. The ids of recent
 * transactions are sent with their changes, so that the next leader doesn't execute them again.
 *
 * <p><b>Guarantees:</b> no two sessions hold a key at the same time, as long as the nodes can reach
 * each other and no two of them fail at the same moment. <b>Not guaranteed:</b> during a network
 * partition, each side has a leader, which can grant the same key.
 *
 * <p><b>In etcd and Consul</b> each node executes commands by compare-and-set, so that a key has at
 * most one holder even during a partition.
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

  private static final Duration TICK = Duration.ofMillis(100);
  private static final long RETRY = Duration.ofMillis(300).toNanos();
  private static final long SWEEP = Duration.ofMillis(500).toNanos();

  /**
   * Reachable nodes that don't answer a claim within this time are assumed to have locks disabled.
   */
  private static final long CLAIM_TIMEOUT = Duration.ofSeconds(3).toNanos();

  /** A node may be down or missing for this long, for example to restart. */
  private static final long RESTART = Duration.ofSeconds(10).toNanos();

  /**
   * A node that starts with saved sessions and meets no peer ends none of them for this long. Its
   * network may be late, and the sessions in use elsewhere.
   */
  private static final long LATE_NETWORK = Duration.ofMinutes(1).toNanos();

  private static final Duration CONFIRMED_DEAD_AFTER = Duration.ofSeconds(10);

  private static final Optional<Health.Reason> SUSPECTED = Optional.of(Health.Reason.SUSPECTED);
  private static final int COPIES = 2;
  private static final int PIECE = 256 << 10;
  private static final int MAX_PARTS = 1_000;

  /** The same limit as in a replica. Tombstones use memory that keys and sessions need. */
  static final int MAX_TOMBSTONES = 10_000;

  /** After the store was unavailable, other nodes look dead until their heartbeats arrive. */
  private static final long STORE_SETTLES = Duration.ofSeconds(10).toNanos();

  private final World world;
  private final KvStore store;
  private final Key<LockTable> key;
  private final NodeLife self;
  private final Supplier<Ring> ring;
  private final Supplier<Optional<Leadership>> leadership;
  private final @Nullable Courier courier;
  private final String topic;
  private final LockRules rules;
  private final SessionTimers timers = new SessionTimers();
  private final ExecutedTransactions executed = new ExecutedTransactions();
  private final PeriodicTask ticks;
  private final KvStore.Watch watch;
  private long promised; // epoch of the latest claim; earlier leaders are refused
  private NodeLife promisedTo = NodeLife.UNKNOWN; // of two with the same epoch, the smaller name
  private long refused; // this node's latest epoch that others refused
  private @Nullable Term term;
  private long lastId;
  private long sweptAt;
  private long troubledAt; // when the store last failed, or this process was paused
  private boolean writing;

  /**
   * Instances that failed while this node could reach most others, so a partition isn't the cause.
   */
  private final Set<String> dead = new HashSet<>();

  private boolean cutOff;

  /** Since when nodes that sessions depend on are down or missing, by name. */
  private final Map<String, Long> missing = new HashMap<>();

  private final CompletableFuture<Void> loaded = new CompletableFuture<>();

  private @Nullable SavedLocks saved; // null once merged, or if there were none
  private long endsSessionsFrom;

  /** Changes made in one iteration of the event loop. They are stored together. */
  private static final class Batch {
    private LockTable changes = LockTable.EMPTY;
    private final Map<Long, Long> transactions = new HashMap<>();
    private final CompletableFuture<Boolean> stored = new CompletableFuture<>();
  }

  /** A part of a batch that no other node has stored yet. */
  private static final class Unconfirmed {
    private final byte[] copy;
    private final CompletableFuture<Boolean> stored = new CompletableFuture<>();
    private long sentAt;
    private int attempts;

    private Unconfirmed(byte[] copy) {
      this.copy = copy;
    }
  }

  /** This node's leadership under one epoch. */
  private static final class Term {
    private final long epoch;
    private final long since;

    /** Includes unconfirmed changes. */
    private LockTable table;

    /** Nodes that have answered the claim. Others may have locks disabled. */
    private final Set<NodeLife> confirmedNodes = new HashSet<>();

    /** Nodes that haven't answered completely, and which parts of their tables have arrived. */
    private final Map<NodeLife, BitSet> awaited = new HashMap<>();

    private long claimId;
    private long claimedAt;
    private boolean ready;
    private long lastIndex;
    private final CompletableFuture<Boolean> settled = new CompletableFuture<>();
    private @Nullable Batch batch; // not sent yet

    /** Completes with whether all changes so far were stored. */
    private CompletionStage<Boolean> stored = CompletableFuture.completedFuture(true);

    private final Map<Long, Unconfirmed> unconfirmed = new HashMap<>();

    private Term(long epoch, long since, LockTable table) {
      this.epoch = epoch;
      this.since = since;
      this.table = table;
    }
  }

  /**
   * Starts to manage the locks at {@code key}.
   *
   * @param courier null if the store itself orders changes, as etcd and Consul do
   * @param saved merged as soon as it is known what the peers have
   */
  public LockKeeper(
      World world,
      KvStore store,
      Key<LockTable> key,
      NodeLife self,
      Supplier<Ring> ring,
      Supplier<Optional<Leadership>> leadership,
      @Nullable Courier courier,
      long maxMemory,
      SavedLocks saved) {
    this.world = world;
    this.store = store;
    this.key = key;
    this.self = self;
    this.ring = ring;
    this.leadership = leadership;
    this.courier = courier;
    this.rules = new LockRules(maxMemory);
    this.topic = "locks/" + UUID.nameUUIDFromBytes(key.name().getBytes(StandardCharsets.UTF_8));
    this.sweptAt = world.nanoTime();
    this.troubledAt = sweptAt;
    this.saved = saved.table().entries().isEmpty() ? null : saved;
    boolean anySession = !saved.table().sessions().stream().allMatch(LockEntry::isTombstone);
    this.endsSessionsFrom = sweptAt + (anySession ? LATE_NETWORK : 0);
    if (courier != null) {
      courier.receive(topic, this::received);
    }
    this.watch = store.watch(key, this::onValue);
    this.ticks = PeriodicTask.start(world, TICK, 0, this::tick);
    var unused = store.firstContact().thenRun(this::onFirstContact);
  }

  /** If the peer has just started, too, a third node may know more: wait for a leader then. */
  private void onFirstContact() {
    boolean complete = saved == null || !store.get(key).entries().isEmpty();
    endsSessionsFrom = world.nanoTime();
    restore();
    if (complete) {
      loaded.complete(null);
    }
  }

  private void restore() {
    SavedLocks pending = saved;
    saved = null;
    if (pending != null) {
      var unused = merge(pending.toRestore(store.get(key), self.name(), world.now(), rules));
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
    ticks.stop();
    watch.cancel();
    endTerm();
    if (courier != null) {
      courier.stopReceiving(topic);
    }
  }

  /** How many milliseconds a session has left; 0 if this node doesn't know. */
  public long millisLeft(String session) {
    return timers.millisLeft(session, world.nanoTime());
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
    return merge(result.effect().map(LockResult::entries).orElse(LockTable.EMPTY));
  }

  private CompletionStage<LockTable> merge(LockTable entries) {
    return store.cas(key, held -> held.merge(entries).value());
  }

  @Override
  public CompletionStage<Result<LockResult>> execute(Request<LockCommand> request) {
    if (courier == null) {
      return executeInStore(request.command()).thenApply(result -> Result.done("", result));
    }
    Term current = currentTerm();
    if (current == null) {
      return refusal(NO_LEADER);
    }
    return current.settled.thenCompose(
        settled -> settled ? execute(current, request.command()) : refusal(NO_LEADER));
  }

  private static CompletionStage<Result<LockResult>> refusal(String why) {
    return CompletableFuture.completedFuture(Result.refused("", why));
  }

  @SuppressWarnings("ReferenceEquality") // the rules return the same table if nothing changed
  private CompletionStage<Result<LockResult>> execute(Term current, LockCommand command) {
    if (term != current) {
      return refusal(NO_LEADER);
    }
    long id = command instanceof LockCommand.Transaction transaction ? transaction.id() : 0;
    if (executed.contains(id)) {
      LockResult result = rules.executedBefore(current.table, (LockCommand.Transaction) command);
      return CompletableFuture.completedFuture(answered(command, result));
    }
    LockRules.Outcome outcome =
        rules.apply(current.table, command, nextIndex(current), world.now().toEpochMilli());
    Result<LockResult> result = answered(command, outcome.result());
    if (outcome.table() != current.table) {
      commit(current, outcome, id);
    }
    // The result may depend on earlier changes, so they must be stored, too.
    return current.stored.thenApply(
        stored -> stored ? result : Result.refused("", LEADERSHIP_LOST));
  }

  private Result<LockResult> answered(LockCommand command, LockResult result) {
    if (command instanceof LockCommand.RenewSession && result.done()) {
      LockEntry entry = result.results().get(0);
      timers.renew(entry.name(), (Session) entry.content(), world.nanoTime());
    }
    return Result.done(
        "",
        result.size() <= LockRules.MAX_RESULTS
            ? result
            : new LockResult( // entries arrive by gossip
                result.failures(), result.results(), LockTable.EMPTY, result.repeated()));
  }

  private long nextIndex(Term current) {
    long micros = world.now().toEpochMilli() * 1_000;
    current.lastIndex = Math.max(current.lastIndex + 1, micros);
    return current.lastIndex;
  }

  /** Copies the changes to another node, then writes them to the store. */
  private void commit(Term current, LockRules.Outcome outcome, long transaction) {
    current.table = outcome.table();
    Batch batch = current.batch;
    if (batch == null) {
      Batch begun = new Batch();
      batch = begun;
      current.batch = begun;
      current.stored = current.stored.thenCombine(begun.stored, Boolean::logicalAnd);
      world.loop().execute(() -> send(current, begun));
    }
    LockTable changes = outcome.result().entries();
    batch.changes = batch.changes.merge(changes).value();
    if (transaction != 0) {
      batch.transactions.put(changes.index(), transaction);
    }
  }

  private void send(Term current, Batch batch) {
    current.batch = null;
    if (term != current) {
      batch.stored.complete(false);
      return;
    }
    CompletionStage<Boolean> confirmed = CompletableFuture.completedFuture(true);
    List<Mergeable.Piece<LockTable>> pieces = batch.changes.pieces(PIECE);
    // A node with only some of the pieces must not treat the transactions as executed.
    Map<Long, Long> transactions = pieces.size() == 1 ? Map.copyOf(batch.transactions) : Map.of();
    for (Mergeable.Piece<LockTable> piece : pieces) {
      long id = ++lastId;
      LockMessage.Builder copy =
          message(current.epoch, id).setCopy(LockTableCodec.toProto(piece.value()));
      Unconfirmed change =
          new Unconfirmed(copy.putAllTransactions(transactions).build().toByteArray());
      current.unconfirmed.put(id, change);
      send(current, id, change);
      confirmed = confirmed.thenCombine(change.stored, Boolean::logicalAnd);
    }
    var unused =
        confirmed
            .thenCompose(stored -> stored ? store(batch) : CompletableFuture.completedFuture(false))
            .whenComplete((stored, failure) -> batch.stored.complete(failure == null && stored));
  }

  private CompletionStage<Boolean> store(Batch batch) {
    writing = true;
    try {
      return merge(batch.changes)
          .thenApply(
              done -> {
                batch.transactions.forEach(executed::add);
                return true;
              });
    } finally {
      writing = false;
    }
  }

  private void send(Term current, long id, Unconfirmed change) {
    List<NodeLife> others = reachable().stream().filter(current.confirmedNodes::contains).toList();
    if (others.isEmpty()) {
      current.unconfirmed.remove(id);
      change.stored.complete(true);
      return;
    }
    change.sentAt = world.nanoTime();

    for (int i = 0; i < Math.min(COPIES, others.size()); i++) {
      send(others.get((change.attempts + i) % others.size()), change.copy);
    }
    change.attempts++;
  }

  private void send(NodeLife to, byte[] message) {
    if (courier != null) {
      courier.send(to, topic, message);
    }
  }

  /** The nodes of the ring that may be alive, without this one. */
  private List<NodeLife> reachable() {
    List<NodeLife> nodes = new ArrayList<>();
    for (Instance instance : ring.get().instances()) {
      NodeLife node = instance.desc().origin().node();
      if (node.known() && !node.equals(self) && !isDown(instance)) {
        nodes.add(node);
      }
    }
    return nodes;
  }

  private static boolean isDown(Instance instance) {
    return instance
        .health()
        .reason()
        .filter(why -> why == Health.Reason.DEAD || why == Health.Reason.HEARTBEAT)
        .isPresent();
  }

  private @Nullable Term currentTerm() {
    Optional<Leadership> now =
        leadership.get().filter(current -> current.selfLeads(world.nanoTime()));
    long epoch =
        now.flatMap(current -> current.leaderAt(world.nanoTime()))
            .map(Leadership.Leader::epoch)
            .orElse(0L);
    if (epoch == 0 || epoch <= refused || !isLatest(epoch, self)) {
      endTerm();
    } else if (term == null || term.epoch != epoch) {
      endTerm();
      beginTerm(epoch);
    }
    return term;
  }

  private void endTerm() {
    Term ended = term;
    term = null;
    if (ended != null) {
      ended.settled.complete(false);
      List.copyOf(ended.unconfirmed.values()).forEach(change -> change.stored.complete(false));
    }
  }

  private void beginTerm(long epoch) {
    promised = epoch;
    promisedTo = self;
    Term begun = new Term(epoch, world.nanoTime(), store.get(key));
    begun.claimId = ++lastId;
    term = begun;
    claimFromNew(begun);
    settle(begun);
  }

  /** Sends the claim to new nodes, and repeats it to those that haven't answered. */
  private void claimFromNew(Term current) {
    List<NodeLife> reachable = reachable();
    current.awaited.keySet().retainAll(reachable);
    current.confirmedNodes.retainAll(reachable);
    boolean anyNew = false;
    for (NodeLife node : reachable) {
      anyNew |=
          !current.confirmedNodes.contains(node)
              && current.awaited.putIfAbsent(node, new BitSet()) == null;
    }
    long pause = current.ready ? CLAIM_TIMEOUT : RETRY;
    if (anyNew || world.nanoTime() - current.claimedAt >= pause) {
      claim(current);
    }
  }

  private void claim(Term current) {
    current.claimedAt = world.nanoTime();
    if (current.awaited.isEmpty()) {
      return;
    }
    var message = message(current.epoch, current.claimId).setClaim(store.get(key).digest());
    current.awaited.keySet().forEach(node -> send(node, message));
  }

  /** Starts to execute commands once all reachable nodes have answered, or after a timeout. */
  private void settle(Term current) {
    if (!current.ready
        && (current.awaited.isEmpty() || world.nanoTime() - current.since >= CLAIM_TIMEOUT)) {
      restore();
      current.table = store.get(key);
      current.lastIndex = current.table.index();
      current.ready = true;
      timers.restart();
      current.settled.complete(true);
      loaded.complete(null);
    }
  }

  private void received(NodeLife from, byte[] bytes) {
    LockMessage message = ProtobufLimit.parse(bytes, LockMessage.getDefaultInstance());
    switch (message.getKindCase()) {
      case CLAIM -> {
        if (saved == null && promise(from, message)) { // otherwise the leader asks again
          answerClaim(from, message);
          var unused = store.firstContact().thenRun(() -> loaded.complete(null));
        }
      }
      case COPY -> onCopy(from, message);
      case STATE, STORED, REFUSED -> onAnswer(from, message);
      case KIND_NOT_SET -> throw new MalformedValueException("an unknown kind of message");
    }
  }

  private void onCopy(NodeLife from, LockMessage copy) {
    LockTable entries = LockTableCodec.fromProto(copy.getCopy());
    if (promise(from, copy)) {
      merge(entries)
          .thenRun(
              () -> {
                copy.getTransactionsMap().forEach(executed::add);
                send(from, message(copy.getEpoch(), copy.getId()).setStored(true));
              });
    }
  }

  /** Whether this node knows no leader later than {@code leader}. */
  private boolean isLatest(long epoch, NodeLife leader) {
    return epoch > promised
        || (epoch == promised && (!promisedTo.known() || leader.compareTo(promisedTo) <= 0));
  }

  /**
   * Returns whether the sender is the latest leader known here. If so, refuses earlier ones from
   * now on.
   */
  private boolean promise(NodeLife from, LockMessage message) {
    if (message.getEpoch() > DateLimit.seconds(world.now())) {
      return false; // there could be no valid epoch after it
    }
    if (!isLatest(message.getEpoch(), from)) {
      send(from, message(promised, message.getId()).setRefused(true));
      return false;
    }
    promised = message.getEpoch();
    promisedTo = from;
    if (term != null) {
      refused = Math.max(refused, term.epoch);
      endTerm();
    }
    return true;
  }

  private static LockMessage.Builder message(long epoch, long id) {
    return LockMessage.newBuilder().setEpoch(epoch).setId(id);
  }

  private void send(NodeLife to, LockMessage.Builder message) {
    send(to, message.build().toByteArray());
  }

  private void answerClaim(NodeLife from, LockMessage claim) {
    LockTable table = store.get(key);
    List<Mergeable.Piece<LockTable>> pieces =
        table.digest() == claim.getClaim() ? List.of() : table.pieces(PIECE);
    for (int i = 0; i < Math.max(1, pieces.size()); i++) {
      LockTable entries = pieces.isEmpty() ? LockTable.EMPTY : pieces.get(i).value();
      Map<Long, Long> transactions = i == 0 ? executed.all() : Map.of();
      LockState.Builder state = LockState.newBuilder().setPart(i).setParts(pieces.size());
      state.setTable(LockTableCodec.toProto(entries)).putAllExecuted(transactions);
      send(from, message(claim.getEpoch(), claim.getId()).setState(state));
    }
  }

  private void onAnswer(NodeLife from, LockMessage message) {
    Term current = term;
    if (current == null) {
      return;
    }
    if (message.hasRefused()) {
      if (message.getEpoch() >= current.epoch) {
        refused = current.epoch;
        endTerm();
      }
    } else if (message.getEpoch() != current.epoch) {
      return;
    } else if (message.hasStored()) {
      Unconfirmed change = current.unconfirmed.remove(message.getId());
      if (change != null) {
        change.stored.complete(true);
      }
    } else if (message.getId() == current.claimId) {
      LockState state = message.getState();
      if (state.getPart() >= 0
          && state.getPart() <= state.getParts()
          && state.getParts() <= MAX_PARTS) {
        var unused =
            merge(LockTableCodec.fromProto(state.getTable()))
                .thenRun(() -> onState(current, from, state));
      }
    }
  }

  private void onState(Term current, NodeLife from, LockState state) {
    state.getExecutedMap().forEach(executed::add);
    BitSet parts = current.awaited.get(from);
    if (term == current && parts != null) {
      parts.set(state.getPart());
      if (parts.cardinality() >= state.getParts()) {
        current.awaited.remove(from);
        current.confirmedNodes.add(from);
        settle(current);
      }
    }
  }

  /**
   * Merges changes that arrive by gossip into the leader's table, for example after a partition.
   */
  private void onValue(LockTable value) {
    Term current = term;
    if (current != null && current.ready && !writing) {
      current.table = current.table.merge(value).value();
      current.lastIndex = Math.max(current.lastIndex, value.index());
    }
  }

  private void tick() {
    long now = world.nanoTime();
    if (courier != null) {
      Term current = currentTerm();
      if (current != null) {
        claimFromNew(current);
        settle(current);
        Map.copyOf(current.unconfirmed)
            .forEach(
                (id, change) -> {
                  if (now - change.sentAt >= RETRY) {
                    send(current, id, change);
                  }
                });
      }
    }
    if (now - sweptAt >= SWEEP) {
      if (now - sweptAt > 4 * SWEEP) {
        timers.stoodStill(now - sweptAt);
        troubledAt = now;
      }
      sweptAt = now;
      sweep();
    }
  }

  private void sweep() {
    Term current = term;
    if (courier == null) {
      troubledAt = store.trouble(key.name()).isPresent() ? world.nanoTime() : troubledAt;
      if (world.nanoTime() - troubledAt < STORE_SETTLES) {
        return;
      }
      countOthers();
      LockTable seen = store.get(key);
      List<String> ended = ended(seen);
      if (!ended.isEmpty()) {
        var unused =
            inStore(
                (table, index, now) ->
                    rules.invalidate(table, notRenewed(ended, seen, table), index, now));
      }
      return;
    }
    countOthers();
    if (current != null && current.ready) {
      if (current.table.tombstones() > MAX_TOMBSTONES) {
        current.table = current.table.withoutTombstones(Instant.EPOCH, MAX_TOMBSTONES).value();
      }
      List<String> ended = ended(current.table);
      if (!ended.isEmpty() && world.nanoTime() - endsSessionsFrom >= 0) {
        commit(
            current,
            rules.invalidate(current.table, ended, nextIndex(current), world.now().toEpochMilli()),
            0);
      }
    }
  }

  private static List<String> notRenewed(List<String> ended, LockTable seen, LockTable now) {
    return ended.stream().filter(id -> seen.session(id).equals(now.session(id))).toList();
  }

  /** Determines whether this node is cut off from most others. */
  private void countOthers() {
    List<Instance> instances = ring.get().instances();
    List<Instance> silent = // a node that is cut off suspects the others first
        instances.stream()
            .filter(instance -> isDown(instance) || instance.health().reason().equals(SUSPECTED))
            .toList();
    long lost = silent.stream().filter(instance -> !dead.contains(instance.id())).count();
    cutOff = lost > instances.size() - silent.size();
    if (!cutOff) {
      Instant before = world.now().minus(CONFIRMED_DEAD_AFTER);
      dead.clear();
      silent.stream()
          .filter(instance -> isDown(instance) && instance.health().since().isBefore(before))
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
    List<LockEntry> sessions = table.sessions();
    Set<String> expired = new HashSet<>(timers.expired(sessions, world.nanoTime()));
    Set<String> failed = failedNodes(sessions);
    Set<String> ended = new HashSet<>();
    for (LockEntry entry : sessions) {
      if (entry.content() instanceof Session session
          && (!cutOff || session.node().equals(self.name()))
          && (expired.contains(entry.name())
              || (session.tied() && failed.contains(session.node())))) {
        ended.add(entry.name());
      }
    }
    for (LockEntry entry : table.keys("")) {
      if (entry.content() instanceof LockedKey held
          && held.isHeld()
          && table.session(held.session()).isEmpty()) {
        ended.add(held.session());
      }
    }
    return List.copyOf(ended);
  }

  /** The nodes that sessions depend on and that have been down or missing for too long. */
  private Set<String> failedNodes(List<LockEntry> sessions) {
    List<Instance> instances = ring.get().instances();
    if (cutOff || instances.isEmpty()) { // it isn't known which nodes are up
      missing.clear();
      return Set.of();
    }
    Set<String> needed = new HashSet<>();
    for (LockEntry entry : sessions) {
      if (entry.content() instanceof Session session && session.tied()) {
        needed.add(session.node());
      }
    }
    needed.remove(self.name());
    instances.stream()
        .filter(instance -> !isDown(instance))
        .forEach(instance -> needed.remove(instance.desc().origin().node().name()));
    missing.keySet().retainAll(needed);
    long now = world.nanoTime();
    needed.removeIf(node -> now - missing.computeIfAbsent(node, any -> now) < RESTART);
    return needed;
  }

  private interface Step {
    LockRules.Outcome apply(LockTable table, long index, long now);
  }

  /**
   * Executes a command by compare-and-set. A command that changes nothing isn't written, so the
   * store can't detect that the table known here is outdated. Such a command is executed again with
   * the latest table.
   */
  private CompletionStage<LockResult> executeInStore(LockCommand command) {
    Step step = (table, index, now) -> rules.applyInStore(table, command, index, now);
    return inStore(step)
        .thenCompose(
            result ->
                result.changed()
                    ? CompletableFuture.completedFuture(result)
                    : store.latest(key).thenCompose(table -> inStore(step)))
        .thenApply(Written::result);
  }

  /** The result of a step, and whether the store was changed. */
  private record Written(LockResult result, boolean changed) {}

  /** Changes the table by compare-and-set. */
  @SuppressWarnings("ReferenceEquality") // the rules return the same table if nothing changed
  private CompletionStage<Written> inStore(Step step) {
    List<Written> last = new ArrayList<>();
    return store
        .cas(
            key,
            table -> {
              long now = world.now().toEpochMilli();
              long index = Math.max(table.index() + 1, now * 1_000);
              LockRules.Outcome outcome = step.apply(table, index, now);
              last.clear();
              last.add(new Written(outcome.result(), outcome.table() != table));
              return outcome.table();
            })
        .thenApply(done -> last.get(0));
  }
}
