package io.ringdaemon.table;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.Majority;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.proto.TableRange;
import io.ringdaemon.proto.TableState;
import io.ringdaemon.ring.Health;
import io.ringdaemon.table.Batches.Batch;
import io.ringdaemon.table.TableProtocol.Directive;
import io.ringdaemon.table.internal.ChunkingCourier;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/**
 * A table in gossip that only the ring's leader changes. Passes events to a {@link TableProtocol}
 * and executes its directives.
 *
 * <p>Changes are replicated in {@link Batches}. Until a batch is committed, this node's store
 * doesn't spread it. The ids of recent transactions are sent with their changes, so that the next
 * leader doesn't execute them again.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> the owner limits the table; {@code
 * CommandProtocol} limits how many rules wait.
 */
public final class LeaderTable<V extends EntryMap<?, V>> implements SharedTable<V> {
  /** How many removed entries a leader remembers; a node's gossip store keeps as many. */
  public static final int MAX_TOMBSTONES = 10_000;

  private static final long PURGE_INTERVAL = Duration.ofMillis(500).toNanos();

  /**
   * A batch is replicated in <i>pieces</i> of this size. {@link ChunkingCourier} splits the message
   * of a larger entry.
   */
  private static final int BATCH_PIECE_BYTES = 256 << 10;

  /**
   * A whole table is sent in <i>parts</i> of this size. A connection takes 1 MiB, and all tables of
   * a ring may be sent at the same time.
   */
  private static final int TABLE_PART_BYTES = 128 << 10;

  /** A new leader asks for the first part several times a second, so a slow one gets it often. */
  private static final int FIRST_PART_BYTES = 4 << 10;

  private final Context context;
  private final World world;
  private final KvStore store;
  private final ChunkingCourier courier;
  private final CopyEncoder<V> copies;
  private final Key<V> key;
  private final String topic;
  private final Owner<V> owner;
  private final TableProtocol protocol;
  private final SavedTable<V> saved;
  private final TableDisk<V> disk;
  private final ExecutedTransactions executed = new ExecutedTransactions();
  private final KvStore.Watch watch;
  private final VotedTable voted = new VotedTable();
  private final Batches<V> batches; // has a term while that of the protocol is settled
  private List<V> sentPieces = List.of(); // of the batch that is being replicated
  private V watched; // what the store's watch has reported last
  private long settledEpoch; // of the last term
  private long purgedAt;

  private final class Replication implements Batches.Writer<V> {
    @Override
    public boolean isLapsed() {
      return protocol.isLapsed();
    }

    @Override
    public void onResumed(Duration lapse) {
      owner.onResumed(lapse);
    }

    @Override
    public boolean checkLead() {
      execute(protocol.checkLead(world.nanoTime()));
      return protocol.epoch() > 0;
    }

    @Override
    public Optional<String> obstacle() {
      return protocol.obstacle(world.nanoTime());
    }

    @Override
    public void store(Batch<V> batch) {
      sentPieces = pieces(batch.changes());
      execute(protocol.replicate(sentPieces.size(), batch.transactions(), world.nanoTime()));
    }
  }

  /** A part of a whole table. */
  private record Part(TableState.Builder state, TableRange range) {
    TableMessage.Builder message(long epoch, long id) {
      return TableProtocol.message(epoch, id).setRange(range);
    }
  }

  LeaderTable(
      Context context,
      Courier courier,
      String kind,
      Key<V> key,
      TableDisk<V> disk,
      Owner<V> owner) {
    this.context = context;
    this.world = context.world();
    this.store = context.store();
    this.courier = new ChunkingCourier(world, courier);
    this.copies = new CopyEncoder<>(key.codec());
    this.key = key;
    this.owner = owner;
    this.topic = Courier.topic(kind, key.name());
    this.disk = disk;
    this.watched = key.codec().empty();
    this.batches = new Batches<>(world, key.codec().empty(), executed::contains, new Replication());
    this.protocol = new TableProtocol(context.self(), new ClusterView());
    this.saved = new SavedTable<>(store, key, disk, context.voters().isPresent());
    this.courier.receive(topic, this::received);
    this.watch = store.watch(key, this::onValue);
    context.voters().ifPresent(votes -> votes.attach(voted));
  }

  @Override
  public <R> CompletionStage<Result<R>> apply(Rule<V, R> rule) {
    return batches.apply(rule);
  }

  @Override
  public <R> CompletionStage<Result<R>> applyTo(String id, Rule<V, R> rule) {
    return batches.applyTo(id, rule);
  }

  private List<V> pieces(V entries) {
    return entries.pieces(BATCH_PIECE_BYTES).stream().map(Mergeable.Piece::value).toList();
  }

