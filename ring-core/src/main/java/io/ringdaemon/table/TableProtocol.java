package io.ringdaemon.table;

import com.google.protobuf.ByteString;
import io.ringdaemon.election.Majority;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.proto.TableRange;
import io.ringdaemon.proto.TableState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a leader may change a table in gossip, and when a change counts. Pure: it takes
 * events and returns directives, which {@link LeaderTable} executes. It never sees the entries.
 *
 * <pre>
 *   a new leader ──prepare (claim)───▶ all others, which refuse earlier leaders from then on
 *                ◀─their tables (state)      enough of them: the term is settled
 *                ──replicate (copy)──▶ some others
 *                ◀─stored                    enough of them: the batch is committed
 * </pre>
 *
 * <p>Without voters, a term needs the tables of all reachable nodes, and a batch one other node, so
 * that it survives a failure of the leader. Nodes that don't answer count as down. With voters both
 * need most of them, and a voter confirms a batch only when it is on its disk. Then the next leader
 * knows every change, also in a partition and after a power loss.
 *
 * <p>A voter without a saved table is <i>blank</i> ({@link SavedTable}), and its table doesn't
 * count towards the majority. A settled leader sends it a snapshot. Blank voters suffice only if
 * all voters have answered, or in a new cluster. To be ready for the first failure, a blank voter
 * also asks the others by itself, with epoch 0: if all their tables are empty, it has lost nothing.
 *
 * <p>Only the voters of the list in use count. Before that list changes, the next one stores the
 * whole table ({@link TableTransfer}). The leader of a ring's first voters waits for the tables of
 * all nodes.
 *
 * <p>A whole table travels part by part in both directions ({@link Cursor}), and the leader repeats
 * what is missing. Older daemons don't know that, and send or get all parts at once.
 *
 * <p><b>Time:</b> elapsed nanoseconds, passed in. <b>Bounds:</b> one batch at a time, of which
 * {@link #WINDOW} pieces are under way; one part of a table from each node, and one to it.
 */
final class TableProtocol {
  private static final long RETRY = Duration.ofMillis(300).toNanos();

  /** Reachable nodes that don't answer within this time are assumed not to keep this table. */
  private static final long TIMEOUT = Duration.ofSeconds(3).toNanos();

  /**
   * {@link #TIMEOUT} as a number of attempts. A leader that was paused has made no attempts
   * meanwhile, so it doesn't take the others for silent.
   */
  private static final int MAX_ATTEMPTS = (int) (TIMEOUT / RETRY);

  /** Longer than two writes to a slow disk. */
  private static final long STALLED = Duration.ofSeconds(10).toNanos();

  private static final int COPIES = 2;
  private static final int WINDOW = 2;
  private static final int MAX_PARTS = 1_000;

  /** What this node currently knows. */
  interface View {
    /** The epoch with which this node leads; 0 if it doesn't. */
    long epoch();

    /** The highest epoch that a leader can have. */
    long maxEpoch();

    /**
     * The nodes whose tables a leader asks for, without this node: the voters, former writers and
     * nodes of a transfer, or without voters the nodes of the ring that may be alive.
     */
    List<NodeLife> others();

    Optional<Quorum> quorum();

    /** See {@link Majority#transfer}. */
    Optional<Majority.Transfer> transfer();

    /** See {@link Majority#formerWriters}. */
    List<NodeLife> formerWriters();

    /** Hash of the stored table. */
    long digest();

    boolean isBlank();

    /** Whether the saved table is on hold. Such a node is also blank. */
    boolean isOveraged();

    /** See {@link io.ringdaemon.table.internal.Recovery#hasDamagedCopy}. */
    boolean hasDamagedCopy();

    /** Whether the stored table has no entries. */
    boolean isEmpty();

    /** Whether the ring has an instance whose node may be down, or is one of these. */
    boolean missesInstance(Set<NodeLife> silent);
  }

  /** How many voters there are, how many are a majority, and which are reachable. */
  record Quorum(int size, int needed, List<NodeLife> voters) {
    int count(Predicate<NodeLife> counts) {
      return (int) voters.stream().filter(counts).count();
    }
  }

  /** An action that the caller must execute. */
  sealed interface Directive {
    record Send(NodeLife to, TableMessage message) implements Directive {}

    /** The term is over, and its batches have failed. The next one may have begun. */
    record EndTerm() implements Directive {}

    /** The term begins with an empty table, although an absent node may have entries. */
    record Found(long epoch) implements Directive {}

    /** Rules may be applied from now on. */
    record Settle() implements Directive {}

    /** Write the batch to this node's disk, then call {@link #onSaved}. */
    record Save(long batch) implements Directive {}

    /**
     * Enough nodes have stored the batch, so its rules may be answered. {@code receivers} were sent
     * all of it, and needn't get it by gossip.
     */
    record Commit(Set<NodeLife> receivers) implements Directive {}

    /** Send this node's table to a new leader, or the part that it asks for. */
    record AnswerPrepare(NodeLife leader, TableMessage prepare) implements Directive {}

    /** Store the leader's changes, then call {@link #onStored}. */
    record Store(NodeLife leader, TableMessage replicate) implements Directive {}

    /** Merge a part of another node's table, then call {@link #onMerged}. */
    record Merge(NodeLife from, TableMessage answer) implements Directive {}

    /**
     * Send the leader's table to a blank voter, or with {@code onDisk} for a transfer. The snapshot
     * includes pending batches, because this voter may have confirmed them before it lost its disk.
     *
     * @param from where the one part to send begins; absent: send all parts
     */
    record SendSnapshot(NodeLife to, long epoch, long id, boolean onDisk, Optional<String> from)
        implements Directive {}

    /** Write the same to this node's disk, then call {@link #onSnapshotStored}. */
    record SaveSnapshot(long id) implements Directive {}

    /** Merge a part of a snapshot, then call {@link #onRestored}. */
    record Restore(NodeLife leader, TableMessage part) implements Directive {}

    /** Write the table to this node's disk, then send the message. */
    record Confirm(NodeLife leader, TableMessage message) implements Directive {}

    /** This node is no longer blank. */
    record Complete() implements Directive {}
  }

  /** This node's leadership under one epoch. */
  private static final class Term {
    private final long epoch;
    private final long prepareId;

    /** Reachable nodes whose tables have arrived. Only they are sent changes. */
    private final Set<NodeLife> heard = new HashSet<>();

    /** Reachable nodes whose latest answer was blank. */
    private final Set<NodeLife> blank = new HashSet<>();

    /** Reachable nodes that aren't heard, because their tables are on hold. */
    private final Set<NodeLife> overaged = new HashSet<>();

    /** The reachable nodes that weren't heard, and which parts of their tables have arrived. */
    private final Map<NodeLife, Arrival> awaited = new HashMap<>();

    /** For each reachable node that has answered, whether it knows ranges. */
    private final Map<NodeLife, Boolean> knowsRanges = new HashMap<>();

    private final Map<NodeLife, Snapshot> snapshots = new HashMap<>(); // under way

    private long since; // its beginning, or the last progress of a table that has several parts
    private long preparedAt;
    private boolean settled;
    private @Nullable Batch batch; // sent, but not committed
    private @Nullable TableTransfer transfer; // the latest; see transfer()

    private Term(long epoch, long since, long prepareId) {
      this.epoch = epoch;
      this.since = since;
      this.prepareId = prepareId;
    }
  }

  /** A node's table on its way to the leader. An older daemon sends numbered {@code parts}. */
  private record Arrival(Cursor cursor, BitSet parts) {}

  private record Snapshot(long id, boolean onDisk, Cursor cursor) {}

  private static final class Batch {
    /** The pieces that too few nodes have stored, by the id of their message. */
    private final Map<Long, Piece> pieces = new TreeMap<>();

    /** Nodes that were sent all pieces. */
    private final Set<NodeLife> receivers = new HashSet<>();

    /**
     * Nodes that were sent something since the attempts were last counted to {@link #MAX_ATTEMPTS}.
     */
    private final Set<NodeLife> tried = new HashSet<>();

    private final long id;
    private long since; // its beginning, or when the last piece was stored
    private List<NodeLife> targets = List.of(); // of the latest attempt
    private long lastSent; // the pieces up to this id have been sent
    private long sentAt;
    private int attempts;
    private boolean saving; // this node is writing it to its own disk, or has done so

    private Batch(long id, long since) {
      this.id = id;
      this.since = since;
    }
  }

  private record Piece(TableMessage message, Set<NodeLife> storedBy) {}

  private final NodeLife self;
  private final View view;
  private long promised; // epoch of the latest leader; earlier ones are refused
  private NodeLife promisedTo = NodeLife.UNKNOWN; // that leader; the smaller name wins a tie
  private long refused; // this node's latest epoch that others refused
  private @Nullable Long refusedSince; // while this node leads the ring, but may have no term
  private long lastId;
  private @Nullable Term term;

  /**
   * The ids of the promised leader's messages that are being written to disk. The leader repeats
   * them meanwhile, and a repetition must not start another write.
   */
  private final Set<Long> storing = new HashSet<>();

  private long snapshotId; // of the promised leader's snapshot that is arriving
  private String snapshotEnd = ""; // its entries below this ID have arrived
  private final BitSet snapshotParts = new BitSet(); // the same for an older leader

  /** The names of voters that have shown this blank node an empty table. */
  private final Set<String> empty = new HashSet<>();

  TableProtocol(NodeLife self, View view) {
    this.self = self;
    this.view = view;
  }

  /** The epoch of this node's term; 0 if it has none. */
  long epoch() {
    return term == null ? 0 : term.epoch;
  }

  boolean isSettled() {
    return term != null && term.settled;
  }

  /** The names of the reachable nodes whose tables this leader has. */
  Set<String> nodesHeard() {
    return term == null
        ? Set.of()
        : term.heard.stream().map(NodeLife::name).collect(Collectors.toSet());
  }

  /** The names of the other reachable nodes. */
  Set<String> nodesAwaited() {
    return term == null
        ? Set.of()
        : term.awaited.keySet().stream().map(NodeLife::name).collect(Collectors.toSet());
  }

  /** Why a leader has made no progress for a while; empty if it has. */
  Optional<String> obstacle(long now) {
    Term current = term;
    if (current == null) {
      return refusedSince != null && now - refusedSince > STALLED
          ? Optional.of(
              "this node leads with an epoch that another leader has passed. If that lasts, check the clocks, and restart the daemons")
          : Optional.empty();
    }
    if (!current.settled && now - current.since > TIMEOUT) {
      return overaged(current)
          .map(
              "the saved table of %s is too old to be used unasked. \"ring-daemon status\" there says how to accept it"
                  ::formatted)
          .or(() -> view.quorum().map(it -> missingTables(current, it)));
    }
    return current.batch != null && now - current.batch.since > STALLED
        ? view.quorum()
            .map(it -> "fewer than %d voters can write to their data_dir".formatted(it.needed))
        : Optional.empty();
  }

  /** The name of a node whose table is on hold. */
  private Optional<String> overaged(Term current) {
    return view.isOveraged()
        ? Optional.of(self.name())
        : current.overaged.stream().map(NodeLife::name).sorted().findFirst();
  }

  /** A wrong clock must not shut out all later leaders. */
  private void forgetImpossibleEpochs() {
    long maxEpoch = view.maxEpoch();
    if (promised > maxEpoch) {
      promise(0, NodeLife.UNKNOWN);
    }
    if (refused > maxEpoch) {
      refused = 0;
    }
  }

  private String missingTables(Term current, Quorum quorum) {
    return view.formerWriters().isEmpty()
        ? "the leader needs the tables of %d voters that have kept their data_dir, or of all %d, but has %d and %d"
            .formatted(
                quorum.needed, quorum.size, withDisk(current, quorum), answered(current, quorum))
        : "the first leader with voters needs the tables of all hosts and voters, but some don't answer";
  }

  /** Begins or ends a term if the lead has changed. */
  List<Directive> checkLead(long now) {
    List<Directive> todo = new ArrayList<>();
    forgetImpossibleEpochs();
    long epoch = view.epoch();
    if (epoch == 0 || epoch <= refused || !isLatest(epoch, self)) {
      endTerm(todo);
    } else if (epoch != epoch()) {
      endTerm(todo);
      promise(epoch, self);
      Term begun = new Term(epoch, now, ++lastId);
      term = begun;
      prepare(begun, now, todo);
      settle(begun, now, todo);
    }
    if (epoch == 0 || term != null) {
      refusedSince = null;
    } else if (refusedSince == null) {
      refusedSince = now;
    }
    return todo;
  }

  List<Directive> onTick(long now) {
    List<Directive> todo = checkLead(now);
    Term current = term;
    if (current != null) {
      prepare(current, now, todo);
      settle(current, now, todo);
      continueTransfer(current, now, todo);
      continueSnapshots(current, now, todo);
      if (current.batch != null) {
        commitIfStored(current, current.batch, now, todo); // the voters may have changed
      }
      if (current.batch != null && now - current.batch.sentAt >= RETRY) {
        send(current, current.batch, now, todo);
      }
    }
    if (view.isBlank() && view.isEmpty() && !view.isOveraged() && isVoter(self)) {
      var question = message(0, 0).setClaim(view.digest()).build();
      view.others().stream()
          .filter(node -> !empty.contains(node.name()))
          .forEach(node -> todo.add(new Directive.Send(node, question)));
    }
    return todo;
  }

  private boolean isVoter(NodeLife node) {
    return view.quorum().filter(it -> it.voters.contains(node)).isPresent();
  }

  /** The transfer that is under way. */
  private Optional<TableTransfer> transfer(Term current) {
    return Optional.ofNullable(current.transfer)
        .filter(it -> view.transfer().filter(it::isFor).isPresent());
  }

  private void continueTransfer(Term current, long now, List<Directive> todo) {
    Optional<Majority.Transfer> wanted = view.transfer();
    if (wanted.isEmpty() || !current.settled) {
      return;
    }
    TableTransfer transfer =
        transfer(current).orElseGet(() -> new TableTransfer(wanted.get(), lastId));
    current.transfer = transfer;
    for (NodeLife node : transfer.due(lastId, now)) {
      Snapshot begun = current.snapshots.get(node);
      if (node.equals(self)) {
        todo.add(new Directive.SaveSnapshot(++lastId));
      } else if (begun == null || !begun.onDisk || !transfer.counts(begun.id)) {
        current.snapshots.put(node, new Snapshot(++lastId, true, new Cursor(now)));
      }
    }
  }

  /** Sends the parts that are due. */
  private void continueSnapshots(Term current, long now, List<Directive> todo) {
    current.snapshots.values().removeIf(it -> it.onDisk && view.transfer().isEmpty());
    for (NodeLife node : List.copyOf(current.snapshots.keySet())) {
      Snapshot snapshot = current.snapshots.get(node);
      Boolean knowsRanges = current.knowsRanges.get(node);
      if (snapshot != null && knowsRanges != null && snapshot.cursor.takeTurn(now)) {
        Optional<String> from = Optional.of(snapshot.cursor.from()).filter(any -> knowsRanges);
        todo.add(
            new Directive.SendSnapshot(node, current.epoch, snapshot.id, snapshot.onDisk, from));
        if (!knowsRanges) {
          current.snapshots.remove(node);
        }
      }
    }
  }

  /** A node has merged a part of a snapshot, or has the whole on its disk. */
  private void onSnapshotAnswer(
      Term current, NodeLife from, TableMessage answer, long now, List<Directive> todo) {
    if (answer.getOnDisk()) {
      onSnapshotStored(from, answer.getId());
    }
    Snapshot snapshot = current.snapshots.get(from);
    if (snapshot == null || snapshot.id != answer.getId()) {
      return;
    }
    TableRange range = answer.getRange();
    if (range.getNext().isEmpty()) {
      current.snapshots.remove(from);
    } else if (range.getFrom().equals(snapshot.cursor.from())) {
      snapshot.cursor.advance(range.getNext(), now);
      continueSnapshots(current, now, todo);
    }
  }

  void onSnapshotStored(NodeLife node, long id) {
    if (term != null) {
      transfer(term).ifPresent(transfer -> transfer.onStored(node, id));
    }
  }

  /** See {@link Majority.Table#isStored}. */
  boolean isStored(Majority.Transfer wanted) {
    return term != null && transfer(term).filter(it -> it.isFor(wanted) && it.isDone()).isPresent();
  }

  List<Directive> stop() {
    List<Directive> todo = new ArrayList<>();
    endTerm(todo);
    return todo;
  }

  private void endTerm(List<Directive> todo) {
    if (term != null) {
      term = null;
      todo.add(new Directive.EndTerm());
    }
  }

  /** Asks new nodes for their tables, and again those that haven't answered or are blank. */
  private void prepare(Term current, long now, List<Directive> todo) {
    Set<NodeLife> others = new HashSet<>(view.others());
    current.awaited.keySet().retainAll(others);
    current.heard.retainAll(others);
    current.blank.retainAll(others);
    current.overaged.retainAll(others);
    current.knowsRanges.keySet().retainAll(others);
    current.snapshots.keySet().retainAll(others);
    boolean anyNew = false;
    for (NodeLife node : others) {
      if (!current.heard.contains(node) && !current.awaited.containsKey(node)) {
        current.awaited.put(node, new Arrival(new Cursor(now), new BitSet()));
        anyNew = true;
      }
    }
    Set<NodeLife> asked = new HashSet<>();
    current.awaited.forEach(
        (node, arrival) -> {
          if (arrival.cursor.from().isEmpty()) {
            asked.add(node);
          } else {
            askForPart(current, node, arrival.cursor, now, todo);
          }
        });
    if (current.settled) {
      current.blank.stream().filter(it -> !current.snapshots.containsKey(it)).forEach(asked::add);
    }
    long pause = current.settled ? TIMEOUT : RETRY;
    if (!asked.isEmpty() && (anyNew || now - current.preparedAt >= pause)) {
      current.preparedAt = now;
      TableMessage prepare = claim(current, view.digest(), "");
      asked.forEach(node -> todo.add(new Directive.Send(node, prepare)));
    }
  }

  private static void askForPart(
      Term current, NodeLife node, Cursor cursor, long now, List<Directive> todo) {
    if (cursor.takeTurn(now)) {
      todo.add(new Directive.Send(node, claim(current, 0, cursor.from())));
    }
  }

  /** Only a request for the first part needs the digest. */
  private static TableMessage claim(Term current, long digest, String from) {
    return message(current.epoch, current.prepareId)
        .setClaim(digest)
        .setRange(TableRange.newBuilder().setFrom(from))
        .build();
  }

  private void settle(Term current, long now, List<Directive> todo) {
    if (current.settled) {
      return;
    }
    boolean waited = current.awaited.isEmpty() || now - current.since >= TIMEOUT;
    // Nothing is granted from an empty table while one with entries is on hold.
    boolean mayBegin = waited && !(view.isEmpty() && overaged(current).isPresent());
    if (view.quorum().map(it -> hasAllChanges(current, it, mayBegin)).orElse(mayBegin)) {
      if (view.isEmpty()
          && view.quorum()
              .map(it -> withDisk(current, it) == 0 && answered(current, it) < it.size)
              .orElse(true)) {
        todo.add(new Directive.Found(current.epoch));
      }
      current.settled = true;
      todo.add(new Directive.Settle());
      todo.add(new Directive.Complete());
      current.blank.forEach(node -> beginSnapshot(current, node, now, todo));
    }
  }

  /**
   * Whether this leader has every committed change. That is so if a majority of voters that kept
   * their disks has sent its tables, or all voters have. In a new cluster all voters are blank;
   * then a majority is enough, as long as nothing suggests that a silent voter has a table.
   */
  private boolean hasAllChanges(Term current, Quorum quorum, boolean waited) {
    int answered = answered(current, quorum);
    List<NodeLife> writers = view.formerWriters();
    if (!writers.isEmpty()) {
      return answered >= quorum.size && writers.stream().allMatch(node -> hasTable(current, node));
    }
    int withDisk = withDisk(current, quorum);
    return withDisk >= quorum.needed
        || answered >= quorum.size
        || (answered >= quorum.needed
            && withDisk == 0
            && waited
            && view.isEmpty()
            && !view.hasDamagedCopy()
            && !view.missesInstance(current.awaited.keySet()));
  }

  private boolean hasTable(Term current, NodeLife node) {
    return node.equals(self) ? !view.isOveraged() : current.heard.contains(node);
  }

  private int answered(Term current, Quorum quorum) {
    return quorum.count(node -> hasTable(current, node));
  }

  /** How many of the voters that have answered aren't blank. */
  private int withDisk(Term current, Quorum quorum) {
    return quorum.count(
        node ->
            node.equals(self)
                ? !view.isBlank()
                : current.heard.contains(node) && !current.blank.contains(node));
  }

  private void beginSnapshot(Term current, NodeLife to, long now, List<Directive> todo) {
    current.snapshots.computeIfAbsent(to, any -> new Snapshot(++lastId, false, new Cursor(now)));
    continueSnapshots(current, now, todo);
  }

  /** Sends a batch. The term must be settled, and the last batch committed. */
  List<Directive> replicate(List<ByteString> pieces, Map<Long, Long> transactions, long now) {
    Term current = term;
    if (current == null || !current.settled || current.batch != null) {
      throw new IllegalStateException("no term, or a batch is under way");
    }
    Batch batch = new Batch(++lastId, now);
    current.batch = batch;
    for (ByteString piece : pieces) {
      TableMessage.Builder replicate =
          message(current.epoch, ++lastId).setCopy(piece).setOnDisk(view.quorum().isPresent());
      // A node with only some of the pieces must not treat the transactions as executed.
      replicate.putAllTransactions(pieces.size() == 1 ? transactions : Map.of());
      batch.pieces.put(lastId, new Piece(replicate.build(), new HashSet<>()));
    }
    List<Directive> todo = new ArrayList<>();
    send(current, batch, now, todo);
    return todo;
  }

  /**
   * Sends the batch to twice as many nodes as it needs, or to all nodes of a transfer. Each attempt
   * begins with the next node.
   */
  private void send(Term current, Batch batch, long now, List<Directive> todo) {
    if (view.quorum().isEmpty() && batch.attempts % MAX_ATTEMPTS == 0) {
      // These nodes haven't answered for three seconds. If only their link to this node is cut,
      // they never count as down, so stop waiting for them until they have sent their tables again.
      current.heard.removeAll(batch.tried);
      batch.tried.clear();
    }
    List<NodeLife> nodes =
        view.transfer()
            .map(Majority.Transfer::nodes)
            .or(() -> view.quorum().map(Quorum::voters))
            .orElseGet(view::others);
    List<NodeLife> others = nodes.stream().filter(current.heard::contains).toList();
    if (batch.pieces.isEmpty() || (others.isEmpty() && view.quorum().isEmpty())) {
      commit(current, batch, todo);
      return;
    }
    int needed = view.quorum().map(it -> it.needed - it.count(self::equals)).orElse(1);
    int wanted = view.transfer().isPresent() ? others.size() : COPIES * needed;
    batch.targets =
        IntStream.range(0, Math.min(wanted, others.size()))
            .mapToObj(i -> others.get((batch.attempts + i) % others.size()))
            .toList();
    batch.tried.addAll(batch.targets);
    if (batch.attempts == 0) {
      batch.receivers.addAll(batch.targets);
    }
    sendPieces(batch, 0, todo);
    batch.sentAt = now;
    batch.attempts++;
    if (!batch.saving && nodes.contains(self)) {
      batch.saving = true;
      todo.add(new Directive.Save(batch.id));
    }
  }

  /** Sends those of the first missing pieces whose id is above {@code after}. */
  private static void sendPieces(Batch batch, long after, List<Directive> todo) {
    for (Piece piece : batch.pieces.values().stream().limit(WINDOW).toList()) {
      long id = piece.message.getId();
      if (id > batch.lastSent) {
        batch.lastSent = id;
        batch.receivers.retainAll(batch.targets);
      }
      if (id > after) {
        batch.targets.stream()
            .filter(to -> !piece.storedBy.contains(to))
            .forEach(to -> todo.add(new Directive.Send(to, piece.message)));
      }
    }
  }

  List<Directive> onSaved(long id, boolean saved, long now) {
    List<Directive> todo = checkLead(now);
    Term current = term;
    if (current != null && current.batch != null && current.batch.id == id) {
      current.batch.saving = saved;
      if (saved) {
        current.batch.pieces.values().forEach(piece -> piece.storedBy.add(self));
        commitIfStored(current, current.batch, now, todo);
      }
    }
    return todo;
  }

  private static void commit(Term current, Batch batch, List<Directive> todo) {
    current.batch = null;
    todo.add(new Directive.Commit(batch.receivers));
  }

  List<Directive> onMessage(NodeLife from, TableMessage message, long now) {
    if (message.getEpoch() == 0) {
      return withoutLeader(from, message);
    }
    return switch (message.getKindCase()) {
      case CLAIM -> fromLeader(from, message, new Directive.AnswerPrepare(from, message));
      case COPY -> fromLeader(from, message, new Directive.Store(from, message));
      case SNAPSHOT ->
          isValid(message.getSnapshot())
              ? fromLeader(from, message, new Directive.Restore(from, message))
              : List.of();
      case STATE, STORED, REFUSED -> onAnswer(from, message, now);
      case KIND_NOT_SET -> throw new MalformedValueException("an unknown kind of message");
    };
  }

  /**
   * A message with epoch 0: a blank voter with an empty table asks for the table of this node, or
   * this node is that voter and gets an answer. An answer without parts means that the other table
   * is empty, too.
   */
  private List<Directive> withoutLeader(NodeLife from, TableMessage message) {
    if (message.hasClaim() && (term == null || term.batch == null)) {
      return List.of(new Directive.AnswerPrepare(from, message));
    }
    if (message.hasState()
        && message.getState().getParts() == 0
        && !message.getState().getOveraged()
        && isVoter(from)) {
      empty.add(from.name());
      Predicate<NodeLife> isEmpty = node -> node.equals(self) || empty.contains(node.name());
      if (view.quorum().filter(it -> it.count(isEmpty) >= it.size).isPresent()) {
        return List.of(new Directive.Complete());
      }
    }
    return List.of();
  }

  /** Obeys the latest leader known here, and refuses earlier ones from then on. */
  private List<Directive> fromLeader(NodeLife from, TableMessage message, Directive obey) {
    if (message.getEpoch() > view.maxEpoch()) {
      return List.of(); // promising an impossible epoch would shut out all later leaders
    }
    forgetImpossibleEpochs();
    if (!isLatest(message.getEpoch(), from)) {
      return List.of(
          new Directive.Send(from, message(promised, message.getId()).setRefused(true).build()));
    }
    promise(message.getEpoch(), from);
    refused = Math.max(refused, epoch());
    List<Directive> todo = stop();
    if (!message.hasCopy() || storing.add(message.getId())) {
      todo.add(obey);
    }
    return todo;
  }

  private void promise(long epoch, NodeLife leader) {
    if (epoch != promised || !leader.equals(promisedTo)) {
      promised = epoch;
      promisedTo = leader;
      storing.clear();
      expectSnapshot(0);
    }
  }

  /** Whether this node knows no leader later than {@code leader}. */
  private boolean isLatest(long epoch, NodeLife leader) {
    return epoch > promised
        || (epoch == promised && (!promisedTo.known() || leader.compareTo(promisedTo) <= 0));
  }

  /** Confirms the changes. If the write failed, it is tried again when the leader repeats them. */
  List<Directive> onStored(NodeLife leader, TableMessage replicate, boolean stored) {
    storing.remove(replicate.getId());
    List<Directive> todo = new ArrayList<>();
    if (stored) {
      var answer = message(replicate.getEpoch(), replicate.getId()).setStored(true);
      todo.add(new Directive.Send(leader, answer.build()));
      if (!replicate.getOnDisk()) {
        // An older leader never sends a snapshot. This node gets the table by gossip instead.
        todo.add(new Directive.Complete());
      }
    }
    return todo;
  }

  private void expectSnapshot(long id) {
    snapshotId = id;
    snapshotEnd = "";
    snapshotParts.clear();
  }

  List<Directive> onRestored(NodeLife leader, TableMessage part) {
    if (part.getId() != snapshotId) {
      expectSnapshot(part.getId());
    }
    TableMessage.Builder answer = message(part.getEpoch(), part.getId()).setStored(true);
    TableRange range = part.getRange();
    boolean whole;
    if (!part.hasRange()) {
      snapshotParts.set(part.getSnapshot().getPart());
      whole = snapshotParts.cardinality() >= part.getSnapshot().getParts();
    } else if (range.getFrom().compareTo(snapshotEnd) > 0) {
      // The earlier parts went to a former life of this node, so the leader must begin again.
      whole = false;
      answer.getRangeBuilder().setFrom(range.getFrom());
    } else {
      // Usually gossip has brought the table already, and the other parts aren't needed.
      whole =
          range.getNext().isEmpty()
              || (range.getFrom().isEmpty() && range.getDigest() == view.digest());
      snapshotEnd = range.getNext().compareTo(snapshotEnd) > 0 ? range.getNext() : snapshotEnd;
      answer.getRangeBuilder().setFrom(range.getFrom()).setNext(whole ? "" : range.getNext());
    }
    List<Directive> todo = new ArrayList<>();
    if (whole) {
      todo.add(new Directive.Complete());
    }
    if (whole && part.getOnDisk()) {
      todo.add(new Directive.Confirm(leader, answer.setOnDisk(true).build()));
    } else if (part.hasRange()) {
      todo.add(new Directive.Send(leader, answer.build()));
    }
    return todo;
  }

  private List<Directive> onAnswer(NodeLife from, TableMessage answer, long now) {
    // A voter that has restarted has forgotten its promise to a later leader, and may confirm a
    // batch of this one. So first check that this node still has the votes.
    List<Directive> todo =
        term != null && view.quorum().isPresent() ? checkLead(now) : new ArrayList<>();
    Term current = term;
    if (current == null) {
      return todo;
    }
    if (answer.hasRefused()) {
      // A refusal names the epoch that its sender has promised. If a message of an earlier term
      // arrives late, that can be the epoch of this very term.
      boolean ofThisTerm = answer.getId() >= current.prepareId;
      boolean later = answer.getEpoch() > current.epoch && answer.getEpoch() <= view.maxEpoch();
      if (later || (answer.getEpoch() == current.epoch && ofThisTerm)) {
        refused = current.epoch;
        endTerm(todo);
      }
    } else if (answer.getEpoch() == current.epoch) {
      if (answer.hasStored() && (answer.getOnDisk() || answer.hasRange())) {
        onSnapshotAnswer(current, from, answer, now, todo);
      } else if (answer.hasStored()) {
        count(current, from, answer.getId(), now, todo);
      } else if (answer.getId() == current.prepareId && isValid(answer.getState())) {
        todo.add(new Directive.Merge(from, answer));
      }
    }
    return todo;
  }

  private static boolean isValid(TableState state) {
    return state.getPart() >= 0
        && state.getPart() <= state.getParts()
        && state.getParts() <= MAX_PARTS;
  }

  private void count(Term current, NodeLife from, long id, long now, List<Directive> todo) {
    Batch batch = current.batch;
    Piece piece = batch == null ? null : batch.pieces.get(id);
    if (batch != null && piece != null) {
      piece.storedBy.add(from);
      batch.tried.remove(from);
      commitIfStored(current, batch, now, todo);
    }
  }

  private void commitIfStored(Term current, Batch batch, long now, List<Directive> todo) {
    boolean progress = batch.pieces.values().removeIf(piece -> isEnough(current, piece.storedBy));
    if (batch.pieces.isEmpty()) {
      commit(current, batch, todo);
    } else if (progress) {
      batch.since = now;
      batch.sentAt = now;
      sendPieces(batch, batch.lastSent, todo);
    }
  }

  private boolean isEnough(Term current, Set<NodeLife> storedBy) {
    return view.quorum()
            .map(quorum -> quorum.count(storedBy::contains) >= quorum.needed)
            .orElse(!storedBy.isEmpty())
        && transfer(current).map(it -> it.allowsCommit(storedBy)).orElse(true);
  }

  List<Directive> onMerged(NodeLife from, TableMessage answer, long now) {
    List<Directive> todo = new ArrayList<>();
    Term current = term;
    if (current == null || answer.getId() != current.prepareId) {
      return todo;
    }
    TableState state = answer.getState();
    TableRange range = answer.getRange();
    current.knowsRanges.put(from, answer.hasRange());
    if (state.getOveraged() && !current.settled) {
      current.overaged.add(from); // it is asked again, because an operator may accept its table
      return todo;
    }
    current.overaged.remove(from);
    if (state.getOveraged() || (state.getBlank() && view.quorum().isPresent())) {
      current.blank.add(from);
      if (current.settled && state.getPart() == 0) {
        beginSnapshot(current, from, now, todo);
      }
    } else if (current.settled) {
      current.blank.remove(from);
    }
    Arrival arrival = current.awaited.get(from);
    if (arrival == null || !range.getFrom().equals(arrival.cursor.from())) {
      return todo;
    }
    arrival.parts.set(state.getPart());
    if (!range.getNext().isEmpty()) {
      current.since = now;
      arrival.cursor.advance(range.getNext(), now);
      askForPart(current, from, arrival.cursor, now, todo);
    } else if (arrival.parts.cardinality() >= state.getParts()) {
      current.awaited.remove(from);
      current.heard.add(from);
      settle(current, now, todo);
    }
    return todo;
  }

  static TableMessage.Builder message(long epoch, long id) {
    return TableMessage.newBuilder().setEpoch(epoch).setId(id);
  }
}
