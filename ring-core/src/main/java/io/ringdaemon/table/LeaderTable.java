package io.ringdaemon.table;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.election.Majority;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.proto.TableState;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A table in gossip that only the ring's leader changes.
 *
 * <p>A new leader first asks all reachable nodes for their tables ({@code Claim}). From then on
 * they refuse earlier leaders. A change takes effect once another reachable node has stored it
 * ({@code Copy}), so that it survives a failure of the leader. Before that, no response may contain
 * it and gossip doesn't spread it. The ids of recent transactions are sent with their changes, so
 * that the next leader doesn't execute them again.
 *
 * <p>With a {@link Majority}, claims and copies need most voters instead. Then the next leader
 * knows every change, also in a partition.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> the owner limits the table; {@code
 * CommandProtocol} limits how many changes wait.
 */
public final class LeaderTable<V extends EntryMap<?, V>> {
  /** The same limit as in a replica. */
  public static final int MAX_TOMBSTONES = 10_000;

  private static final long RETRY = Duration.ofMillis(300).toNanos();

  /**
   * Reachable nodes that don't answer a claim within this time are assumed not to keep this table.
   */
  private static final long CLAIM_TIMEOUT = Duration.ofSeconds(3).toNanos();

  private static final int COPIES = 2;
  private static final int PIECE = 256 << 10;
  private static final int MAX_PARTS = 1_000;

  /** What a table needs from its environment. */
  public record Context(
      World world,
      KvStore store,
      NodeLife self,
      Supplier<Ring> ring,
      Supplier<Optional<Leadership>> leadership,
      Courier courier,
      Optional<Majority> voters) {}

  /** Whoever applies rules to the table. */
  public interface Owner<V> {
    /** This node is about to make its first change as the leader. */
    void onLeading();

    /** Whether the store has what this node had saved. Until then, claims aren't answered. */
    default boolean restored() {
      return true;
    }

    default void onClaimAnswered() {}

    /** The leader has taken over entries that it didn't write. */
    default void onMerged(V entries) {}
  }

  private final Context context;
  private final World world;
  private final Key<V> key;
  private final String topic;
  private final Owner<V> owner;
  private final ExecutedTransactions executed = new ExecutedTransactions();
  private final KvStore.Watch watch;
  private long promised; // epoch of the latest claim; earlier leaders are refused
  private NodeLife promisedTo = NodeLife.UNKNOWN; // of two with the same epoch, the smaller name
  private long refused; // this node's latest epoch that others refused
  private @Nullable Term term;
  private long lastId;
  private boolean writing;

  /** Changes made until the earlier ones are stored. They are copied together. */
  private final class Batch {
    private V changes = key.codec().empty();
    private final Map<Long, Long> transactions = new HashMap<>();
    private final CompletableFuture<Boolean> stored = new CompletableFuture<>();
  }

  /** A part of a batch that too few other nodes have stored yet. */
  private static final class Unconfirmed {
    private final byte[] copy;
    private final Set<NodeLife> sentTo = new HashSet<>();
    private final Set<String> storedBy = new HashSet<>();
    private final CompletableFuture<Boolean> stored = new CompletableFuture<>();
    private long sentAt;
    private int attempts;

    private Unconfirmed(byte[] copy) {
      this.copy = copy;
    }
  }

  /** This node's leadership under one epoch. */
  public final class Term {
    private final long epoch;
    private final long since = world.nanoTime();
    private final long claimId = ++lastId;
    private V table = key.codec().empty();

    /** Nodes that have answered the claim. Others may not keep this table. */
    private final Set<NodeLife> confirmedNodes = new HashSet<>();

    /** Nodes that haven't answered completely, and which parts of their tables have arrived. */
    private final Map<NodeLife, BitSet> awaited = new HashMap<>();

    private long claimedAt;
    private final CompletableFuture<Void> settled = new CompletableFuture<>();
    private @Nullable Batch batch; // not sent yet
    private CompletionStage<Boolean> stored = CompletableFuture.completedFuture(true);
    private final Map<Long, Unconfirmed> unconfirmed = new HashMap<>();