  private void sendPiece(Directive.SendPiece send) {
    if (!sentPieces.isEmpty() && !courier.isBusy(send.to(), topic)) {
      V entries = sentPieces.get(send.piece());
      send(send.to(), copies.encode(send.to(), send.copy(), entries, store.get(key)));
    }
  }

  private ByteString encode(V entries) {
    return UnsafeByteOperations.unsafeWrap(key.codec().encode(entries));
  }

  @Override
  public Optional<V> current() {
    return batches.table();
  }

  @Override
  public boolean hasManyWriters() {
    return false;
  }

  @Override
  public Optional<Set<String>> limitedTo() {
    return context.voters().isPresent() ? Optional.empty() : Optional.of(protocol.nodesHeard());
  }

  @Override
  public boolean isGossiped() {
    return true;
  }

  @Override
  public Duration leaderOverlap() {
    return Duration.ZERO;
  }

  @Override
  public long lostUntil() {
    return 0;
  }

  @Override
  public double fullness(V table, long moreBytes) {
    return 0;
  }

  @Override
  public Optional<String> tooLarge(V table, double share) {
    return Optional.empty();
  }

  @Override
  public CompletionStage<Void> sync() {
    return context.voters().isPresent() ? CompletableFuture.completedFuture(null) : saved.sync();
  }

  @Override
  public boolean hasDiskFailed() {
    return context.voters().isEmpty() && disk.failure().isPresent();
  }

  @Override
  public void reportUndoneEdits(String lost, String pending) {
    if (!lost.isEmpty()) {
      disk.keepUndoneEdits(lost);
    }
    disk.notePendingEdits(pending);
  }

  @Override
  public Set<String> silentNodes() {
    return protocol.nodesAwaited();
  }

  @Override
  public Optional<String> obstacle() {
    return batches.obstacle();
  }

  @Override
  public void tick() {
    long now = world.nanoTime();
    execute(protocol.onTick(now));
    batches.tick(false);
    if (now - purgedAt >= PURGE_INTERVAL) {
      purgedAt = now;
      // Tombstones use memory that entries need.
      current()
          .filter(table -> table.tombstones() > MAX_TOMBSTONES)
          .map(table -> table.withoutTombstones(Instant.EPOCH, MAX_TOMBSTONES).value())
          .ifPresent(batches::replace);
    }
  }

  @Override
  public void stop() {
    watch.cancel();
    saved.stop();
    execute(protocol.stop());
    courier.stopReceiving(topic);
    context.voters().ifPresent(votes -> votes.detach(voted));
  }

  private void received(NodeLife from, byte[] bytes) {
    TableMessage message = ProtobufLimit.parse(bytes, TableMessage.getDefaultInstance());
    saved.checkAge(); // this peer may just have shown that the host's clock is wrong
    if (message.getFounded() <= DateLimit.seconds(world.now())) {
      onFounded(message.getFounded());
    }
    boolean isEarly = message.hasClaim() && !owner.restored(); // the leader asks again
    if (copies.onMessage(from, message) && !isEarly) {
      execute(protocol.onMessage(from, message, world.nanoTime()));
    }
  }

  private void onFounded(long epoch) {
    saved.onFounded(
        epoch, table -> context.voters().isPresent() && owner.hasDataBefore(table, epoch));
  }

  private void execute(List<Directive> todo) {
    for (Directive directive : todo) {
      owner.wake();
      switch (directive) {
        case Directive.Send send -> send(send.to(), send.message().toBuilder());
        case Directive.SendPiece send -> sendPiece(send);
        case Directive.Found found -> onFounded(found.epoch());
        case Directive.EndTerm _ -> endTerm();
        case Directive.Settle _ -> settle();
        case Directive.Save save -> batches.sent().ifPresent(batch -> save(batch, save.batch()));
        case Directive.Commit commit ->
            batches.sent().ifPresent(batch -> commit(batch, commit.receivers()));
        case Directive.AnswerPrepare answer -> answerPrepare(answer.leader(), answer.prepare());
        case Directive.Store changes -> store(changes.leader(), changes.replicate());
        case Directive.Merge merge -> merge(merge.from(), merge.answer());
        case Directive.SendSnapshot snapshot -> sendSnapshot(snapshot);
        case Directive.Restore restore -> restore(restore.leader(), restore.part());
        case Directive.SaveSnapshot snapshot -> saveSnapshot(snapshot.id());
        case Directive.Confirm confirm ->
            saved
                .flush(key.codec().empty())
                .thenRun(() -> send(confirm.leader(), confirm.message().toBuilder()));
        case Directive.Complete _ -> saved.onComplete();
      }
    }
  }

  private void endTerm() {
    sentPieces = List.of();
    copies.endTerm();
    batches.end(Batches.LEAD_LOST);
  }

  private void settle() {
    if (current().isEmpty() && protocol.isSettled()) { // an earlier directive may have ended it
      if (settledEpoch != protocol.epoch()) {
        owner.onTakeover(inheritedLeaseAge());
      }
      owner.onLeading();
      V table = store.get(key);
      watched = table;
      batches.begin(
          table, context.voters().isPresent() ? protocol.epoch() : 0, () -> onSettled(table));
    }
  }

  private void onSettled(V table) {
    owner.onMerged(table);
    if (context.voters().isPresent() && settledEpoch == protocol.epoch()) {
      // Rules assume that an entry with this epoch is committed. But this node has had a term
      // with this epoch before, which may have left uncommitted entries. So replicate them all.
      batches.rewrite(table.content());
    }
    settledEpoch = protocol.epoch();
  }

  /** Without voters, a node that doesn't answer is taken to have stopped when the term began. */
  private Duration inheritedLeaseAge() {
    return context
        .voters()
        .map(votes -> votes.inheritedLeaseAge(protocol.epoch()))
        .orElseGet(() -> Duration.ofNanos(protocol.sinceLastAnswer(world.nanoTime())));
  }

  private void save(Batch<V> batch, long id) {
    var _ =
        saved
            .flush(batch.changes())
            .whenComplete((done, failure) ->
                execute(protocol.onSaved(id, failure == null, world.nanoTime())));
  }

  private void commit(Batch<V> batch, Set<NodeLife> receivers) {
    sentPieces = List.of();
    CompletionStage<V> written = store.cas(key, held -> held.merge(batch.changes()).value());
    var _ =
        written.whenComplete((done, failure) -> {
          if (failure != null) {
            batches.onFailure("the leader can't store changes: " + Failures.message(failure));
            execute(protocol.stop()); // the next term begins with what the store has
            return;
          }
          store.sentTo(key, batch.changes(), receivers);
          batch.transactions().forEach(executed::add);
          if (context.voters().isPresent()) {
            batches.gatherAfter(batch);
          }
          batches.onStored(batch);
        });
  }

  private void answerPrepare(NodeLife leader, TableMessage prepare) {
    if (courier.isBusy(leader, topic)) {
      return; // with an earlier answer
    }
    String from = prepare.getRange().getFrom();
    long leadersDigest = prepare.getClaim(); // the field is named after its kind of message
    boolean same = from.isEmpty() && digest(store.get(key)) == leadersDigest;
    V table = same ? key.codec().empty() : store.get(key);
    // A blank voter only asks whether there is any entry. The first part may have none.
    boolean onlyAsks = prepare.getEpoch() == Acceptor.NO_LEADER;
    Part part = part(table, from);
    if (onlyAsks) {
      part.state.setParts(table.content().isEmpty() ? 0 : 1);
    }
    part.state
        .setBlank(saved.isBlank())
        .setOveraged(saved.isOnHold())
        .putAllExecuted(from.isEmpty() ? executed.all() : Map.of());
    send(leader, part.message(prepare.getEpoch(), prepare.getId()).setState(part.state));
    owner.onPrepared();
  }

  private void sendSnapshot(Directive.SendSnapshot snapshot) {
    V table = current().orElse(null);
    if (table == null || courier.isBusy(snapshot.to(), topic)) {
      return;
    }
    Part part = part(table, snapshot.from());
    TableMessage.Builder message = part.message(snapshot.epoch(), snapshot.id());
    if (snapshot.from().isEmpty() && !part.range.getNext().isEmpty()) {
      message.getRangeBuilder().setDigest(digest(table));
    }
    send(snapshot.to(), message.setSnapshot(part.state).setOnDisk(snapshot.onDisk()));
  }

  private void saveSnapshot(long id) {
    current()
        .ifPresent(table ->
            saved.flush(table).thenRun(() -> protocol.onSnapshotStored(context.self(), id)));
  }

  /**
   * The next entries from this ID on. The first part may have none; the others have at least one.
   */
  private Part part(V table, String from) {
    List<String> ids = new ArrayList<>();
    TableRange.Builder range = TableRange.newBuilder().setFrom(from);
    int bytes = 0;
    for (EntryMap.Entry<?> entry : table.entries()) {
      if (entry.id().compareTo(from) >= 0) {
        bytes += entry.size();
        if (from.isEmpty()
            ? bytes > FIRST_PART_BYTES
            : bytes > TABLE_PART_BYTES && !ids.isEmpty()) {
          range.setNext(entry.id());
          break;
        }
        ids.add(entry.id());
      }
    }
    return new Part(
        TableState.newBuilder().setParts(ids.isEmpty() ? 0 : 1).setTable(encode(table.only(ids))),
        range.build());
  }

  private void send(NodeLife to, TableMessage.Builder message) {
    message.setFounded(disk.founded());
    courier.send(to, topic, message.build().toByteArray());
  }