    private Term(long epoch) {
      this.epoch = epoch;
    }

    public long epoch() {
      return epoch;
    }

    /** Includes unconfirmed changes. */
    public V table() {
      return table;
    }

    /**
     * Completes with whether all changes so far were stored. An answer may depend on any of them.
     */
    public CompletionStage<Boolean> stored() {
      return stored;
    }

    /** The names of the reachable nodes whose tables this leader has. */
    public Set<String> nodesHeard() {
      return confirmedNodes.stream().map(NodeLife::name).collect(Collectors.toSet());
    }

    /** Whether this leader or an earlier one has executed a transaction. */
    public boolean executed(long transaction) {
      return executed.contains(transaction);
    }

    /**
     * Copies changes to other nodes, then writes them to the store.
     *
     * @param transactions ids of the transactions that made them, by a number that grows
     */
    public void commit(V changed, V changes, Map<Long, Long> transactions) {
      table = changed;
      Batch open = batch == null ? beginBatch() : batch;
      open.changes = open.changes.merge(changes).value();
      open.transactions.putAll(transactions);
    }

    /** Should be called now and then, because tombstones use memory that entries need. */
    public void limitTombstones() {
      if (table.tombstones() > MAX_TOMBSTONES) {
        table = table.withoutTombstones(Instant.EPOCH, MAX_TOMBSTONES).value();
      }
    }

    private Batch beginBatch() {
      Batch begun = new Batch();
      batch = begun;
      var unused = stored.thenRun(() -> world.loop().execute(() -> send(this, begun)));
      stored = stored.thenCombine(begun.stored, Boolean::logicalAnd);
      return begun;
    }
  }

  /** Starts to answer other nodes, under a topic that begins with {@code kind}. */
  public LeaderTable(Context context, String kind, Key<V> key, Owner<V> owner) {
    this.context = context;
    this.world = context.world();
    this.key = key;
    this.owner = owner;
    this.topic = Courier.topic(kind, key.name());
    context.courier().receive(topic, this::received);
    this.watch = context.store().watch(key, this::onValue);
  }

  public void stop() {
    watch.cancel();
    endTerm();
    context.courier().stopReceiving(topic);
  }

  /** Completes once this node may change the table; with nothing if it doesn't lead. */
  public CompletionStage<Optional<Term>> whenLeading() {
    Term current = currentTerm();
    return current == null
        ? CompletableFuture.completedFuture(Optional.empty())
        : current.settled.thenApply(done -> leading());
  }

  /** Empty unless this node may change the table, as of the last tick. */
  public Optional<Term> leading() {
    return Optional.ofNullable(term).filter(current -> current.settled.isDone());
  }

  /** Must be called several times a second while the table is in use. */
  public void tick() {
    Term current = currentTerm();
    if (current != null) {
      claimFromNew(current);
      settle(current);
      Map.copyOf(current.unconfirmed)
          .forEach(
              (id, change) -> {
                if (world.nanoTime() - change.sentAt >= RETRY) {
                  send(current, id, change);
                }
              });
    }
  }

  private CompletionStage<V> merge(V entries) {
    return context.store().cas(key, held -> held.merge(entries).value());
  }