  private void restore(NodeLife leader, TableMessage part) {
    store
        .accept(key, key.codec().decode(part.getSnapshot().getTable().toByteArray()))
        .thenRun(() -> execute(protocol.onRestored(leader, part)));
  }

  private void store(NodeLife leader, TableMessage replicate) {
    V changes = copies.decode(replicate, store.get(key)).orElse(null);
    if (changes == null) {
      execute(protocol.onStored(leader, replicate, false));
      send(
          leader,
          TableProtocol.message(replicate.getEpoch(), replicate.getId()).setLacksBase(true));
      return;
    }
    // Write to disk before changing the store, whose watch would otherwise write the file again.
    CompletionStage<Void> onDisk =
        replicate.getOnDisk() ? saved.flush(changes) : CompletableFuture.completedFuture(null);
    var _ =
        store
            .accept(key, changes)
            .thenRun(() -> replicate.getTransactionsMap().forEach(executed::add))
            .thenCompose(done -> onDisk)
            .whenComplete(
                (done, failure) -> execute(protocol.onStored(leader, replicate, failure == null)));
  }

  private void merge(NodeLife from, TableMessage answer) {
    V entries = key.codec().decode(answer.getState().getTable().toByteArray());
    copies.onEntries(from, entries);
    store
        .cas(key, held -> held.merge(entries).value())
        .thenRun(() -> {
          answer.getState().getExecutedMap().forEach(executed::add);
          execute(protocol.onMerged(from, answer, world.nanoTime()));
        });
  }

  /**
   * Merges changes that arrive by gossip into the leader's table, for example after a partition.
   */
  private void onValue(V value) {
    owner.wake();
    V before = watched;
    watched = value;
    V table = current().orElse(null);
    if (table != null) {
      V changes = before.differenceTo(value).entries();
      batches.replace(table.merge(changes).value());
      owner.onMerged(changes);
    }
  }

  /** Hash of a table, including its tombstones. */
  private long digest(V table) {
    LongAdder sum = new LongAdder();
    table.eachEntry((id, timestamp, hash) -> sum.add(Hashes.mixed(hash)));
    return sum.sum();
  }

  private final class VotedTable implements Majority.Table {
    @Override
    public Optional<String> obstacle() {
      return protocol.obstacle(world.nanoTime()).filter(any -> owner.inUse());
    }

    @Override
    public boolean isStored(Majority.Transfer transfer) {
      owner.wake(); // only ticks send the table
      return !owner.inUse() || protocol.isStored(transfer);
    }

    /** If anybody has an entry, gossip brings it. */
    @Override
    public boolean isBlank() {
      return saved.isBlank() && !store.get(key).entries().isEmpty();
    }
  }

  private final class ClusterView implements TableProtocol.View {
    @Override
    public long epoch() {
      return context.ownEpoch();
    }

    @Override
    public boolean isLapsed(long epoch) {
      return context.isLapsed(epoch);
    }

    @Override
    public long maxEpoch() {
      return DateLimit.seconds(world.now());
    }

    @Override
    public List<NodeLife> others() {
      return context
          .voters()
          .map(votes ->
              Stream.concat(
                      transfer().map(Majority.Transfer::nodes).orElseGet(votes::voters).stream(),
                      formerWriters().stream())
                  .distinct())
          .orElseGet(() ->
              context.ring().get().instances().stream()
                  .filter(one -> !one.health().down() && !one.health().restarting())
                  .map(one -> one.desc().origin().node()))
          .filter(node -> node.known() && !node.equals(context.self()))
          .toList();
    }

    @Override
    public Optional<TableProtocol.Quorum> quorum() {
      return context
          .voters()
          .map(it -> new TableProtocol.Quorum(it.size(), it.needed(), it.voters()));
    }

    @Override
    public Optional<Majority.Transfer> transfer() {
      return context.voters().flatMap(Majority::transfer);
    }

    @Override
    public List<NodeLife> formerWriters() {
      return context.voters().map(Majority::formerWriters).orElse(List.of());
    }

    @Override
    public long digest() {
      return LeaderTable.this.digest(store.get(key));
    }

    @Override
    public boolean isBlank() {
      return saved.isBlank();
    }

    @Override
    public boolean isOveraged() {
      return saved.isOnHold();
    }

    @Override
    public boolean hasDamagedCopy() {
      return disk.hasDamagedCopy();
    }

    @Override
    public boolean isEmpty() {
      return store.get(key).entries().isEmpty();
    }

    @Override
    public boolean missesInstance(Set<NodeLife> silent) {
      return context.ring().get().instances().stream()
          .anyMatch(one ->
              silent.contains(one.desc().origin().node())
                  || one.health().reason().filter(why -> why != Health.Reason.CHECK).isPresent());
    }
  }
}