  private void send(Term current, Batch batch) {
    current.batch = null;
    if (term != current) {
      batch.stored.complete(false);
      return;
    }
    CompletionStage<Boolean> confirmed = CompletableFuture.completedFuture(true);
    List<Mergeable.Piece<V>> pieces = batch.changes.pieces(PIECE);
    // A node with only some of the pieces must not treat the transactions as executed.
    Map<Long, Long> transactions = pieces.size() == 1 ? batch.transactions : Map.of();
    Set<NodeLife> receivers = new HashSet<>(current.confirmedNodes); // of all pieces
    for (Mergeable.Piece<V> piece : pieces) {
      long id = ++lastId;
      TableMessage.Builder copy = message(current.epoch, id).setCopy(encode(piece.value()));
      Unconfirmed change =
          new Unconfirmed(copy.putAllTransactions(transactions).build().toByteArray());
      current.unconfirmed.put(id, change);
      send(current, id, change);
      receivers.retainAll(change.sentTo);
      confirmed = confirmed.thenCombine(change.stored, Boolean::logicalAnd);
    }
    var unused =
        confirmed
            .thenCompose(
                stored ->
                    stored ? store(batch, receivers) : CompletableFuture.completedFuture(false))
            .whenComplete((stored, failure) -> batch.stored.complete(failure == null && stored));
  }

  private ByteString encode(V entries) {
    return UnsafeByteOperations.unsafeWrap(key.codec().encode(entries));
  }

  private CompletionStage<Boolean> store(Batch batch, Set<NodeLife> receivers) {
    writing = true;
    try {
      return merge(batch.changes)
          .thenApply(
              done -> {
                context.store().sentTo(key, batch.changes, receivers);
                batch.transactions.forEach(executed::add);
                return true;
              });
    } finally {
      writing = false;
    }
  }

  private void send(Term current, long id, Unconfirmed change) {
    List<NodeLife> others = others().stream().filter(current.confirmedNodes::contains).toList();
    if (others.isEmpty() && context.voters().isEmpty()) {
      current.unconfirmed.remove(id);
      change.stored.complete(true);
      return;
    }
    change.sentAt = world.nanoTime();
    for (int i = 0; i < Math.min(COPIES * othersNeeded(), others.size()); i++) {
      NodeLife to = others.get((change.attempts + i) % others.size());
      change.sentTo.add(to);
      context.courier().send(to, topic, change.copy);
    }
    change.attempts++;
  }

  /** The voters, or else the nodes of the ring, that may be alive. Without this node. */
  private List<NodeLife> others() {
    return context
        .voters()
        .map(votes -> votes.voters().stream())
        .orElseGet(
            () ->
                context.ring().get().instances().stream()
                    .filter(one -> !one.health().down() && !one.health().restarting())
                    .map(one -> one.desc().origin().node()))
        .filter(node -> node.known() && !node.equals(context.self()))
        .toList();
  }

  private int othersNeeded() {
    return context
        .voters()
        .map(votes -> votes.needed() - (votes.voters().contains(context.self()) ? 1 : 0))
        .orElse(1);
  }

  private @Nullable Term currentTerm() {
    long now = world.nanoTime();
    long epoch =
        context
            .leadership()
            .get()
            .filter(current -> current.selfLeads(now))
            .flatMap(current -> current.leaderAt(now))
            .map(Leadership.Leader::epoch)
            .orElse(0L);
    if (epoch == 0 || epoch <= refused || !isLatest(epoch, context.self())) {
      endTerm();
    } else if (term == null || term.epoch != epoch) {
      endTerm();
      promised = epoch;
      promisedTo = context.self();
      Term begun = new Term(epoch);
      term = begun;
      claimFromNew(begun);
      settle(begun);
    }
    return term;
  }

  private void endTerm() {
    Term ended = term;
    term = null;
    if (ended != null) {
      ended.settled.complete(null);
      List.copyOf(ended.unconfirmed.values()).forEach(change -> change.stored.complete(false));
    }
  }

  /** Sends the claim to new nodes, and repeats it to those that haven't answered. */
  private void claimFromNew(Term current) {
    Set<NodeLife> others = new HashSet<>(others());
    current.awaited.keySet().retainAll(others);
    current.confirmedNodes.retainAll(others);
    boolean anyNew = false;
    for (NodeLife node : others) {
      anyNew |=
          !current.confirmedNodes.contains(node)
              && current.awaited.putIfAbsent(node, new BitSet()) == null;
    }
    long pause = current.settled.isDone() ? CLAIM_TIMEOUT : RETRY;
    if (!current.awaited.isEmpty() && (anyNew || world.nanoTime() - current.claimedAt >= pause)) {
      current.claimedAt = world.nanoTime();
      var claim = message(current.epoch, current.claimId).setClaim(digest());
      current.awaited.keySet().forEach(node -> send(node, claim));
    }
  }

  /** Hash of the stored table, including its tombstones. */
  private long digest() {
    return context.store().get(key).entries().stream()
        .mapToLong(entry -> Hashes.mixed(entry.hash()))
        .sum();
  }

  /** Allows changes once enough nodes have answered the claim. */
  private void settle(Term current) {
    boolean enough =
        context.voters().isPresent()
            ? current.confirmedNodes.size() >= othersNeeded()
            : current.awaited.isEmpty() || world.nanoTime() - current.since >= CLAIM_TIMEOUT;
    if (enough && !current.settled.isDone()) {
      owner.onLeading();
      current.table = context.store().get(key);
      owner.onMerged(current.table);
      current.settled.complete(null);
    }
  }

  private void received(NodeLife from, byte[] bytes) {
    TableMessage message = ProtobufLimit.parse(bytes, TableMessage.getDefaultInstance());
    switch (message.getKindCase()) {
      case CLAIM -> {
        if (owner.restored() && promise(from, message)) { // otherwise the leader asks again
          answerClaim(from, message);
          owner.onClaimAnswered();
        }
      }
      case COPY -> onCopy(from, message);
      case STATE, STORED, REFUSED -> onAnswer(from, message);
      case KIND_NOT_SET -> throw new MalformedValueException("an unknown kind of message");
    }
  }

  private void onCopy(NodeLife from, TableMessage copy) {
    V entries = key.codec().decode(copy.getCopy().toByteArray());
    if (promise(from, copy)) {
      context
          .store()
          .accept(key, entries)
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
  private boolean promise(NodeLife from, TableMessage message) {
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

  private static TableMessage.Builder message(long epoch, long id) {
    return TableMessage.newBuilder().setEpoch(epoch).setId(id);
  }

  private void send(NodeLife to, TableMessage.Builder message) {
    context.courier().send(to, topic, message.build().toByteArray());
  }

  private void answerClaim(NodeLife from, TableMessage claim) {
    List<Mergeable.Piece<V>> pieces =
        digest() == claim.getClaim() ? List.of() : context.store().get(key).pieces(PIECE);
    for (int i = 0; i < Math.max(1, pieces.size()); i++) {
      TableState.Builder state = TableState.newBuilder().setPart(i).setParts(pieces.size());
      state
          .setTable(encode(pieces.isEmpty() ? key.codec().empty() : pieces.get(i).value()))
          .putAllExecuted(i == 0 ? executed.all() : Map.of());
      send(from, message(claim.getEpoch(), claim.getId()).setState(state));
    }
  }

  private void onAnswer(NodeLife from, TableMessage message) {
    // A voter that restarted has forgotten its promise, so its answer counts only while the votes
    // do.
    Term current = term != null && context.voters().isPresent() ? currentTerm() : term;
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
      Unconfirmed change = current.unconfirmed.get(message.getId());
      if (change != null
          && change.storedBy.add(from.name())
          && change.storedBy.size() >= othersNeeded()) {
        current.unconfirmed.remove(message.getId());
        change.stored.complete(true);
      }
    } else if (message.getId() == current.claimId) {
      TableState state = message.getState();
      if (state.getPart() >= 0
          && state.getPart() <= state.getParts()
          && state.getParts() <= MAX_PARTS) {
        var unused =
            merge(key.codec().decode(state.getTable().toByteArray()))
                .thenRun(() -> onState(current, from, state));
      }
    }
  }

  private void onState(Term current, NodeLife from, TableState state) {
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
  private void onValue(V value) {
    leading()
        .filter(any -> !writing)
        .ifPresent(
            current -> {
              current.table = current.table.merge(value).value();
              owner.onMerged(value);
            });
  }
}
